package gate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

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
	// zBound is above z999 because the bound is tested after every turn.
	zBound = 4
)

// bound limits the gain of all strategies at once. It samples openings, and solves the rest of
// each round exactly for a player who knows at least what was shown.
type bound struct {
	Hidden, Unshown       []strategy.DrawID // see strategy.Sample
	Turns, Restarts       uint64
	Rounds, Steps, Leaves uint64
	Best, Worst           gainSums // of the gain in RTP
	// Exceeded is the lowest RTP at which a bound was found above the sheet's limit, or 0.
	Exceeded float64
	// Verdict is Skip if the rest of a round is too large to solve, and never Fail.
	Verdict Verdict
}

type gainSums struct{ Sum, Square float64 }

func (s *gainSums) add(v float64, times uint64) {
	s.Sum, s.Square = s.Sum+float64(times)*v, s.Square+float64(times)*v*v
}

func (s *gainSums) mean(rounds uint64) (mean, half float64) {
	n := float64(max(1, rounds))
	mean = s.Sum / n
	return mean, zBound * math.Sqrt(max(0, s.Square/n-mean*mean)/n)
}

// boundInterval returns the RTP of the best play. Its upper end allows for situations that were
// too rare to be sampled, as checker.interval does.
func (j strategyJob) boundInterval() (low, rtp, high float64) {
	b := &j.s.Comparison.Bound
	declared, _, _ := j.claims()
	gain, half := b.Best.mean(b.Rounds)
	unseen := unseenRounds * mostPerCost(j.s) / float64(max(1, b.Rounds))
	return declared + gain - half, declared + gain, declared + gain + unseen/2 + math.Hypot(unseen/2, half)
}

// boundLeft predicts the number of openings that remain to be sampled.
func (j strategyJob) boundLeft() uint64 {
	b := &j.s.Comparison.Bound
	if b.Verdict != "" {
		return 0
	}
	_, half := b.Best.mean(b.Rounds)
	need := j.c.unseen(j.s) + rounds(float64(b.Rounds)*math.Pow(half/j.c.margin, 2))
	return max(min(need, j.c.cfg.MaxRounds), b.Rounds+b.Rounds/2) - b.Rounds
}

func (j strategyJob) advanceBound(ctx context.Context) error {
	c, x, b := j.c, j.s.Comparison, &j.s.Comparison.Bound
	before, stakeMinor := c.spent(), j.stake(b.Turns)
	size := max(firstTurnRounds, min(7*b.Rounds, j.boundLeft(), maxTurnSteps/(1+b.Steps/max(1, b.Rounds))))
	var parts [openingParts]*strategy.Sample
	var faults [openingParts]error
	_, err := c.parallel(ctx, openingParts, func(ctx context.Context, i int) {
		seed := streamSeed(c.cfg.Seed, fmt.Sprintf("%s %x %d %d", domainOpenings, c.digest, b.Turns, i))
		parts[i], faults[i] = strategy.Openings{Mode: j.s.mode.Name, StakeMinor: stakeMinor, Rounds: size/openingParts + 1, Seed: seed, Hidden: b.Hidden}.Play(ctx, c.m)
	})
	if err != nil {
		return err
	}
	if fault := cmp.Or(faults[:]...); fault != nil {
		x.fail(fmt.Errorf("the declared strategy: %w", fault))
		return nil
	}
	sample := parts[0]
	for _, part := range parts[1:] {
		sample.Add(part)
	}
	var situations []*strategy.Situation
	for _, key := range slices.Sorted(maps.Keys(sample.Situations)) {
		situations = append(situations, sample.Situations[key])
	}
	next := *b // an interrupted turn changes nothing
	var fault error
	err = c.within(ctx, c.cfg.Budget, c.simulationProgress, func(ctx context.Context) {
		fault = j.solve(ctx, &next, stakeMinor, situations, maxSplits)
	})
	switch {
	case err != nil:
		return err
	case errors.Is(fault, proof.ErrTooLarge), errors.Is(fault, proof.ErrEndless):
		b.Verdict = Skip
	case fault != nil:
		x.fail(fmt.Errorf("some strategy: %w", fault))
	default:
		leaves := next.Leaves - b.Leaves
		*b = next
		x.Openings, x.Steps, x.Speed = x.Openings+sample.Rounds, x.Steps+sample.Steps+leaves, speed{sample.Rounds, c.spent() - before}
		b.Turns, b.Rounds, b.Steps = b.Turns+1, b.Rounds+sample.Rounds, b.Steps+sample.Steps
		b.Unshown = strategy.Union(b.Unshown, sample.Unshown)
		j.judgeBound()
		expected := b.Leaves
		if sample.Rounds < size { // situations rarely repeat, so later turns cost as much
			expected += leaves * (j.boundLeft() / sample.Rounds)
		}
		if b.Verdict == "" && expected > c.withinFuel(DefaultMaxLeaves) {
			b.Verdict = Skip
		}
	}
	return nil
}

