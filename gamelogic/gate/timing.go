package gate

import (
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/gamelogic/internal/paths"
	"github.com/edgereel/edgereel/gamelogic/internal/timing"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

const (
	checkTiming = "timing"
	// The search of a mode may use one part in timedShare of the fuel that the check has used per mode.
	timedShare     = 100
	leastTimedFuel = 30_000_000
	mostTimedFuel  = 5_000_000_000
	timedOpenings  = 8
)

// timing checks that the running time of a step does not reveal what a mode hides from its player.
func (c *checker) timing(ctx context.Context) error {
	if c.m == nil || c.failed() > 0 {
		return nil
	}
	for _, s := range c.modes {
		switch {
		case s.report.HiddenDraws == "":
		case s.exact == nil && s.Comparison == nil && !c.offersChoice(): // an unfinished simulation of a game without decisions
		case s.report.HiddenDraws == drawsHarmless || c.noStateGains(s):
			c.add(StageFigures, checkTiming, s.mode.Name, Pass, nil, "running times cannot help a player of mode %q, because knowing its draws gains nothing", s.mode.Name)
		default:
			found, err := c.searchTiming(ctx, s)
			if err != nil {
				return err
			}
			c.reportTiming(s, found)
		}
	}
	return nil
}

// noStateGains reports whether sampled moves, which assume a player who can read the state, have shown
// that no strategy beats the declared one.
func (c *checker) noStateGains(s *modeState) bool {
	x := s.Comparison
	if x == nil || x.Bound.Sampling == nil || x.Bound.Verdict != Pass || x.Secret {
		return false
	}
	rtp, _, optimal := strategyJob{c, s}.claims()
	return optimal-rtp <= c.margin
}

func (c *checker) searchTiming(ctx context.Context, s *modeState) (found timing.Found, failed error) {
	var starts []timing.Start
	for _, step := range c.paths.Select(0, func(*paths.Step) int64 { return 0 }).Steps {
		if step.Mode == s.mode.ID && step.Open && len(step.Values) > 0 {
			starts = append(starts, timing.Start{Step: c.sampleOf(&step).step, Values: step.Values})
		}
	}
	least := max(leastTimedFuel, int64(c.effort().fuzzed)*int64(c.meanFuel()))
	fuel := least + int64(min(c.playedFuel()/timedShare/float64(len(c.modes)), mostTimedFuel))
	err := c.within(ctx, 0, c.simulationProgress, func(ctx context.Context) {
		found, failed = timing.Search(ctx, c.m, starts, c.cfg.Seed, fuel)
		if failed != nil || found.Measurable() || !c.variesStakes() {
			return
		}
		var atLevels timing.Found
		if atLevels, failed = timing.Skim(ctx, c.m, c.openingsAtLevels(s, starts), c.cfg.Seed, fuel); atLevels.Measurable() {
			found = atLevels
		}
	})
	return found, errors.Join(err, failed)
}

// openingsAtLevels repeats the first few starts that open a round at each usual bet level. A later
// start cannot be moved to another stake, because its state may contain amounts.
func (c *checker) openingsAtLevels(s *modeState, starts []timing.Start) (list []timing.Start) {
	stakes := c.usualStakes(s)
	for _, start := range starts {
		if opensRound := len(start.State) == 0; !opensRound || len(list) >= timedOpenings*len(stakes) {
			continue
		}
		for _, start.StakeMinor = range stakes {
			list = append(list, start)
		}
	}
	return list
}

// solvedGap returns the widest gap that the exact solver met. complete is set if it met all states that look alike.
func (s *modeState) solvedGap() (gap timing.Gap, complete bool) {
	for i, e := range s.Enumerations {
		if p := e.Result.Playable; p != nil && e.Result.Countable {
			gap.Widen(p.FuelGap)
			complete = complete || i == 0 && p.AllTimed
		}
	}
	if s.Comparison != nil {
		gap.Widen(s.Comparison.FuelGap)
	}
	return gap, complete
}

func (c *checker) reportTiming(s *modeState, found timing.Found) {
	name, gap := s.mode.Name, found.Gap
	solved, complete := s.solvedGap()
	if !gap.Measurable() { // otherwise prefer the one that can be repeated
		gap.Widen(solved)
	}
	examined := fmt.Sprintf("in a sample of %d comparisons between states that look alike", found.Comparisons)
	if complete {
		examined = "between any states that look alike"
		if c.variesStakes() {
			examined += " at the smallest stake, or in a small sample at the usual bet levels"
		}
	}
	switch {
	case gap.Measurable():
		what, relation := "the move", "leads to"
		if gap.Refused {
			what, relation = "refusing the move", "meets"
		}
		leak := fmt.Errorf("%s %q takes %d more fuel if it %s the state %.128s than if it %s %.128s, although both look the same", what, gap.Move, gap.Fuel, relation, gap.Slow, relation, gap.Fast)
		if found.Measurable() {
			leak = roundscript.Attach(leak, found.Round)
		}
		c.add(StageFigures, checkTiming, name, Unproved, []Figure{{"fuel_difference", fmt.Sprint(gap.Fuel)}},
			"a player who times the responses may learn what mode %q hides and beat its RTP, so do the same work whatever is hidden, or draw each prize when it is picked: %v", name, leak)
	case !complete && found.Comparisons == 0:
		c.add(StageFigures, checkTiming, name, Warn, nil, "the running times of mode %q were not examined, because no states that look alike could be compared, although it may hide something", name)
	default:
		c.add(StageFigures, checkTiming, name, Pass, nil,
			"no move of mode %q differs measurably in fuel %s (the limits are %d for a refusal and %d otherwise); differences in time that fuel does not show were not examined",
			name, examined, timing.MeasurableRefusal, timing.MeasurableMove)
	}
}
