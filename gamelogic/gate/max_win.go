package gate

import (
	"errors"
	"fmt"
	"math/big"

	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

const checkMaxWin = "max-win"

// maxWin checks that the declared maximum win can be reached and cannot be exceeded.
func (c *checker) maxWin(s *modeState, r *Mode) {
	declared := new(big.Rat).SetInt64(s.mode.MaxWinX)
	name := s.mode.Name
	if s.exact != nil && s.exact.MaxWinAnyX != nil {
		most := inStakes(s.exact.MaxWinAnyX, r.CostMinor, r.StakeMinor)
		figures := []Figure{{"declared", fmt.Sprint(s.mode.MaxWinX)}, {"exact", most.FloatString(4)}}
		whole := new(big.Int).Quo(new(big.Int).Add(most.Num(), new(big.Int).Sub(most.Denom(), big.NewInt(1))), most.Denom())
		if whole.Cmp(big.NewInt(s.mode.MaxWinX)) < 0 {
			c.add(StageFigures, checkMaxWin, name, Fail, figures,
				"mode %q declares a maximum of %d stakes that nobody can win: the largest possible win pays %s", name, s.mode.MaxWinX, most.FloatString(4))
			return
		}
		if most.Cmp(declared) > 0 {
			c.add(StageFigures, checkMaxWin, name, Fail, figures,
				"a round of mode %q can pay %s stakes, more than the declared maximum of %d: its last step would be an incident", name, most.FloatString(4), s.mode.MaxWinX)
			return
		}
		c.add(StageFigures, checkMaxWin, name, Pass, figures, "the greatest win of mode %q pays %s stakes, declared %d", name, most.FloatString(4), s.mode.MaxWinX)
		return
	}
	if s.tally == nil {
		return
	}
	figures := []Figure{{"declared", fmt.Sprint(s.mode.MaxWinX)}, {"seen", fmt.Sprintf("%.4f", r.Simulated.MaxWinX)}}
	if p := c.sheetMode(s); p != nil {
		// The PAR sheet's top win assumes the declared strategy. Other choices may win
		// more, and a sample may have missed it.
		below := func(top *big.Rat) bool {
			return new(big.Rat).Add(top, big.NewRat(1, 1)).Cmp(declared) <= 0 && !c.offersChoice() && p.sampleSize() == 0
		}
		if top, ok := decimal(p.TopWinX); ok && (top.Cmp(declared) > 0 || below(top)) {
			c.add(StageFigures, checkMaxWin, name, Fail, figures, "mode %q declares a maximum of %d stakes, but the largest win in the PAR sheet pays %s", name, s.mode.MaxWinX, p.TopWinX)
			return
		}
	}
	if !s.isMaximum(s.tally.largestWin()) {
		c.unseenMaximum(s, figures)
		return
	}
	c.add(StageFigures, checkMaxWin, name, Pass, figures, "the largest observed win of mode %q pays %.4f stakes, within the declared maximum of %d", name, r.Simulated.MaxWinX, s.mode.MaxWinX)
}

// IsMaximumWin reports whether a win is the declared maximum, which is rounded up to whole stakes.
func IsMaximumWin(winMinor, stakeMinor, maxWinX int64) bool {
	return winMinor > 0 && (winMinor-1)/stakeMinor+1 >= maxWinX
}

func (s *modeState) isMaximum(winMinor int64) bool {
	return IsMaximumWin(winMinor, s.report.StakeMinor, s.mode.MaxWinX)
}

// unseenMaximum judges a maximum that no simulated round paid.
func (c *checker) unseenMaximum(s *modeState, figures []Figure) {
	largest, stake := s.tally.largestWin(), float64(s.report.StakeMinor)
	found := float64(s.found.winMinor) / stake
	var sign error
	switch {
	case s.found.Steps == nil || s.isMaximum(s.found.winMinor):
	case s.found.limited:
		sign = errors.New("a round that pays that much shows limit_reached")
	case s.found.winMinor == largest && s.tally.pilesUpAt(largest):
		sign = fmt.Errorf("%d of %d rounds pay exactly that, far more than any of the wins just below it", s.tally.Wins[largest], s.tally.Total.Rounds)
	}
	if sign != nil {
		c.add(StageFigures, checkMaxWin, s.mode.Name, Unproved, append(figures, Figure{"cap", fmt.Sprintf("%.4f", found)}),
			"mode %q declares a maximum of %d stakes, but seems to be capped at %.4f, so make max_win_x and the game's limit the same: no round was found that pays more, and %v",
			s.mode.Name, s.mode.MaxWinX, found, roundscript.Attach(sign, s.found.Round))
		return
	}
	open := "but that maximum and its odds were not confirmed"
	if s.isMaximum(s.found.winMinor) {
		open = "and a search found a round that pays it, but its odds were not confirmed"
	}
	odds := "the PAR sheet gives no odds"
	if x, ok := c.topClaim(s); ok {
		count := predicted(float64(s.tally.Total.Rounds) * x.chance)
		odds, figures = fmt.Sprintf("the PAR sheet's odds predict %s wins of %s stakes in those rounds", count, x.prize), append(figures, Figure{"predicted", count})
	}
	c.add(StageFigures, checkMaxWin, s.mode.Name, Warn, figures, "mode %q declares a maximum of %d stakes, %s: the largest win in %d rounds pays %.4f, and %s",
		s.mode.Name, s.mode.MaxWinX, open, s.tally.Total.Rounds, float64(largest)/stake, odds)
}

// pilesUpAt reports whether the wins look cut off at the largest one: many different wins come within
// a tenth of it, and it is far more common than any of them. A fixed prize that stands apart from the
// other wins does not look like that, however common it is.
func (t *tally) pilesUpAt(largest int64) bool {
	const leastNeighbours, leastRounds, leastExcess = 8, 10, 3
	neighbours, commonest := 0, uint64(0)
	for win, count := range t.Wins {
		if win < largest && win >= largest-largest/10 {
			neighbours, commonest = neighbours+1, max(commonest, count)
		}
	}
	return neighbours >= leastNeighbours && t.Wins[largest] >= max(leastRounds, leastExcess*commonest)
}
