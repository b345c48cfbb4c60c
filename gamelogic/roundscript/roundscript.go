// Package roundscript writes the moves and draws of a game round as one word, such as
// "base,100,spin:4.0.17,pick=2:5". A script names no module or seed, so it survives a rebuild.
// docs/reference/game-checks.md specifies the format.
package roundscript

import (
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/internal/termtext"
)

// Round is a round, or its end if State is set.
type Round struct {
	Mode       string
	StakeMinor int64
	// State and WonMinor are the result of earlier steps that are not known.
	State    []byte
	WonMinor int64
	// Offered is set instead of Steps if the declared strategy makes the move in State.
	Offered []string
	Steps   []Step
}

// Step is a move and the values that it drew.
type Step struct {
	Action string
	Choice uint32
	Values []uint32
}

// Move returns ACTION, or ACTION=N if the choice is not 0.
func (s Step) Move() string {
	if s.Choice == 0 {
		return s.Action
	}
	return fmt.Sprintf("%s=%d", s.Action, s.Choice)
}

// Source returns a function that yields the step's values in order. It calls other in place of a
// value that is missing or not below its bound.
func (s Step) Source(other func(bound uint32) uint32) func(bound uint32) uint32 {
	at := -1
	return func(bound uint32) uint32 {
		if at++; at < len(s.Values) && s.Values[at] < bound {
			return s.Values[at]
		}
		return other(bound)
	}
}

// String returns the script.
func (r Round) String() string {
	b := fmt.Appendf(nil, "%s,%d", r.Mode, r.StakeMinor)
	if len(r.State) > 0 {
		b = fmt.Appendf(b, ",@%x:%d", r.State, r.WonMinor)
		for _, action := range r.Offered {
			b = fmt.Appendf(b, ":%s", action)
		}
	}
	for _, s := range r.Steps {
		b = fmt.Appendf(b, ",%s", s.Move())
		separator := byte(':')
		for _, v := range s.Values {
			b, separator = strconv.AppendUint(append(b, separator), uint64(v), 10), '.'
		}
	}
	return string(b)
}

var (
	name      = regexp.MustCompile(`^\w[\w-]*$`)
	statePart = regexp.MustCompile(`^@([0-9a-f]+):(\d+)((?::[\w-]+)*)$`)
	stepPart  = regexp.MustCompile(`^([\w-]+)(?:=(\d+))?(?::(\d+(?:\.\d+)*))?$`)
)

// Parse reads a script.
func Parse(script string) (r Round, err error) {
	parts := strings.Split(script, ",")
	if len(parts) < 3 || !name.MatchString(parts[0]) {
		return Round{}, errors.New("a round needs a mode, a stake and a step, as in base,100,spin:4.0.17")
	}
	r.Mode = parts[0]
	if r.StakeMinor, err = strconv.ParseInt(parts[1], 10, 64); err != nil || r.StakeMinor <= 0 {
		return Round{}, fmt.Errorf("the stake %.40q is not a whole number above 0", parts[1])
	}
	parts = parts[2:]
	if m := statePart.FindStringSubmatch(parts[0]); m != nil {
		if r.State, err = hex.DecodeString(m[1]); err == nil {
			r.WonMinor, err = strconv.ParseInt(m[2], 10, 64)
		}
		r.Offered, parts = strings.Split(m[3], ":")[1:], parts[1:]
		if err != nil || (len(r.Offered) == 0) == (len(parts) == 0) {
			return Round{}, fmt.Errorf("%.40q is not a state followed by either offered actions or steps", m[0])
		}
	}
	for i, part := range parts {
		s, ok := parseStep(part)
		if !ok {
			return Round{}, fmt.Errorf("step %d is %.40q, but should look like spin:4.0.17 or pick=2:5", i+1, part)
		}
		r.Steps = append(r.Steps, s)
	}
	return r, nil
}

func parseStep(part string) (Step, bool) {
	m := stepPart.FindStringSubmatch(part)
	if m == nil {
		return Step{}, false
	}
	ok := true
	number := func(digits string) uint32 {
		n, err := strconv.ParseUint("0"+digits, 10, 32)
		ok = ok && err == nil
		return uint32(n)
	}
	s := Step{Action: m[1], Choice: number(m[2])}
	if m[3] != "" {
		for digits := range strings.SplitSeq(m[3], ".") {
			s.Values = append(s.Values, number(digits))
		}
	}
	return s, ok
}

// Command returns the command that plays a script with a module's file.
func Command(module, script string) string {
	return "edgereel studio try " + termtext.ShellWord(module) + " --repeat " + termtext.ShellWord(script)
}
