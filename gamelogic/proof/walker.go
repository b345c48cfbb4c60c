package proof

import (
	"bytes"
	"context"
	"fmt"
	"math/bits"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
)

// walker is a worker that enumerates draw sequences on its own module instance. It is
// not safe for concurrent use.
type walker struct {
	w      *walk
	sim    *gamelogic.Simulator
	script *gamelogic.Script
	// values is the current draw sequence. The number of draws in a step is not known
	// in advance, so it is padded with zeros, which are valid for every bound. The
	// draw log then shows which draws were made.
	values []uint32
	out    gamelogic.Outcome
	counts map[outcome]uint64 // draw sequences per outcome in the current branch
	leaves uint64             // draw sequences not yet added to the shared total
	// Consecutive draw sequences usually have the same outcome, so these fields save
	// map lookups. The first two hold the latest outcome and how often it has occurred
	// since the counts map was updated. The other three cache the latest call of
	// positionOf.
	last    outcome
	run     uint64
	state   []byte
	offered []string
	to      int

	parts     partsByOdds // not yet collected; nil unless the breakdown needs the current branch
	readBytes uint64      // that were read for parts
	reader    *winReader  // this worker's copy of the walk's, once it has tallied
}

func (w *walk) newWalker(sim *gamelogic.Simulator) *walker {
	return &walker{w: w, sim: sim, script: gamelogic.NewScript(), values: make([]uint32, w.m.Manifest().MaxDraws), counts: map[outcome]uint64{}}
}

func (x *walker) step(a *action, state []byte) gamelogic.Step {
	return gamelogic.Step{Mode: x.w.cfg.Mode, Action: a.name, Choice: a.choice, StakeMinor: x.w.cfg.StakeMinor, State: state}
}

// reportEvery is the number of draw sequences between progress reports and limit
// checks.
const reportEvery = 1 << 16

// splitEvery is the number of draw sequences between checks for idle workers.
const splitEvery = 64

// branch plays every draw sequence in b, and hands some of them to other workers that
// become idle.
func (x *walker) branch(ctx context.Context, b branch) error {
	clear(x.values)
	copy(x.values, b.prefix)
	if len(b.prefix) < len(x.values) {
		x.values[len(b.prefix)] = b.from
	}
	st := x.step(b.a, x.w.stateOf(b.a))
	x.last, x.run, x.state, x.offered = outcome{}, 0, x.state[:0], nil
	x.parts = nil
	if x.tallies(b.a) {
		x.parts = partsByOdds{}
	}
	for n := 1; ; n++ {
		st.Draws = x.script.Step(x.values)
		if err := x.sim.PlayInto(&st, &x.out); err != nil {
			return err
		}
		log := st.Draws.Log()
		if err := x.count(b.a, log); err != nil {
			return err
		}
		if x.parts != nil {
			x.tally(b.a, &st)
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
			x.collectParts(b.a)
			clear(x.counts)
			return nil
		}
	}
}

func (x *walker) count(a *action, log []gamelogic.Draw) error {
	out := &x.out
	k := outcome{to: closed, win: out.WinMinor, lo: 1}
	if !out.Closed {
		if x.offered == nil || !bytes.Equal(out.State, x.state) || !slices.Equal(out.NextActions, x.offered) {
			x.state, x.offered = append(x.state[:0], out.State...), out.NextActions
			x.to = x.w.positionOf(out.State, out.NextActions)
			if err := x.w.tooManyMoves(); err != nil {
				return err
			}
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
	if o := x.w.observer; o != nil {
		return o.add(a, k, out)
	}
	return nil
}

func (x *walker) flush() {
	if x.run > 0 {
		x.counts[x.last] += x.run
	}
	x.run = 0
}

// report adds this worker's finished draw sequences to the total. It checks the limits
// again, because the initial size estimate may have been too low.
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
