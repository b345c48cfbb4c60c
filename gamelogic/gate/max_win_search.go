package gate

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

// The search of a mode plays searchedPerSample steps for each step of the corpus, or fewer if they
// use searchedFuel.
const (
	searchedPerSample = 10
	searchedFuel      = 2_000_000_000
)

// foundRound is a whole round that the search has played.
type foundRound struct {
	roundscript.Round
	winMinor int64
	limited  bool // its last step shows limit_reached
}

// winSearch climbs from a round to rounds that pay more, by changing one step at a time. It reaches a
// cap in a few thousand steps, which random rounds may not do in a hundred million.
type winSearch struct {
	c      *checker
	s      *modeState
	random *rand.Rand
	draws  *gamelogic.Script
	steps  int // that are left
	fuel   int64
	fault  error // of the first round that failed
}

// searchLargestWins searches each mode whose maximum was neither enumerated nor simulated.
func (c *checker) searchLargestWins(ctx context.Context) error {
	for _, s := range c.modes {
		enumerated := s.exact != nil && s.exact.MaxWinAnyX != nil
		if enumerated || s.tally == nil || c.r.BudgetSpent || c.failing() || s.isMaximum(s.tally.largestWin()) {
			continue
		}
		script, err := c.largestScript(ctx, s)
		if err != nil {
			return err
		}
		start, _ := roundscript.Parse(script) // if no round paid, the search starts with a random one
		w := winSearch{c: c, s: s, random: c.random(forLargestWin), draws: gamelogic.NewScript(), steps: searchedPerSample * c.effort().corpus, fuel: searchedFuel}
		s.found, _ = w.play(ctx, start.Steps)
		for w.steps > 0 && w.fuel > 0 && !s.isMaximum(s.found.winMinor) && ctx.Err() == nil {
			if next, ok := w.play(ctx, w.vary(s.found.Steps)); ok && next.winMinor >= s.found.winMinor {
				s.found = next
			}
		}
		if w.fault != nil && ctx.Err() == nil {
			c.add(StageSimulate, "rare-step", s.mode.Name, Warn, nil, "a round of mode %q failed in the search for its maximum win, although it may be too unlikely ever to occur: %v", s.mode.Name, w.fault)
		}
	}
	return context.Cause(ctx)
}

// vary returns the steps with one changed. play replaces a move or a draw that is missing or invalid.
func (w *winSearch) vary(steps []roundscript.Step) []roundscript.Step {
	if len(steps) == 0 {
		return nil
	}
	steps = slices.Clone(steps)
	switch step, kind := &steps[w.random.IntN(len(steps))], w.random.IntN(4); {
	case kind == 0:
		*step = steps[w.random.IntN(len(steps))]
	case kind == 1 || len(step.Values) == 0:
		*step = roundscript.Step{}
	default:
		step.Values = slices.Clone(step.Values)
		step.Values[w.random.IntN(len(step.Values))] = math.MaxUint32
	}
	return steps
}

// play follows the planned steps as far as the game allows. It returns false unless the round closes.
func (w *winSearch) play(ctx context.Context, planned []roundscript.Step) (foundRound, bool) {
	st := w.c.opening(w.s.mode)
	round, offered := roundscript.Round{Mode: st.Mode, StakeMinor: st.StakeMinor}, []string{st.Action}
	for i := 0; i < gamelogic.MaxRoundSteps && w.fuel > 0; i++ {
		var step roundscript.Step
		if i < len(planned) {
			step = planned[i]
		}
		if i > 0 { // a round always opens with the same move
			if st.Action, st.Choice = step.Action, step.Choice; !slices.Contains(offered, st.Action) {
				st.Action, st.Choice = w.c.pick(w.random, offered)
			}
		}
		st.Draws = w.draws.StepFunc(step.Source(w.random.Uint32N))
		out, err := w.c.game.Play(ctx, st)
		round.Steps = append(round.Steps, roundscript.Step{Action: st.Action, Choice: st.Choice, Values: st.Draws.Values()})
		w.steps, w.fuel = w.steps-1, w.fuel-out.Fuel
		if err != nil {
			if !w.c.noSuchChoice(st, err) { // a step that fails may have used all its fuel
				w.fault, w.fuel = cmp.Or(w.fault, roundscript.Attach(err, round)), w.fuel-w.c.r.Fuel.PerStep
			}
			break
		}
		st.AddWin(out.WinMinor, out.WinFraction)
		if out.Closed {
			var f shownFields
			limited := json.Unmarshal(out.Presentation, &f) == nil && string(f["v"]) == "1" && string(f["limit_reached"]) == "true"
			return foundRound{round, st.WonMinor, limited}, true
		}
		st.State, offered = out.State, out.NextActions
	}
	return foundRound{}, false
}
