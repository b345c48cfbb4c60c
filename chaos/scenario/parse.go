package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/internal/timetext"
	"github.com/edgereel/edgereel/internal/yamledit"
)

// Problem is one validation error. Line is 0 if it concerns the whole file.
type Problem struct {
	Line int
	Text string
}

// Error lists everything that is wrong with a file.
type Error struct {
	File     string
	Problems []Problem
}

func (e *Error) Error() string {
	lines := make([]string, 0, len(e.Problems))
	for _, p := range e.Problems {
		if p.Line > 0 {
			lines = append(lines, fmt.Sprintf("%s:%d: %s", e.File, p.Line, p.Text))
			continue
		}
		lines = append(lines, fmt.Sprintf("%s: %s", e.File, p.Text))
	}
	return strings.Join(lines, "\n")
}

// Duration is a time span written like 1m30s. Negative ones are refused.
type Duration time.Duration

// maxDuration ensures that sums of durations cannot overflow.
const maxDuration = 1000 * time.Hour

// UnmarshalYAML reads a duration from its text.
func (d *Duration) UnmarshalYAML(n *yaml.Node) error {
	v, err := timetext.Duration(n.Value)
	switch {
	case n.Kind != yaml.ScalarNode || err != nil:
		return at(n, "%q is not a valid duration; use a value such as 200ms or 1m30s", n.Value)
	case v < 0:
		return at(n, "duration %s is negative", n.Value)
	case v > maxDuration:
		return at(n, "duration %s is longer than %s", n.Value, maxDuration)
	}
	*d = Duration(v)
	return nil
}

// MarshalYAML writes a duration as its text.
func (d Duration) MarshalYAML() (any, error) { return time.Duration(d).String(), nil }

func (d Duration) String() string { return time.Duration(d).String() }

// at returns an error with n's line number. The error is a *yaml.TypeError, so the
// decoder records it and continues instead of stopping.
func at(n *yaml.Node, format string, args ...any) error {
	return &yaml.TypeError{Errors: []string{fmt.Sprintf("line %d: ", n.Line) + fmt.Sprintf(format, args...)}}
}

// UnmarshalYAML decodes a step and records its line number.
func (s *Step) UnmarshalYAML(n *yaml.Node) error {
	type plain Step
	if err := known(n, "at", "every", "until", "fault", "with", "select", "peer", "for", "during_moves", "at_win"); err != nil {
		return err
	}
	err := n.Decode((*plain)(s))
	s.line = n.Line
	return err //nolint:wrapcheck // names its line already
}

// known returns an error if the YAML mapping n has a key other than the given ones.
// This check is needed because the decoder's KnownFields setting does not apply inside
// a custom UnmarshalYAML.
func known(n *yaml.Node, keys ...string) error {
	if n.Kind != yaml.MappingNode {
		return at(n, "a step is a mapping like {at: 5s, fault: kill, ...}")
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		if key := n.Content[i]; !slices.Contains(keys, key.Value) {
			return at(key, "key %q is not known in a step; valid keys: %s", key.Value, strings.Join(keys, ", "))
		}
	}
	return nil
}

// ReadPlayed reads the scenario file of a finished run. Unlike Parse, it accepts faults
// that have no effect, because earlier builds ran such scenarios and their results
// must stay readable. The run's verdict reports these faults; see [Scenario.Idle].
func ReadPlayed(path string) (*Scenario, error) {
	b, err := textfile.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read scenario: %w", err)
	}
	return parse(path, b, (*Scenario).check)
}

// Parse decodes and validates a scenario. The name argument is the file name to show
// in errors, which are of type *Error.
func Parse(name string, b []byte) (*Scenario, error) { return parse(name, b, (*Scenario).problems) }

func parse(name string, b []byte, check func(*Scenario) []Problem) (*Scenario, error) {
	s := &Scenario{}
	if err := yamledit.UnmarshalStrict(b, s); err != nil {
		return nil, &Error{File: name, Problems: problemsOf(err)}
	}
	if !yamledit.HasOneDocument(b) {
		return nil, &Error{File: name, Problems: []Problem{{Text: "a file holds one scenario"}}}
	}
	s.setDefaults()
	if problems := check(s); len(problems) > 0 {
		return nil, &Error{File: name, Problems: problems}
	}
	return s, nil
}

// problemsOf converts an error of the yaml package into problems.
func problemsOf(err error) []Problem {
	if errors.Is(err, io.EOF) {
		return []Problem{{Text: "the file is empty"}}
	}
	var typed *yaml.TypeError
	texts := []string{strings.TrimPrefix(err.Error(), "yaml: ")}
	if errors.As(err, &typed) {
		texts = typed.Errors
	}
	problems := make([]Problem, 0, len(texts))
	for _, text := range texts {
		p := Problem{Text: text}
		if _, err := fmt.Sscanf(text, "line %d:", &p.Line); err == nil {
			_, p.Text, _ = strings.Cut(text, ": ")
		}
		p.Text = strings.ReplaceAll(p.Text, "in type scenario.", "in ")
		problems = append(problems, p)
	}
	return problems
}

// Defaults for omitted keys.
const (
	defaultPlayers = 8
	defaultThink   = 50 * time.Millisecond
	defaultSteady  = 3 * time.Second
	defaultHeal    = 20 * time.Second
	defaultNoAck   = 60 * time.Second
	// rest is how long the load continues after the last fault is healed.
	rest = 5 * time.Second
)

func (s *Scenario) setDefaults() {
	if len(s.Target.Regions) == 0 {
		s.Target.Regions = s.Target.areaRegions()
	}
	if len(s.Target.Regions) == 0 {
		s.Target.Regions = []string{"eu-west", "us-east", "ap-south"}
	}
	if len(s.Target.Nodes) == 0 {
		s.Target.Nodes = slices.Repeat([]int{1}, len(s.Target.Regions))
	}
	s.Target.applyProfile()
	s.Target.Shards = cmp.Or(s.Target.Shards, 1)
	s.Load.Players = cmp.Or(s.Load.Players, defaultPlayers)
	s.Load.Think = cmp.Or(s.Load.Think, Duration(defaultThink))
	s.Hypothesis.For = cmp.Or(s.Hypothesis.For, Duration(defaultSteady))
	s.Heal.Within = cmp.Or(s.Heal.Within, Duration(defaultHeal))
	s.Abort.NoAckFor = cmp.Or(s.Abort.NoAckFor, Duration(defaultNoAck))
	s.BlastRadius.Nodes = cmp.Or(s.BlastRadius.Nodes, 1)
	s.Expect = cmp.Or(s.Expect, Continues)
	for i := range s.Method {
		s.Method[i].setDefaults()
	}
	if s.Length == 0 {
		for _, step := range s.Method {
			s.Length = max(s.Length, max(step.At, step.Until)+step.For+Duration(rest))
		}
	}
}

func (s *Step) setDefaults() {
	fault := Faults()[s.Fault]
	if fault == nil {
		return
	}
	for name, p := range fault.Params {
		if _, given := s.With[name]; !given && p.Default != "" {
			if s.With == nil {
				s.With = map[string]string{}
			}
			s.With[name] = p.Default
		}
	}
}

func sortByTime(plan []Injection) {
	slices.SortStableFunc(plan, func(a, b Injection) int { return cmp.Compare(a.At, b.At) })
}
