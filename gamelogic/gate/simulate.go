package gate

import (
	"context"
	"encoding/hex"
	"errors"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic/proof"
)

// simulate runs proof.Simulate for every mode. Stakes are random, so that a module
// cannot predict which stakes are tested.
//
// Modes that were too large to enumerate use stratified sampling. The others use plain
// sampling, so `studio simulate` can reproduce their outcome digest from the seed.
func (c *checker) simulate(ctx context.Context) error {
	modes := c.game.Manifest().Modes
	total := c.cfg.Rounds * uint64(len(modes))
	for i, s := range c.modes {
		r := &c.r.Modes[i]
		t, err := c.gather(ctx, s, r, func(done uint64) {
			c.progress(StageSimulate, uint64(i)*c.cfg.Rounds+done, max(total, uint64(i)*c.cfg.Rounds+done))
		})
		if err != nil {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			c.add(StageSimulate, "rounds", s.mode.Name, Fail, nil, "rounds of mode %q cannot be played: %v", s.mode.Name, err)
			continue
		}
		s.tally = t
		r.Simulated = measured(t, r.CostMinor, r.StakeMinor)
		r.FuelMax, r.DrawsMax = max(r.FuelMax, t.res.FuelMax), max(r.DrawsMax, uint64(t.draws))
		c.r.Fuel.Max = max(c.r.Fuel.Max, t.res.FuelMax)
		if t.hidden != nil {
			c.reportReplayMismatch(StageSimulate, s)
			continue
		}
		c.add(StageSimulate, "rounds", s.mode.Name, Pass, nil, "%d rounds of mode %q played on the path of real money", t.res.Rounds, s.mode.Name)
	}
	c.progress(StageSimulate, total, total)
	return nil
}

// reportReplayMismatch reports that simulated rounds had a different outcome when they
// were replayed.
func (c *checker) reportReplayMismatch(stage Stage, s *modeState) {
	what := "hidden state: outcomes in mode %q depend on which rounds ran before: %v"
	if errors.Is(s.tally.hidden, proof.ErrStake) {
		what = "rounds of mode %q have different outcomes at other stakes: %v"
	}
	c.add(stage, "rounds", s.mode.Name, Fail, nil, what, s.mode.Name, s.tally.hidden)
}

// gather simulates a mode until its RTP is proved or MaxRounds is reached.
func (c *checker) gather(ctx context.Context, s *modeState, r *Mode, progress func(uint64)) (*tally, error) {
	rounds := c.cfg.Rounds
	if s.exact == nil {
		rounds = max(rounds, min(c.cfg.MaxRounds, c.unseen(s)))
	}
	t, err := c.play(ctx, s, c.cfg.Seed, rounds, progress)
	for err == nil && s.exact == nil && t.hidden == nil && c.failed() == 0 {
		have := t.res.Rounds
		more := min(c.needed(s, t), c.cfg.MaxRounds)
		if more <= have {
			break
		}
		err = c.more(ctx, s, r, t, more-have, func(done uint64) { progress(have + done) })
	}
	return t, err
}

// more simulates further rounds with the next seed and adds them to t.
func (c *checker) more(ctx context.Context, s *modeState, r *Mode, t *tally, rounds uint64, progress func(uint64)) error {
	seed := c.cfg.Seed ^ 0x9e3779b97f4a7c15*uint64(1+len(t.again)) // distinct, but derived from the first seed
	next, err := c.play(ctx, s, seed, rounds, progress)
	if err == nil {
		t.add(next, r.CostMinor)
	}
	return err
}

// play simulates one mode with a seed.
func (c *checker) play(ctx context.Context, s *modeState, seed, rounds uint64, progress func(uint64)) (*tally, error) {
	t := newTally(seed, rounds)
	var err error
	t.res, err = proof.Simulate(ctx, c.game, proof.SimulateConfig{
		Mode: s.mode.Name, StakeMinor: c.game.Manifest().StakeMultipleMinor, Rounds: rounds, Seed: seed, Workers: c.cfg.Workers,
		Strata:  s.exact == nil,
		Stakes:  func(random *rand.Rand) int64 { return c.likelyStake(random, s.mode) },
		Observe: t.observe, Progress: func(done, _ uint64) { progress(done) },
	})
	if (errors.Is(err, proof.ErrHiddenState) || errors.Is(err, proof.ErrStake)) && t.res.Rounds == rounds {
		t.hidden, err = err, nil // the results are still complete
	}
	return t, err
}

