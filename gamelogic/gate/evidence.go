package gate

import (
	"fmt"
	"math"
	"math/big"
)

// How much simulation tells a declared return from one that is lower by the
// margin. Nothing here takes the sheet's word for its deviation: what a sheet
// writes larger than it is would excuse any return.

const (
	// zPower is the one-sided quantile of 99 %: so often a return that is lower by
	// the margin is found.
	zPower = 2.3263478740408408
	// unseenRounds are expected of a prize of which 99.9 % of simulations see one.
	unseenRounds = 6.907755278982137
)

// mostPerCost is what a round may pay of its cost.
func mostPerCost(s *modeState) float64 {
	return 100 * float64(s.mode.MaxWinX) / float64(s.mode.CostX100)
}

// unseen is how many rounds it takes until no prize up to the declared maximum
// can hide a margin of the return by its rarity.
func (c *checker) unseen(s *modeState) uint64 {
	return rounds(unseenRounds * mostPerCost(s) / c.margin)
}

// needed is how many rounds tell the declared return from one that is lower by
// the margin.
func (c *checker) needed(s *modeState, t *tally) uint64 {
	sd := c.deviation(s, t)
	return max(c.unseen(s), rounds(math.Pow((z999+zPower)*sd/c.margin, 2)))
}

func rounds(n float64) uint64 { return uint64(math.Ceil(min(max(n, 1), 1e18))) }

// deviation of a round's win per unit of its cost, as far as it makes the return of such
// rounds inexact: the measured one, and what the sheet's distribution has beyond it, which
// knows of prizes too rare to be seen.
func (c *checker) deviation(s *modeState, t *tally) float64 {
	sd := t.res.SE * math.Sqrt(float64(t.res.Rounds))
	if p := c.sheetMode(s); p != nil && len(p.Distribution) > 0 {
		known := sdOf(p)
		sd = math.Sqrt(sd*sd + max(0, known*known-t.res.SD*t.res.SD))
	}
	return sd
}

// sdOf a sheet's distribution.
func sdOf(p *PARMode) float64 {
	mean, square := new(big.Rat), new(big.Rat)
	for _, x := range cellsOf(p) {
		v := new(big.Rat).Mul(x.probability, x.win)
		mean.Add(mean, v)
		square.Add(square, v.Mul(v, x.win))
	}
	m := float(mean)
	return math.Sqrt(max(0, float(square)-m*m)) * 100 / float64(p.CostX100)
}

// couldBeUnseen tells whether the return that is missing may lie in a prize that
// so many rounds need not have met.
func (c *checker) couldBeUnseen(s *modeState, t *tally) bool {
	if s.exact != nil {
		return false
	}
	rtp, _, sd, _ := c.expected(s, t)
	n := float64(t.res.Rounds)
	missing := rtp - t.res.RTP - z999*sd/math.Sqrt(n)
	return missing > 0 && missing <= unseenRounds*mostPerCost(s)/n
}

// rulesOutMargin tells whether the rounds so far would fail a return that is off by the
// margin. They may not where MaxRounds cut the first run short.
func (c *checker) rulesOutMargin(s *modeState) bool {
	return s.exact != nil || (zFail+zPower)*c.deviation(s, s.tally) <= c.margin*math.Sqrt(float64(s.tally.res.Rounds))
}

// proved says whether a mode that cannot be counted was played often enough.
func (c *checker) proved(s *modeState) {
	if s.exact != nil || s.tally == nil {
		return
	}
	have, need := s.tally.res.Rounds, c.needed(s, s.tally)
	figures := []Figure{{"rounds", fmt.Sprint(have)}, {"needed", fmt.Sprint(need)}, {"margin", fmt.Sprint(c.margin)}}
	if have < need {
		c.add(StageFigures, "proof", s.mode.Name, Unproved, figures,
			"%d rounds do not tell the declared return of mode %q from one that is lower by %g: it takes %d, or a game whose draws can be counted", have, s.mode.Name, c.margin, need)
		return
	}
	c.add(StageFigures, "proof", s.mode.Name, Pass, figures, "%d rounds tell the declared return of mode %q from one that is lower by %g: %d do", have, s.mode.Name, c.margin, need)
}

// seeds names those of a tally.
func (t *tally) seeds() string {
	if len(t.again) == 0 {
		return fmt.Sprintf("seed %d", t.seed)
	}
	return fmt.Sprintf("%d seeds", 1+len(t.again))
}
