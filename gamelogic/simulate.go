package gamelogic

import (
	"context"
	"errors"
	"fmt"
)

// MaxRoundSteps is the number of steps after which a simulation gives up on a round
// that has not closed.
const MaxRoundSteps = 10_000

var errEndless = errors.New("gamelogic: the round does not close")

// Simulator plays rounds on a dedicated instance. It restores memory and globals
// before every step, as in production, so a module cannot detect that it is being
// simulated. It must not be used for real-money rounds, and is not safe for concurrent
// use.
type Simulator struct {
	m     *Module
	in    *instance
	wager wager // cached from the previous step, because it rarely changes
	// states holds two buffers that take turns storing Outcome.State, so that a step's
	// output does not overwrite its own input state.
	states [2][]byte
	way    restoring
	used   bool
	warm   []int // memory blocks that steps are known to write; see Guess
}

// restoring selects how much memory a Simulator restores before each step.
type restoring int

const (
	restoreAll  restoring = iota
	restoreWarm           // only the blocks that steps are known to write
	restoreNone
)

// largeMemory is the memory size above which scanning for changed blocks would take
// most of a step's time. Modules that include a language runtime exceed it.
const largeMemory = 256 << 10

// NewSimulator returns a Simulator with its own module instance, separate from the
// pool. The caller must close the Simulator before closing the Host.
func (m *Module) NewSimulator(ctx context.Context) (*Simulator, error) {
	return m.newSimulator(ctx, restoreAll)
}

// NewUnrestored returns a Simulator that does not restore its instance between steps.
// It is used to detect modules that read data left by an earlier step.
func (m *Module) NewUnrestored(ctx context.Context) (*Simulator, error) {
	return m.newSimulator(ctx, restoreNone)
}

func (m *Module) newSimulator(ctx context.Context, way restoring) (*Simulator, error) {
	if err := m.host.addSimulator(m); err != nil {
		return nil, err
	}
	in, err := m.instantiate(ctx)
	if err != nil {
		m.host.removeSimulator(m)
		return nil, err
	}
	return &Simulator{m: m, in: in, way: way}, nil
}

// Guess switches to a faster, partial memory reset if the memory is large enough to
// benefit, and reports whether that mode is on. The Simulator then resets just the
// memory blocks that steps are known to write, instead of scanning for changes. A step
// may write elsewhere, so the caller must confirm results with Settled before using
// them.
func (s *Simulator) Guess() bool {
	if s.way == restoreAll && s.m.pristine.size > largeMemory {
		s.way = restoreWarm
	}
	return s.way == restoreWarm
}

// Settled scans all memory for writes that the partial reset (see Guess) missed, and
// reports whether there were none. If it returns false, a step may have seen data left
// by another, so the caller must discard and replay all steps since the previous call.
// Later resets include the newly found blocks. The module must not be able to predict
// when Settled is called.
func (s *Simulator) Settled() bool {
	if s.way != restoreWarm {
		return true
	}
	before := len(s.warm)
	s.warm = s.in.written(&s.m.pristine, s.warm)
	return len(s.warm) == before
}

// putBack resets the instance's memory and globals before a step, as far as s.way
// requires.
func (s *Simulator) putBack() error {
	if !s.used {
		s.used = true
		return nil
	}
	whole := true
	switch s.way {
	case restoreNone:
		whole = s.in.mem.Size()/pageSize == s.in.pages
	case restoreAll:
		whole = s.in.restore(&s.m.pristine)
	case restoreWarm:
		whole = s.in.restoreBlocks(&s.m.pristine, s.warm)
	}
	if whole {
		return nil
	}
	// The memory has grown. Replace the instance, as production would.
	in, err := s.m.instantiate(context.Background())
	if err != nil {
		return err
	}
	s.in.close(context.Background())
	s.in = in
	return nil
}

// Play evaluates one step like Module.Play, but leaves DrawsDigest zero.
func (s *Simulator) Play(st Step) (Outcome, error) {
	var out Outcome
	err := s.PlayInto(&st, &out)
	out.keep()
	return out, err
}

// PlayInto is like Play, but does not allocate. out.Presentation is valid until the
// Simulator next plays or advises. out.State stays valid through the next step, so it
// can be that step's input.
func (s *Simulator) PlayInto(st *Step, out *Outcome) error {
	if w := &s.wager; w.stakeMinor != st.StakeMinor || w.mode != st.Mode || w.mode == "" {
		var err error
		if *w, err = s.m.wager(st.Mode, st.StakeMinor); err != nil {
			*out = Outcome{}
			return err
		}
	}
	p, err := s.m.plan(&s.wager, st)
	if err != nil {
		*out = Outcome{}
		return err
	}
	if err := s.putBack(); err != nil {
		*out = Outcome{}
		return err
	}
	err = s.m.run(s.in, st, p, out)
	if len(out.State) > 0 { // copy the state, because Advise could overwrite the instance's memory
		s.states[0], s.states[1] = s.states[1], append(s.states[0][:0], out.State...)
		out.State = s.states[1]
	}
	return err
}

// Round plays a whole round with the declared strategy (Advise) and returns its
// win, without any fraction of a minor unit, and its number of steps.
func (s *Simulator) Round(draws *Stream, mode string, stakeMinor int64) (winMinor int64, steps int, err error) {
	st := Step{Mode: mode, Action: s.m.manifest.Actions[0].Name, StakeMinor: stakeMinor}
	var out Outcome
	for steps = 1; steps <= MaxRoundSteps; steps++ {
		st.Draws = draws.Step()
		if err := s.PlayInto(&st, &out); err != nil {
			return 0, steps, fmt.Errorf("simulate step %d: %w", steps, err)
		}
		st.AddWin(out.WinMinor, out.WinFraction)
		if out.Closed {
			return st.WonMinor, steps, nil
		}
		st.State = out.State
		if st.Action, st.Choice, err = s.Advise(st, out.NextActions); err != nil {
			return 0, steps, fmt.Errorf("ask for the strategy after step %d: %w", steps, err)
		}
	}
	return 0, steps, errEndless
}

// Close frees the instance. It is idempotent.
func (s *Simulator) Close() {
	if s.in == nil {
		return
	}
	s.in.close(context.Background())
	s.in = nil
	s.m.host.removeSimulator(s.m)
}
