package gate

import (
	"context"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/paytable"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

const (
	domainPays = "edgereel/gate-pays/1"
	// paysPerSample is the number of random steps for each step of the corpus, and also that of varied
	// steps. The modes share them, but none gets more than if there were paysModes.
	paysPerSample = 10
	paysModes     = 4
	// paysFuel ends each of the two parts early if steps are expensive.
	paysFuel = 2_000_000_000
	// maxClimbedSymbols is more than a pay table may have.
	maxClimbedSymbols = 128
)

// winSampler plays steps for their lists of wins. They depend only on the module and not on the check's
// seed, so that a local check, a push and a revision find the same.
type winSampler struct {
	c          *checker
	random     *rand.Rand
	wins       *paytable.Sample
	steps      int
	isVersion1 bool

	best []*bestWin // of the current mode, in the order in which the symbols first won
}

// bestWin is the latest step that showed a symbol's highest count.
type bestWin struct {
	paytable.Combination
	input gamelogic.Step
	step  paytable.Step
}

// allowance is what is left for one part of a mode's sample.
type allowance struct {
	steps int
	fuel  int64
}

func (a *allowance) left() bool { return a.steps > 0 && a.fuel > 0 }

func (a *allowance) spend(fuel int64) {
	a.steps--
	a.fuel -= fuel
}

// sampleWins plays each mode at random, and then searches for the rare top prizes.
func (c *checker) sampleWins(ctx context.Context) (*winSampler, error) {
	manifest := c.m.Manifest()
	stake := manifest.UnitStake
	if stake == 0 {
		stake = manifest.WholeStakeMinor()
	}
	seed := streamSeed(0, domainPays)
	s := &winSampler{
		c:      c,
		random: rand.New(rand.NewChaCha8(seed)), //nolint:gosec // it picks test inputs and never affects a payout
		wins:   paytable.NewSample(stake),
	}
	share := allowance{
		steps: paysPerSample * c.effort().corpus / max(paysModes, len(manifest.Modes)),
		fuel:  paysFuel / int64(len(manifest.Modes)),
	}
	for i, mode := range manifest.Modes {
		if c.failedToPlay() {
			break // the same fault would be reported again
		}
		s.best = nil
		if err := s.playRounds(ctx, mode, gamelogic.NewStream(seed, c.digest, uint64(i)), share); err != nil {
			return nil, err
		}
		if err := s.climb(ctx, share); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// playRounds plays rounds with random draws and choices.
func (s *winSampler) playRounds(ctx context.Context, mode gamelogic.Mode, stream *gamelogic.Stream, a allowance) error {
	for a.left() {
		played, err := s.c.oneRound(ctx, stream, mode, s.random, min(a.steps, s.c.effort().corpus))
		if err != nil || len(played) == 0 {
			return err
		}
		round := roundscript.Round{Mode: mode.Name, StakeMinor: played[0].step.StakeMinor}
		for _, one := range played {
			s.read(one, round)
			a.spend(one.out.Fuel)
			round.Steps = append(round.Steps, one.move())
		}
	}
	return nil
}

// climb repeats each symbol's best step with one or two draws changed. From four of a kind, it reaches five
// within a few hundred steps, which random rounds may not do in a million.
func (s *winSampler) climb(ctx context.Context, a allowance) error {
	draws := gamelogic.NewScript()
	for turn := 0; a.left() && len(s.best) > 0; turn++ {
		from := s.best[turn%len(s.best)]
		varied := roundscript.Step{Values: slices.Clone(from.step.Last.Values)}
		for range min(1+s.random.IntN(2), len(varied.Values)) {
			varied.Values[s.random.IntN(len(varied.Values))] = math.MaxUint32 // Source replaces it
		}
		input := from.input
		input.Draws = draws.StepFunc(varied.Source(s.random.Uint32N))
		out, err := s.c.game.Play(ctx, input)
		if err := interrupted(ctx, err); err != nil {
			return err
		}
		if err != nil { // the step may be too unlikely ever to occur, and other stages look for faults
			a.spend(s.c.r.Fuel.PerStep)
			continue
		}
		a.spend(out.Fuel)
		s.read(&sample{step: from.input, values: input.Draws.Values(), out: out}, from.step.Before)
	}
	return nil
}

// read adds the wins of a step that followed the given part of a round.
func (s *winSampler) read(one *sample, before roundscript.Round) {
	s.steps++
	step := paytable.Step{Before: before, Last: one.move()}
	for _, won := range s.wins.Add(one.out.Presentation, step) {
		at := slices.IndexFunc(s.best, func(b *bestWin) bool { return b.Symbol == won.Symbol })
		switch {
		case at < 0 && len(s.best) < maxClimbedSymbols:
			s.best = append(s.best, &bestWin{won, one.step, step})
		case at >= 0 && won.Count >= s.best[at].Count:
			s.best[at] = &bestWin{won, one.step, step}
		}
	}
	s.isVersion1 = s.isVersion1 || isVersion1(one)
}