func measured(t *tally, costMinor, stakeMinor int64) *Measured {
	r := t.res
	half := z999 * r.SE
	return &Measured{
		Rounds: r.Rounds, Seed: t.seed, RTP: r.RTP, RTPCI99: r.RTPCI99, RTPCI999: [2]float64{r.RTP - half, r.RTP + half},
		HitFrequency: r.HitFrequency, SD: r.SD, MaxWinX: r.MaxWinX * float64(costMinor) / float64(stakeMinor),
		FeatureFrequency: r.FeatureFrequency, StepsMax: uint64(t.steps), OutcomeDigest: hex.EncodeToString(r.OutcomeDigest[:]),
		Convergence: t.convergence(float64(costMinor)), Again: t.again,
	}
}

// distribution returns the best available distribution of wins. It prefers the exact
// one. Next is the PAR sheet's, which includes very rare prizes, provided that the
// simulation agrees with it. The last resort is the simulated one.
func (s *modeState) distribution(p *PARMode, costMinor, stakeMinor int64) *Distribution {
	d := &Distribution{CostMinor: costMinor}
	switch {
	case s.exact != nil && s.exact.Wins != nil:
		d.Source = "exact"
		for _, w := range s.exact.Wins {
			point := Point{WinMinor: w.WinMinor, Probability: float(w.Probability)}
			if w.Probability.Denom().BitLen() <= maxPointBits {
				point.Num, point.Den = w.Probability.Num().String(), w.Probability.Denom().String()
			}
			d.Points = append(d.Points, point)
		}
	case p != nil && s.agrees && s.fromSheet(d, p, stakeMinor):
		return d
	case s.tally != nil:
		d.Source = "simulated"
		for win, n := range s.tally.wins {
			d.Points = append(d.Points, Point{WinMinor: win, Probability: float64(n) / float64(s.tally.res.Rounds)})
		}
		slices.SortFunc(d.Points, func(a, b Point) int { return compare(a.WinMinor, b.WinMinor) })
	default:
		return nil
	}
	d.merge()
	return d
}

// fromSheet fills d from the PAR sheet's distribution, representing each range by its
// average. It returns false if the sheet has none.
func (s *modeState) fromSheet(d *Distribution, p *PARMode, stakeMinor int64) bool {
	if len(p.Distribution) == 0 {
		return false
	}
	d.Source = "par"
	for _, one := range cellsOf(p) {
		win := float(new(big.Rat).Mul(one.win, new(big.Rat).SetInt64(stakeMinor)))
		point := Point{WinMinor: int64(math.Round(win)), Probability: float(one.probability)}
		d.Merged = d.Merged || !one.single
		if last := len(d.Points) - 1; last >= 0 && d.Points[last].WinMinor == point.WinMinor {
			d.Points[last].Probability += point.Probability
			continue
		}
		d.Points = append(d.Points, point)
	}
	d.merge()
	return true
}

func compare(a, b int64) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// maxPointBits limits the size of a denominator in the report. Longer fractions would
// add megabytes of useless digits.
const maxPointBits = 256

// merge combines neighbouring points until at most MaxPoints remain. It never merges
// the first point (no win) or the last (the largest win).
func (d *Distribution) merge() {
	for len(d.Points) > MaxPoints {
		d.Merged = true
		last := len(d.Points) - 1
		list := []Point{d.Points[0]}
		for i := 1; i < last; i += 2 {
			a := d.Points[i]
			if i+1 < last {
				b := d.Points[i+1]
				p := a.Probability + b.Probability
				a = Point{WinMinor: int64(math.Round((float64(a.WinMinor)*a.Probability + float64(b.WinMinor)*b.Probability) / p)), Probability: p}
			}
			a.Num, a.Den = "", ""
			list = append(list, a)
		}
		d.Points = append(list, d.Points[last])
	}
}
