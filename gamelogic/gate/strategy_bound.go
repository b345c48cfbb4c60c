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
	// maxRestarts limits how often the sample starts again with more hidden draws.
	maxRestarts = 6
)

// bound limits the gain of all strategies at once. It samples openings, and values the rest of each
// round for a player who knows at least what was shown: exactly, or else from samples of each move.
type bound struct {
	gainEvidence
	Hidden, Unshown         []strategy.DrawID // see strategy.Sample
	Turns, Restarts, Leaves uint64
	Solutions               map[string]solution // of earlier turns, by solver.key
	Sampling                *sampling           // nil while the rest is solved exactly
	Earlier                 ceiling             // from evidence that was discarded
	Hides                   bool                // the best moves may need knowledge that a player lacks
	Exceeds                 bool                // more evidence would not bring the bound within the sheet's limit
	TooLarge                bool                // there are too many states to compare their moves precisely
	Verdict                 Verdict             // empty while more turns are needed
}

// stake returns the stake of the current bound.
func (j strategyJob) stake() int64 { return j.c.exactStakes(j.s)[j.s.Comparison.Passed] }

// needsNextStake reports whether a bound that has passed must be repeated at another stake. It must if
// it solved more steps than were replayed there. The seeds stay the same, so that an honest game does
// not get a further chance to be unlucky.
func (j strategyJob) needsNextStake() bool {
	x := j.s.Comparison
	replayed := j.s.Levels != nil && j.s.Levels.Complete
	return x.Bound.Verdict == Pass && x.Bound.Sampling == nil && !replayed && x.Passed+1 < len(j.c.exactStakes(j.s))
}

// boundLeft predicts the number of openings that remain to be sampled.
func (j strategyJob) boundLeft() uint64 {
	b := &j.s.Comparison.Bound
	if b.Verdict != "" {
		return 0
	}
	if m := b.Sampling; m != nil && m.Waits {
		work, _ := j.neededWork()
		return rounds(work)
	} else if m != nil {
		return max(rounds(m.work()), j.c.unseen(j.s))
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
	stakeMinor := j.stake()
	var parts [openingParts]*strategy.Sample
	var faults [openingParts]error
	_, err = c.parallelRecorded(ctx, faults[:], func(ctx context.Context, i int) {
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
