package proof

import (
	"bytes"
	"context"
	"fmt"

	"github.com/edgereel/edgereel/gamelogic"
)

// leakChecker detects a module that keeps state between steps, by replaying steps in
// an instance whose memory is never reset. It does not affect the reported statistics,
// which come from other instances. It is not safe for concurrent use.
type leakChecker struct {
	sim    *gamelogic.Simulator
	script *gamelogic.Script
	values []uint32
}

// newLeakChecker returns nil if the game is not a module and so has no instances.
func newLeakChecker(ctx context.Context, g gamelogic.Game) (*leakChecker, error) {
	m, ok := g.(*gamelogic.Module)
	if !ok {
		return nil, nil
	}
	sim, err := m.NewUnrestored(ctx)
	if err != nil {
		return nil, err
	}
	return &leakChecker{sim: sim, script: gamelogic.NewScript()}, nil
}

func (d *leakChecker) close() {
	if d != nil {
		d.sim.Close()
	}
}

// again replays a step with its original draws and compares the outcome. It ignores
// fuel use: this instance is never reset, so the module's memory allocator may do a
// different amount of work.
func (d *leakChecker) again(st gamelogic.Step, want *gamelogic.Outcome) error {
	if d == nil {
		return nil
	}
	log := st.Draws.Log()
	d.values = d.values[:0]
	for _, x := range log {
		d.values = append(d.values, x.Value)
	}
	st.Draws = d.script.Step(d.values)
	var got gamelogic.Outcome
	if err := d.sim.PlayInto(&st, &got); err != nil {
		return fmt.Errorf("%w: after other steps it fails with: %w", ErrHiddenState, err)
	}
	bounds := true
	for i, x := range st.Draws.Log() {
		bounds = bounds && i < len(log) && x.Bound == log[i].Bound
	}
	if !bounds || !alike(&got, want) {
		return fmt.Errorf("%w: after other steps it pays %d with %d draws, but in a restored instance %d with %d", ErrHiddenState, got.WinMinor, got.DrawCount, want.WinMinor, want.DrawCount)
	}
	return nil
}

// alike reports whether two outcomes have the same win, state, presentation, draw
// count and closed flag.
func alike(a, b *gamelogic.Outcome) bool {
	return a.WinMinor == b.WinMinor && a.Closed == b.Closed && a.DrawCount == b.DrawCount &&
		bytes.Equal(a.State, b.State) && bytes.Equal(a.Presentation, b.Presentation)
}
