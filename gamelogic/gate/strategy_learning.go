package gate

import (
	"cmp"
	"context"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/internal/strategy"
)

const (
	domainTraining = "edgereel/gate-training/1"
	// maxGenerations limits the trainings of one strategy. Each builds on the one before, and so
	// looks one decision further ahead.
	maxGenerations = 8
	// minTrainingRounds applies if the margin is wide.
	minTrainingRounds = 8192
	// maxTrainingSteps keeps a training, which has no checkpoint, to about a minute.
	maxTrainingSteps = 40_000_000
	// A training grows until each decision that matters has wantedExamples, which is enough to learn
	// a move for each of about a dozen cards. With fewer than leastExamples, the mode needs review.
	wantedExamples = 1024
	leastExamples  = 256
)

// learning is the state of the search for strategies that depend on the situation. It runs if no
// bound has cleared the mode.
//
// The first learner may read the round's state, so that no way of showing a card can hide an edge
// from it. If it gains too much, a second one learns from what was shown. Only that one can fail
// a game.
type learning struct {
	Current          strategy.Strategy
	Generation       int
	Trainings        uint64
	Rounds           uint64 // of each training
	Restricted, Done bool
	Starved          bool // a decision that matters had too few examples to show an edge
}

// learns reports whether a training remains to be done.
func (j strategyJob) learns() bool {
	x := j.s.Comparison
	if x.Bound.Verdict == Pass || x.Learning.Done || x.TooMany {
		return false
	}
	informed := x.informed()
	return informed == nil || informed.Verdict != Pass || j.c.measuring
}

// informed returns the strategy that reads the state, or nil.
func (x *comparison) informed() *candidate {
	for _, k := range x.Candidates {
		if !k.Strategy.Playable() {
			return k
		}
	}
	return nil
}

// coverage reports whether a longer training would help, and whether this one is too short to pass.
func (j strategyJob) coverage(parts []*strategy.Examples) (grow, starved bool) {
	for _, k := range strategy.Covered(parts) {
		rtp := 100 * k.Stakes / float64(j.s.mode.CostX100)
		grow = grow || !k.Full && rtp > j.c.margin && min(k.Examples, 2*k.Effective) < wantedExamples
		starved = starved || rtp > j.tolerance() && k.Examples < leastExamples
	}
	return grow, starved
}

func (j strategyJob) advanceLearning(ctx context.Context) error {
	c, x, l := j.c, j.s.Comparison, &j.s.Comparison.Learning
	// The rounds that the fixed strategies needed show how noisy a gain is.
	l.Rounds = cmp.Or(l.Rounds, min(c.cfg.MaxRounds, max(minTrainingRounds, x.Rounds/2, rounds(2/(c.margin*c.margin)))))
	informed := !l.Restricted && j.exceeded() == 0
	var parts [turnBatches]*strategy.Examples
	var faults [turnBatches]error
	_, err := c.parallel(ctx, turnBatches, func(ctx context.Context, i int) {
		number := l.Trainings*turnBatches + uint64(i)
		batch := strategy.Batch{
			Mode: j.s.mode.Name, StakeMinor: j.stake(l.Trainings), Rounds: l.Rounds/turnBatches + 1,
			Draws: gamelogic.NewStream(streamSeed(c.cfg.Seed, domainTraining), c.digest, number),
		}
		parts[i], faults[i] = strategy.Training{Batch: batch, Current: l.Current, Informed: informed, MaxSteps: c.withinFuel(maxTrainingSteps) / turnBatches}.Play(ctx, c.m)
	})
	if err != nil {
		return err
	}
	if fault := cmp.Or(faults[:]...); fault != nil {
		x.fail(fault)
		return nil
	}
	var steps uint64
	for _, part := range parts {
		steps += part.Steps
	}
	grow, starved := j.coverage(parts[:])
	if grow && l.Rounds < c.cfg.MaxRounds {
		x.Steps, l.Trainings, l.Rounds = x.Steps+steps, l.Trainings+1, min(4*l.Rounds, c.cfg.MaxRounds)
		return nil
	}
	var learned strategy.Strategy
	var improved bool
	if _, err := c.parallel(ctx, 1, func(ctx context.Context, _ int) { learned, improved = strategy.Learn(ctx, parts[:]) }); err != nil {
		return err
	}
	x.Steps, l.Trainings, l.Generation = x.Steps+steps, l.Trainings+1, l.Generation+1
	l.Starved = l.Starved || starved
	if improved {
		if l.Current = learned; l.Generation < maxGenerations {
			return nil
		}
	}
	if len(l.Current) > 0 {
		x.Candidates = append(x.Candidates, &candidate{Strategy: l.Current})
	}
	l.Done, l.Restricted, l.Current, l.Generation = l.Current.Playable(), true, nil, 0
	return nil
}
