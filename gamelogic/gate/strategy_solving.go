package gate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/gamelogic/internal/strategy"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

const (
	// leastSolvedLeaves take seconds to enumerate, so they are allowed however low Config.MaxLeaves is.
	leastSolvedLeaves = 2_000_000
	// maxSplits is how often a turn's new situations are halved if they are too many to solve together.
	maxSplits = 2
	// These limits keep the solutions in a checkpoint to about a megabyte.
	maxSolutions  = 1024
	solutionMoves = 4
)

// solution holds the exact gains in RTP of a round that reaches a situation. See gainEvidence.
type solution struct {
	Best, Worst, Found float64
	Moves              strategy.Moves
	Informed           bool // Best also holds for a player who can read the state
}

// solver solves the situations of one turn.
type solver struct {
	strategyJob
	stakeMinor int64
	solutions  map[string]solution // by key
	leaves     uint64              // enumerated in this turn
	moves      strategy.Moves      // summed over the turn's rounds
}

func (v *solver) key(s *strategy.Situation) string { return fmt.Sprintf("%d %x", v.stakeMinor, s.ID) }

// advanceSolving samples a turn's openings, and solves the situations that no earlier turn has solved.
func (j strategyJob) advanceSolving(ctx context.Context) (fault, err error) {
	c, x, b := j.c, j.s.Comparison, &j.s.Comparison.Bound
	before, size := c.spent(), max(firstTurnRounds, min(7*b.Rounds, j.boundLeft(), b.mostOpenings()))
	sample, fault, err := j.openings(ctx, size)
	if fault != nil || err != nil {
		return fault, err
	}
	took, situations := c.spent()-before, sample.Sorted()
	v := &solver{strategyJob: j, stakeMinor: j.stake(), solutions: map[string]solution{}}
	maps.Copy(v.solutions, b.Solutions) // an interrupted turn changes nothing
	err = c.within(ctx, c.cfg.Budget, c.simulationProgress, func(ctx context.Context) {
		fault = v.solve(ctx, v.unsolved(situations), max(c.maxLeaves(), b.Leaves)-b.Leaves, maxSplits)
	})
	if fault != nil || err != nil {
		return fault, err
	}
	v.addGains(situations)
	j.addOpenings(sample)
	j.judgeSolved()
	expected := b.Leaves
	if sample.Rounds < size { // situations rarely repeat, so later turns cost as much
		expected, took = expected+v.leaves*(j.boundLeft()/sample.Rounds), c.spent()-before
	}
	x.Steps, x.Speed = x.Steps+sample.Steps+v.leaves, speed{sample.Rounds, took}
	if b.Verdict == "" && b.Sampling == nil && expected > c.withinFuel(max(c.cfg.MaxLeaves, DefaultMaxLeaves)) {
		j.startSampling()
	}
	return nil, nil
}

func (v *solver) unsolved(situations []*strategy.Situation) []*strategy.Situation {
	return slices.DeleteFunc(slices.Clone(situations), func(s *strategy.Situation) bool {
		_, solved := v.solutions[v.key(s)]
		return solved
	})
}

// solve adds the solutions of the situations to v.
func (v *solver) solve(ctx context.Context, situations []*strategy.Situation, maxLeaves uint64, splits int) error {
	if len(situations) == 0 {
		return nil
	}
	var starts []proof.Start
	for _, s := range situations {
		starts = append(starts, s.Start)
	}
	cfg := proof.ExactConfig{Mode: v.s.mode.Name, StakeMinor: v.stakeMinor, MaxLeaves: max(maxLeaves, v.c.withinFuel(leastSolvedLeaves)), Workers: v.c.cfg.Workers}
	var exact proof.Solution
	err := v.c.recording(ctx, func(ctx context.Context) (err error) {
		exact, err = proof.SolveFrom(ctx, v.c.m, cfg, starts)
		return err
	})
	if half := len(starts) / 2; errors.Is(err, proof.ErrTooLarge) && splits > 0 && half > 0 {
		if err := v.solve(ctx, situations[:half], maxLeaves/2, splits-1); err != nil {
			return err
		}
		return v.solve(ctx, situations[half:], maxLeaves/2, splits-1)
	}
	v.leaves += exact.Leaves
	v.s.Comparison.FuelGap.Widen(exact.FuelGap)
	costMinor := float64(v.stakeMinor) * float64(v.s.mode.CostX100) / 100
	v.moves = v.moves.Plus(strategy.Departures(exact.Departures), 1/costMinor)
	for i, g := range exact.Bounds {
		moves := strategy.Moves{}.Plus(strategy.Departures(exact.DeparturesByStart[i]), 1/costMinor/float64(starts[i].Rounds))
		v.solutions[v.key(situations[i])] = solution{
			g.Best / costMinor, g.Worst / costMinor, exact.Reached[i] / costMinor, moves[:min(len(moves), solutionMoves)], exact.Informed[i] <= g.Best,
		}
	}
	return err
}

// addGains adds the turn's situations to the bound, and keeps their solutions for later turns.
func (v *solver) addGains(situations []*strategy.Situation) {
	b := &v.s.Comparison.Bound
	if b.Solutions == nil {
		b.Solutions = map[string]solution{}
	}
	for _, s := range situations {
		solved := v.solutions[v.key(s)]
		b.Best.add(solved.Best, s.Rounds)
		b.Worst.add(solved.Worst, s.Rounds)
		b.Found.add(solved.Found, s.Rounds)
		if solved.Informed {
			b.Informed += s.Rounds
		}
		if _, earlier := b.Solutions[v.key(s)]; earlier {
			v.moves = append(v.moves, strategy.Moves{}.Plus(solved.Moves, float64(s.Rounds))...)
		} else if len(b.Solutions) < maxSolutions {
			b.Solutions[v.key(s)] = solved
		}
	}
	b.FoundMoves, b.Leaves = b.FoundMoves.Plus(v.moves, 1), b.Leaves+v.leaves
}
