package gate

import (
	"fmt"
	"math"
	"math/big"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
)

// judgeAll compares each mode's declared figures with its exact and simulated results.
func (c *checker) judgeAll() {
	total := uint64(len(c.modes))
	for i, s := range c.modes {
		c.progress(StageFigures, uint64(i), total)
		r := &c.r.Modes[i]
		c.maxWin(s, r)
		c.againstSimulated(s)
		c.proved(s)
		c.deviationClaimed(s)
		c.topOddsListed(s)
		c.claims(s, r)
		c.playerEdge(s)
		r.HiddenDraws = s.hiddenDraws()
		c.budgets(s, r)
		c.topAward(s, r)
		r.Distribution = s.distribution(c.sheetMode(s), r.CostMinor, r.StakeMinor)
	}
	c.progress(StageFigures, total, total)
}

// againstExact compares every declared figure with the exact one.
func (c *checker) againstExact(s *modeState, r *Mode) {
	x, before := s.exact, c.failed()
	c.exactly(s, "rtp", "the manifest", s.mode.RTP, x.RTP)
	c.exactly(s, "hit-frequency", "the manifest", s.mode.HitFrequency, x.HitFrequency)
	if c.floor != nil && x.RTP.Cmp(c.floor) < 0 {
		c.add(StageFigures, "floor", s.mode.Name, Fail, []Figure{{"exact", show(x.RTP)}, {"floor", c.cfg.FloorRTP}},
			"mode %q returns %s, under the floor of %s", s.mode.Name, show(x.RTP), c.cfg.FloorRTP)
	}
	if p := c.sheetMode(s); p != nil {
		c.exactly(s, "par-rtp", "the PAR sheet", p.RTP, x.RTP)
		c.exactly(s, "par-hit-frequency", "the PAR sheet", p.HitFrequency, x.HitFrequency)
		c.sameFraction(s, "par-rtp-fraction", p.RTPFraction, x.RTP)
		c.sameFraction(s, "par-hit-fraction", p.HitFraction, x.HitFrequency)
		c.claimed(s, "par-sd", p.SD, math.Sqrt(float(x.Variance)))
		if x.MaxWinX != nil {
			c.exactly(s, "par-top-win", "the PAR sheet", p.TopWinX, inStakes(x.MaxWinX, r.CostMinor, r.StakeMinor))
		}
		c.sameDistribution(s, p, r)
	}
	if x.RTPOptimal != nil {
		c.exactChoices(s)
	}
	if c.failed() == before {
		c.add(StageFigures, "exact-figures", s.mode.Name, Pass, []Figure{{"rtp", show(x.RTP)}, {"hit_frequency", show(x.HitFrequency)}},
			"every declared figure of mode %q is the exact one, rounded", s.mode.Name)
	}
}

func (c *checker) failed() int { return len(c.r.Failures()) }

func (c *checker) sheetMode(s *modeState) *PARMode {
	if c.par == nil {
		return nil
	}
	return c.par.mode(s.mode.Name)
}

func (c *checker) exactly(s *modeState, name, who, written string, exact *big.Rat) {
	if written != "" && !near(written, exact) {
		c.add(StageFigures, name, s.mode.Name, Fail, []Figure{{"written", written}, {"exact", show(exact)}},
			"mode %q: %s says %s for %s, but the exact value is %s (tolerance %s)", s.mode.Name, who, written, name, show(exact), tolerance(written).FloatString(12))
	}
}

func (c *checker) sameFraction(s *modeState, name, written string, exact *big.Rat) {
	if w, ok := decimal(written); ok && w.Cmp(exact) != 0 {
		c.add(StageFigures, name, s.mode.Name, Fail, []Figure{{"written", written}, {"exact", exact.String()}},
			"mode %q: the PAR sheet says %s for %s, but the exact value is %s", s.mode.Name, written, name, exact)
	}
}

// sameDistribution compares each probability in the PAR sheet's distribution with the
// exact one.
func (c *checker) sameDistribution(s *modeState, p *PARMode, r *Mode) {
	if len(p.Distribution) == 0 || s.exact.Wins == nil {
		return
	}
	cells := cellsOf(p)
	for i, share := range weigh(cells, s.exact, r.StakeMinor) {
		d := new(big.Rat).Sub(share, cells[i].probability)
		if d.Abs(d).Cmp(cells[i].tolerance()) > 0 {
			c.add(StageFigures, "par-distribution", s.mode.Name, Fail, []Figure{{"par", show(cells[i].probability)}, {"exact", show(share)}},
				"mode %q: the PAR sheet gives the win of %s stakes the probability %s, but the exact value is %s",
				s.mode.Name, cells[i].win.RatString(), show(cells[i].probability), show(share))
			return
		}
	}
}

// offersChoice reports whether the manifest could ever give the player a decision.
// That requires either an action with several choices, or at least two actions besides
// the one that opens a round.
func (c *checker) offersChoice() bool {
	actions := c.game.Manifest().Actions
	return len(actions) > 2 || slices.ContainsFunc(actions, func(a gamelogic.Action) bool { return a.Choices > 1 })
}

// budgets reports how close a mode comes to its fuel and draw limits.
func (c *checker) budgets(s *modeState, r *Mode) {
	if s.tally == nil {
		return
	}
	figures := []Figure{
		{"fuel_max", fmt.Sprint(r.FuelMax)},
		{"fuel_budget", fmt.Sprint(c.r.Fuel.PerStep)},
		{"draws_max", fmt.Sprint(r.DrawsMax)},
		{"max_draws", fmt.Sprint(c.game.Manifest().MaxDraws)},
	}
	verdict, word := Pass, "within"
	if 2*r.FuelMax > c.r.Fuel.PerStep {
		verdict, word = Warn, "more than half of"
	}
	c.add(StageFigures, "fuel", s.mode.Name, verdict, figures, "the dearest step of mode %q spends %d fuel, %s the budget of %d; the most draws are %d of %d",
		s.mode.Name, r.FuelMax, word, c.r.Fuel.PerStep, r.DrawsMax, c.game.Manifest().MaxDraws)
}

// If the top award is rarer than one in topAwardOneIn rounds, its odds must be shown
// to players.
const topAwardOneIn = 100_000_000

func (c *checker) topAward(s *modeState, _ *Mode) {
	oneIn := new(big.Rat)
	if s.exact != nil && len(s.exact.Wins) > 0 {
		oneIn.Inv(s.exact.Wins[len(s.exact.Wins)-1].Probability)
	} else if p := c.sheetMode(s); p == nil || p.TopWinOneIn == "" {
		return
	} else if v, ok := decimal(p.TopWinOneIn); ok {
		oneIn = v
	}
	if oneIn.Cmp(new(big.Rat).SetInt64(topAwardOneIn)) > 0 {
		c.add(StageFigures, "top-award", s.mode.Name, Warn, []Figure{{"one_in", oneIn.FloatString(1)}},
			"the top award of mode %q comes once in %s rounds, rarer than once in 100000000: its odds have to be shown to players", s.mode.Name, oneIn.FloatString(0))
	}
}

// familyOf checks that the PAR sheet's family and variant match the manifest.
func (c *checker) familyOf(p *PAR, m *gamelogic.Manifest) {
	c.same("", "family", p.Family, m.Family)
	c.same("", "variant", p.Variant, m.Variant)
}
