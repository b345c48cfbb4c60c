package proof

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
)

// surveySteps is how many random steps are played to estimate the size of an
// enumeration.
const surveySteps = 50_000

// survey estimates the size of the enumeration before it starts. It plays random
// rounds to discover states, and estimates the number of draw sequences of each action
// in them. It also checks that the module keeps no hidden state between steps.
func (w *walk) survey(ctx context.Context) (Size, error) {
	sim, err := w.m.NewSimulator(ctx)
	if err != nil {
		return Size{}, err
	}
	defer sim.Close()
	leakChecker, err := newLeakChecker(ctx, w.m)
	if err != nil {
		return Size{}, err
	}
	defer leakChecker.close()
	stream := gamelogic.NewStream(simulationSeed(0), w.m.Digest(), 0)
	sample := treeSample{}
	for steps := 0; steps < surveySteps; {
		at := 0
		st := gamelogic.Step{Mode: w.cfg.Mode, Action: w.m.Manifest().Actions[0].Name, StakeMinor: w.cfg.StakeMinor}
		for range gamelogic.MaxRoundSteps {
			st.Draws = stream.Step()
			out, err := sim.Play(st)
			steps++
			if refusedChoice(w.m, st, err) {
				break // the full enumeration handles this choice later
			}
			if err == nil {
				err = leakChecker.again(st, &out)
			}
			if err != nil {
				return w.size(), fmt.Errorf("survey: %w", err)
			}
			sample.add(sampledAction{at, st.Action, st.Choice}, width(st.Draws.Log()))
			if out.Closed {
				break
			}
			if at = w.positionOf(out.State, out.NextActions); w.tooManyMoves() != nil {
				return w.size(), nil // the full enumeration returns ErrTooLarge later
			}
			st.State, st.WonMinor = out.State, st.WonMinor+out.WinMinor
			st.Action = out.NextActions[steps%len(out.NextActions)]
			st.Choice = uint32(steps) % choices(w.m, st.Action)
		}
		if err := ctx.Err(); err != nil {
			return w.size(), err
		}
	}
	w.sampledLeaves = sample.leaves()
	probe := w.newWalker(sim)
	for i, a := range w.fresh {
		if err := probe.probe(a); err != nil {
			return w.size(), err
		}
		if w.tooLarge(w.size()) != nil && probe.affordable(ctx, w.fresh[:i+1]) != nil {
			return w.size(), nil // the full enumeration returns ErrTooLarge later
		}
		if w.sampledLeaves > w.cfg.MaxLeaves {
			return Size{w.size().States, w.sampledLeaves}, nil
		}
	}
	return w.size(), nil
}

// probe estimates how many draw sequences an action has. It plays the action with
// every draw set to zero and multiplies the draws' bounds.
func (x *walker) probe(a *action) error {
	clear(x.values)
	st := x.step(a, x.w.positions[a.position].state)
	st.Draws = x.script.Step(x.values)
	_, err := x.sim.Play(st)
	if refusedChoice(x.w.m, st, err) {
		a.refused, a.refusalFuel = true, x.sim.Fuel()
		return nil
	}
	if err != nil {
		return fmt.Errorf("play action %q, choice %d, in state %x: %w", a.name, a.choice, st.State, err)
	}
	if leaves := width(st.Draws.Log()); a.leaves == 0 || leaves < a.leaves {
		x.w.setLeaves(a, leaves)
	}
	return nil
}

// width returns the product of the given draws' bounds. That is the number of possible
// draw sequences if every sequence has the same bounds.
func width(log []gamelogic.Draw) uint64 {
	leaves := uint64(1)
	for _, d := range log {
		hi, lo := bits.Mul64(leaves, uint64(d.Bound))
		if hi != 0 {
			return 1<<64 - 1
		}
		leaves = lo
	}
	return leaves
}

// moreProbes is the number of random samples used to estimate how many draw sequences
// an action has. If every sampled sequence has a probability below 1/n, then such
// sequences make up almost all of the probability. It takes about n of them or more to
// add up to 1.
const moreProbes = 64

// affordable returns ErrTooLarge if the enumeration is expected to exceed its limits.
// The first estimate comes from setting every draw to zero, and may be far too high.
// Before giving up, affordable therefore refines it with random draws, starting with
// the largest actions.
func (x *walker) affordable(ctx context.Context, list []*action) error {
	known := x.w.size()
	over := x.w.tooLarge(known)
	if over == nil || known.States > x.w.cfg.MaxStates {
		return over
	}
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b *action) int { return cmp.Compare(b.leaves, a.leaves) })
	stream, sure := gamelogic.NewStream(simulationSeed(1), x.w.m.Digest(), 0), uint64(0)
	for _, a := range list {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		for range moreProbes {
			st := x.step(a, x.w.positions[a.position].state)
			st.Draws = stream.Step()
			if _, err := x.sim.Play(st); err != nil {
				break // the full enumeration handles this error later
			}
			x.w.setLeaves(a, min(a.leaves, width(st.Draws.Log())))
		}
		if sure = saturate(sure, a.leaves); sure > x.w.cfg.MaxLeaves {
			break
		}
		if x.w.tooLarge(x.w.size()) == nil {
			return nil
		}
	}
	return x.w.tooLarge(x.w.size())
}
