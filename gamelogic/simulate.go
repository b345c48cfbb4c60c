package gamelogic

import (
	"context"

	"github.com/edgereel/edgereel/gamelogic/internal/paths"
)

// MaxRoundSteps is the number of steps after which a simulation gives up on a round
// that has not closed.
const MaxRoundSteps = 10_000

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
	states   [2][]byte
	restores bool            // false for NewUnrestored
	recorder *paths.Recorder // nil outside a release check
}

// NewSimulator returns a Simulator with its own module instance, separate from the
// pool. The caller must close the Simulator before closing the Host.
func (m *Module) NewSimulator(ctx context.Context) (*Simulator, error) {
	return m.newSimulator(ctx, true)
}

// NewUnrestored returns a Simulator that does not restore its instance between steps.
// It is used to detect modules that read data left by an earlier step.
func (m *Module) NewUnrestored(ctx context.Context) (*Simulator, error) {
	return m.newSimulator(ctx, false)
}

func (m *Module) newSimulator(ctx context.Context, restores bool) (*Simulator, error) {
	if err := m.host.addSimulator(m); err != nil {
		return nil, err
	}
	in, err := m.instantiate(ctx)
	if err != nil {
		m.host.removeSimulator(m)
		return nil, err
	}
	return &Simulator{m: m, in: in, restores: restores, recorder: paths.NewRecorder(ctx)}, nil
}

// putBack prepares the instance for the next call.
func (s *Simulator) putBack() error {
	if s.restores && s.in.restore(&s.m.pristine) || !s.restores && int(s.in.mem.Size()) == len(s.m.pristine.memory) {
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
	var p plan
	err := s.m.plan(&s.wager, st, &p)
	if err != nil {
		*out = Outcome{}
		return err
	}
	if err := s.putBack(); err != nil {
		*out = Outcome{}
		return err
	}
	err = s.m.run(s.in, st, &p, out)
	if s.recorder != nil && s.restores {
		s.record(st, &p, out, err)
	}
	if len(out.State) > 0 { // copy the state, because Advise could overwrite the instance's memory
		s.states[0], s.states[1] = s.states[1], append(s.states[0][:0], out.State...)
		out.State = s.states[1]
	}
	return err
}

// Fuel returns the fuel of the latest call of the module. Unlike an Outcome, it also covers a refusal.
func (s *Simulator) Fuel() int64 { return s.m.fuelUsed(s.in) }

// record offers the step that was just played to the release check's sample.
func (s *Simulator) record(st *Step, p *plan, out *Outcome, err error) {
	step, result := &s.recorder.Step, paths.Result{WinMinor: out.WinMinor, Failed: err != nil}
	step.Mode, step.Action, step.Choice, step.State, step.Open = p.mode, p.action, st.Choice, st.State, len(out.State) > 0
	step.StakeMinor, step.WonMinor, step.WonFraction, step.Fuel = st.StakeMinor, st.WonMinor, st.WonFraction, out.Fuel
	if err != nil {
		step.Fuel = s.Fuel()
	}
	values, log := step.Values[:0], st.Draws.log
	for i := range log {
		values, result.LastBound = append(values, log[i].Value), log[i].Bound
	}
	step.Values = values
	s.recorder.Record(result)
}

// Close frees the instance. It is idempotent.
func (s *Simulator) Close() {
	if s.in == nil {
		return
	}
	s.in.close(context.Background())
	s.in = nil
	if s.recorder != nil {
		s.recorder.Close()
	}
	s.m.host.removeSimulator(s.m)
}