// maxSplits is how often a turn's situations are halved if they are too many to solve together.
const maxSplits = 2

// solve adds the gains of the situations to b.
func (j strategyJob) solve(ctx context.Context, b *bound, stakeMinor int64, situations []*strategy.Situation, splits int) error {
	var list []proof.Situation
	for _, s := range situations {
		list = append(list, s.Situation)
	}
	cfg := proof.ExactConfig{Mode: j.s.mode.Name, StakeMinor: stakeMinor, MaxLeaves: j.c.withinFuel(maxTurnLeaves), Workers: j.c.cfg.Workers}
	gains, size, err := proof.Solve(ctx, j.c.m, cfg, list)
	if half := len(list) / 2; errors.Is(err, proof.ErrTooLarge) && splits > 0 && half > 0 {
		if err := j.solve(ctx, b, stakeMinor, situations[:half], splits-1); err != nil {
			return err
		}
		return j.solve(ctx, b, stakeMinor, situations[half:], splits-1)
	}
	b.Leaves += size.Leaves
	costMinor := float64(stakeMinor) * float64(j.s.mode.CostX100) / 100
	for i, g := range gains {
		b.Best.add(g.Best/costMinor, situations[i].Rounds)
		b.Worst.add(g.Worst/costMinor, situations[i].Rounds)
	}
	return err
}

// judgeBound sets the verdict, unless more openings are needed.
func (j strategyJob) judgeBound() {
	b, margin := &j.s.Comparison.Bound, j.c.margin
	declared, _, optimal := j.claims()
	low, rtp, high := j.boundInterval()
	agrees := low <= min(1+finest, optimal+margin/2)
	fits := agrees && high <= min(optimal+margin, max(1, declared+margin))+finest
	exceeds := !agrees || !fits && high-rtp <= margin/8
	if exceeds {
		b.Exceeded = min(rtp, cmp.Or(b.Exceeded, rtp))
	}
	// The sheet of a measurement, and the range in a report, should not include the gain from
	// hidden draws, even if the sheet's limit leaves room for it.
	if b.Best.Sum > 0 && b.hideMore() {
		return
	}
	precise := b.Rounds >= j.c.unseen(j.s) && rtp-low <= j.tolerance()
	if _, worstHalf := b.Worst.mean(b.Rounds); j.c.measuring {
		precise = precise && rtp-low <= margin/2 && worstHalf <= margin
	}
	switch {
	case fits && precise:
		b.Verdict, b.Exceeded = Pass, 0
	case exceeds, b.Rounds >= j.c.cfg.MaxRounds:
		b.Verdict = Unproved
	}
}

// hideMore starts a new sample if more draws were found that do not show.
func (b *bound) hideMore() bool {
	if len(b.Unshown) == len(b.Hidden) || b.Restarts == maxRestarts {
		return false
	}
	b.Hidden, b.Restarts, b.Rounds, b.Steps, b.Best, b.Worst = b.Unshown, b.Restarts+1, 0, 0, gainSums{}, gainSums{}
	return true
}
