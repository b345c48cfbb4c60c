package gate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/edgereel/edgereel/gamelogic/internal/strategy"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

const (
	domainOpenings = "edgereel/gate-openings/1"
	// A turn samples openings in openingParts parts. The first turn is short, and later ones grow
	// to about maxTurnSteps.
	openingParts    = 8
	firstTurnRounds = 2048
	maxTurnSteps    = 16_000_000
	// maxTurnLeaves limits the enumeration of what follows a turn's openings.
	maxTurnLeaves = 2_000_000
	// maxRestarts limits how often the sample starts again with more hidden draws.
	maxRestarts = 6
)

// bound limits the gain of all strategies at once. It samples openings, and values the rest of each
// round for a player who knows at least what was shown: exactly, or else from samples of each move.
type bound struct {
	gainEvidence
	Hidden, Unshown         []strategy.DrawID // see strategy.Sample
	Turns, Restarts, Leaves uint64
	Sampling                *sampling // nil while the rest is solved exactly
	Earlier                 ceiling   // from evidence that was discarded
	Hides                   bool      // the best moves may need knowledge that a player lacks
	Exceeds                 bool      // more evidence would not bring the bound within the sheet's limit
	TooLarge                bool      // there are too many states to compare their moves precisely
	Verdict                 Verdict   // empty while more turns are needed
}

// boundLeft predicts the number of openings that remain to be sampled.
func (j strategyJob) boundLeft() uint64 {
	b := &j.s.Comparison.Bound
	if b.Verdict != "" {
		return 0
	}
	if m := b.Sampling; m != nil {
		return max(rounds(float64(m.Size)*m.Effort), j.c.unseen(j.s))
	}
	_, half := b.Best.mean(b.Rounds)
	need := j.c.unseen(j.s) + rounds(float64(b.Rounds)*math.Pow(half/j.c.margin, 2))
	return max(min(need, j.c.cfg.MaxRounds), b.Rounds+b.Rounds/2) - b.Rounds
}

func (b *bound) mostOpenings() uint64 { return maxTurnSteps / (1 + b.Steps/max(1, b.Rounds)) }

func (j strategyJob) advanceBound(ctx context.Context) error {
	b, advance := &j.s.Comparison.Bound, j.advanceSolving
	if b.Sampling != nil {
		advance = j.advanceSampling
	}
	switch fault, err := advance(ctx); {
	case err != nil:
		return err
	case b.Sampling == nil && (errors.Is(fault, proof.ErrTooLarge) || errors.Is(fault, proof.ErrEndless)):
		j.startSampling()
	case errors.Is(fault, proof.ErrTooLarge):
		b.Verdict, b.TooLarge = Unproved, true
	case fault != nil:
		j.s.Comparison.fail(fmt.Errorf("some strategy: %w", fault))
	}
	return nil
}

// openings samples those of the current turn. fault is the module's error, and err an interruption.
func (j strategyJob) openings(ctx context.Context, size uint64) (_ *strategy.Sample, fault, err error) {
	c, b := j.c, &j.s.Comparison.Bound
	stakeMinor := j.stake(b.Turns)
	var parts [openingParts]*strategy.Sample
	var faults [openingParts]error
	_, err = c.parallel(ctx, openingParts, func(ctx context.Context, i int) {
		seed := streamSeed(c.cfg.Seed, fmt.Sprintf("%s %x %d %d", domainOpenings, c.digest, b.Turns, i))
		parts[i], faults[i] = strategy.Openings{Mode: j.s.mode.Name, StakeMinor: stakeMinor, Rounds: size/openingParts + 1, Seed: seed, Hidden: b.Hidden}.Play(ctx, c.m)
	})
	if fault = cmp.Or(faults[:]...); fault != nil || err != nil {
		return nil, fault, err
	}
	for _, part := range parts[1:] {
		parts[0].Add(part)
	}
	return parts[0], nil, nil
}

// addOpenings completes a turn.
func (j strategyJob) addOpenings(sample *strategy.Sample) {
	x, b := j.s.Comparison, &j.s.Comparison.Bound
	x.Openings += sample.Rounds
	b.Turns, b.Rounds, b.Steps, b.Decisions = b.Turns+1, b.Rounds+sample.Rounds, b.Steps+sample.Steps, b.Decisions+sample.Decisions()
	b.Unshown, b.Hides = strategy.Union(b.Unshown, sample.Unshown), b.Hides || sample.Hides(b.Hidden)
}

func (j strategyJob) advanceSolving(ctx context.Context) (fault, err error) {
	c, x, b := j.c, j.s.Comparison, &j.s.Comparison.Bound
	before, size := c.spent(), max(firstTurnRounds, min(7*b.Rounds, j.boundLeft(), b.mostOpenings()))
	sample, fault, err := j.openings(ctx, size)
	if fault != nil || err != nil {
		return fault, err
	}
	next := *b // an interrupted turn changes nothing
	err = c.within(ctx, c.cfg.Budget, c.simulationProgress, func(ctx context.Context) {
		fault = j.solve(ctx, &next, j.stake(b.Turns), sample.Sorted(), maxSplits)
	})
	if fault != nil || err != nil {
		return fault, err
	}
	leaves := next.Leaves - b.Leaves
	*b = next
	x.Steps, x.Speed = x.Steps+sample.Steps+leaves, speed{sample.Rounds, c.spent() - before}
	j.addOpenings(sample)
	j.judgeSolved()
	expected := b.Leaves
	if sample.Rounds < size { // situations rarely repeat, so later turns cost as much
		expected += leaves * (j.boundLeft() / sample.Rounds)
	}
	if b.Verdict == "" && b.Sampling == nil && expected > c.withinFuel(DefaultMaxLeaves) {
		j.startSampling()
	}
	return nil, nil
}

// maxSplits is how often a turn's situations are halved if they are too many to solve together.
const maxSplits = 2

// solve adds the gains of the situations to b.
func (j strategyJob) solve(ctx context.Context, b *bound, stakeMinor int64, situations []*strategy.Situation, splits int) error {
	var list []proof.Start
	for _, s := range situations {
		list = append(list, s.Start)
	}
	cfg := proof.ExactConfig{Mode: j.s.mode.Name, StakeMinor: stakeMinor, MaxLeaves: j.c.withinFuel(maxTurnLeaves), Workers: j.c.cfg.Workers}
	solution, err := proof.SolveFrom(ctx, j.c.m, cfg, list)
	if half := len(list) / 2; errors.Is(err, proof.ErrTooLarge) && splits > 0 && half > 0 {
		if err := j.solve(ctx, b, stakeMinor, situations[:half], splits-1); err != nil {
			return err
		}
		return j.solve(ctx, b, stakeMinor, situations[half:], splits-1)
	}
	b.Leaves += solution.Leaves
	costMinor := float64(stakeMinor) * float64(j.s.mode.CostX100) / 100
	for i, g := range solution.Bounds {
		b.Found.add(solution.Reached[i]/costMinor, situations[i].Rounds)
		b.Best.add(g.Best/costMinor, situations[i].Rounds)
		b.Worst.add(g.Worst/costMinor, situations[i].Rounds)
	}
	b.FoundMoves = b.FoundMoves.Plus(strategy.Departures(solution.Departures), 1/costMinor)
	return err
}
