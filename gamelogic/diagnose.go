package gamelogic

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/gamelogic/roundscript"
	"github.com/edgereel/edgereel/gamelogic/wasmread"
	"github.com/edgereel/edgereel/internal/termtext"
)

// This file implements HostConfig.Diagnose. Its code runs only after a call has failed.

const (
	// panicPrefix starts the message that a module may leave in place of its input.
	panicPrefix   = "panic:"
	maxPanicBytes = 512
	maxFrames     = 8
)

var (
	// The engine sees no names, so its stack trace has function indexes. Instrumentation only
	// appends functions, so those are the indexes of the original binary.
	engineFrame = regexp.MustCompile(`\n\t\.\$(\d+)\(`)
	// panicFrame matches the functions with which Rust and Go raise a panic.
	panicFrame = regexp.MustCompile(`rust_begin_unwind|core(::|9)panicking|^runtime\.(abort|exit|fatal|gopanic)`)
)

// explainedTrap is a TrapError with a message for the module's author.
type explainedTrap struct {
	trap *TrapError
	text string
}

func (e *explainedTrap) Error() string { return e.text }
func (e *explainedTrap) Unwrap() error { return e.trap }

// explain describes a trap in one line, with its panic message and its functions.
func (m *Module) explain(in *instance, trap *TrapError, engineErr error) error {
	if !m.host.cfg.Diagnose {
		return trap
	}
	text, _, _ := strings.Cut(trap.Error(), "\n")
	block, _ := in.mem.Read(in.io, maxPanicBytes)
	if message, ok := bytes.CutPrefix(block, []byte(panicPrefix)); ok {
		message, _, _ = bytes.Cut(message, []byte{0})
		text = m.trap(trap.Kind, strings.ReplaceAll(string(message), "\n", " "), nil).Error()
	}
	if frames := m.frames(engineErr); len(frames) > 0 {
		text += ", in " + strings.Join(frames, ", called by ")
	}
	if len(m.names) == 0 {
		text += " (`edgereel studio build --debug` keeps the functions' names)"
	}
	return &explainedTrap{trap, termtext.Line(text)}
}

// frames lists the functions that were running, innermost first.
func (m *Module) frames(engineErr error) (frames []string) {
	for _, match := range engineFrame.FindAllStringSubmatch(engineErr.Error(), -1) {
		index, _ := strconv.ParseUint(match[1], 10, 32) // the engine printed it
		switch name := wasmread.Demangle(m.names[uint32(index)]); {
		case name == "":
			frames = append(frames, "function "+match[1])
		case !panicFrame.MatchString(name):
			frames = append(frames, fmt.Sprintf("%.120s", name))
		}
	}
	frames = slices.Compact(frames)
	return frames[:min(len(frames), maxFrames)]
}

// failedStep attaches a step to its error.
func (m *Module) failedStep(s *Step, err error) error {
	// A refused choice is no fault, and enumerations meet millions of them.
	if !m.host.cfg.Diagnose || errors.Is(err, ErrBadInput) && m.manifest.find(s.Action).Choices > 1 {
		return err
	}
	r := scriptFrom(s)
	r.Steps = []roundscript.Step{{Action: s.Action, Choice: s.Choice, Values: s.Draws.Values()}}
	return roundscript.Attach(err, r)
}

// failedAdvice attaches the question that the declared strategy failed on to its error.
func (m *Module) failedAdvice(s *Step, offered []string, err error) error {
	if !m.host.cfg.Diagnose {
		return err
	}
	r := scriptFrom(s)
	r.Offered = slices.Clone(offered)
	return roundscript.Attach(err, r)
}

func scriptFrom(s *Step) roundscript.Round {
	return roundscript.Round{Mode: s.Mode, StakeMinor: s.StakeMinor, State: slices.Clone(s.State), WonMinor: s.WonMinor}
}
