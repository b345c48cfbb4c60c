package proof

import (
	"bytes"
	"context"
	"fmt"
	"math/bits"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
)

// walker enumerates branches on its own instance. It is not safe for concurrent use.
type walker struct {
	w      *walk
	sim    *gamelogic.Simulator
	script *gamelogic.Script
	// values is the current path, padded with zeros. Zero is valid for every bound, so
	// the script never runs out, and the draw log reveals the actual bounds.
	values []uint32
	out    gamelogic.Outcome
	counts map[outcome]uint64 // leaf counts of the current branch
	leaves uint64             // not reported yet
	// Neighbouring leaves are usually alike. The fields last and run batch the updates
	// of counts, and state, offered and to cache the last position lookup.
	last    outcome
	run     uint64
	state   []byte
	offered []string
	to      int
}

func (w *walk) newWalker(sim *gamelogic.Simulator) *walker {
	return &walker{w: w, sim: sim, script: gamelogic.NewScript(), values: make([]uint32, w.m.Manifest().MaxDraws), counts: map[outcome]uint64{}}
}

func (x *walker) step(a *action, state []byte) gamelogic.Step {
	return gamelogic.Step{Mode: x.w.cfg.Mode, Action: a.name, Choice: a.choice, StakeMinor: x.w.cfg.StakeMinor, State: state}
}

// reportEvery is the number of leaves between progress reports and limit checks.
const reportEvery = 1 << 16

// splitEvery is the number of leaves between checks for idle workers.
const splitEvery = 64

// branch enumerates b, and hands parts of it to idle workers.
func (x *walker) branch(ctx context.Context, b branch) error {
	clear(x.values)
	copy(x.values, b.prefix)
	if len(b.prefix) < len(x.values) {
		x.values[len(b.prefix)] = b.from
	}
	st := x.step(b.a, x.w.stateOf(b.a))
	x.last, x.run, x.state, x.offered = outcome{}, 0, x.state[:0], nil
	for n := 1; ; n++ {
		st.Draws = x.script.Step(x.values)
		if err := x.sim.PlayInto(&st, &x.out); err != nil {
			return err
		}
		log := st.Draws.Log()
		if err := x.count(log); err != nil {
			return err
		}
		if x.leaves++; x.leaves == reportEvery {
			if err := x.report(ctx); err != nil {
				return err
			}
		}
		if n%splitEvery == 0 && x.w.work.hungry.Load() {
			if part, ok := b.split(x.values, log); ok {
				x.w.work.put(part)
			}
		}
		if !b.advance(x.values, log) {
			x.flush()
			x.w.collect(b.a, x.counts)
			clear(x.counts)
			return nil
		}
	}
}

func (x *walker) count(log []gamelogic.Draw) error {
	out := &x.out
	k := outcome{to: closed, win: out.WinMinor, lo: 1}
	if !out.Closed {
		if x.offered == nil || !bytes.Equal(out.State, x.state) || !slices.Equal(out.NextActions, x.offered) {
			x.state, x.offered = append(x.state[:0], out.State...), out.NextActions
			x.to = x.w.positionOf(out.State, out.NextActions)
		}
		k.to = x.to
	}
	for _, d := range log {
		over, hi := bits.Mul64(k.hi, uint64(d.Bound))
		carry, lo := bits.Mul64(k.lo, uint64(d.Bound))
		var c uint64
		k.lo = lo
		k.hi, c = bits.Add64(hi, carry, 0)
		if over != 0 || c != 0 {
			return fmt.Errorf("%w: a path rarer than one in 2^128", ErrTooLarge)
		}
	}
	if k != x.last {
		x.flush()
		x.last = k
	}
	x.run++
	return nil
}

func (x *walker) flush() {
	if x.run > 0 {
		x.counts[x.last] += x.run
	}
	x.run = 0
}

// report adds the visited leaves to the total and checks the limits again, because the
// probes may have underestimated the tree.
func (x *walker) report(ctx context.Context) error {
	done := x.w.walked(x.leaves)
	x.leaves = 0
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	known := x.w.size()
	known.Leaves = max(known.Leaves, done)
	return x.w.tooLarge(known)
}
