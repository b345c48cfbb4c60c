package gate

import (
	"fmt"
	"math"
	"math/big"
	"strconv"
)

// This file checks top_win_one_in, the odds that a PAR sheet gives for its top prize.

const checkTopOdds = "par-top-win-one-in"

// topClaim is a PAR sheet's top prize with its odds.
type topClaim struct {
	prize, oneIn string // as written
	chance       float64
	// listed is the entry of the exact or the sheet's distribution that holds the prize, or nil.
	listed *cell
	// known is set if there is such a distribution.
	known bool
}

// topClaim returns false if the sheet gives no odds.
func (c *checker) topClaim(s *modeState) (topClaim, bool) {
	p := c.sheetMode(s)
	if p == nil || p.TopWinOneIn == "" {
		return topClaim{}, false
	}
	oneIn, _ := decimal(p.TopWinOneIn)
	x := topClaim{prize: p.TopWinX, oneIn: p.TopWinOneIn, chance: 1 / min(max(float(oneIn), 1), 1e100)}
	if x.prize == "" {
		x.prize = strconv.FormatInt(s.mode.MaxWinX, 10)
		list := c.known(s, s.report.StakeMinor)
		if last := len(list) - 1; last >= 0 && list[last].single && (s.source == "exact" || p.sampleSize() == 0) {
			x.prize = show(list[last].win)
		}
	}
	if x.known = s.source == "exact" || len(p.Distribution) > 0; x.known {
		prize, _ := decimal(x.prize)
		for i := range s.cells {
			if one := &s.cells[i]; one.holds(prize) || x.pays(one.to) {
				x.listed = one
			}
		}
	}
	return x, true
}

// pays reports whether a win, in stakes, is the prize up to rounding.
func (x *topClaim) pays(stakes *big.Rat) bool { return rounded(x.prize, float(stakes)) }

// topOddsListed compares the odds with the probability that the distribution gives to the same prize.
func (c *checker) topOddsListed(s *modeState) {
	x, ok := c.topClaim(s)
	if !ok || !x.known {
		return
	}
	var listed, allowed float64
	if x.listed != nil {
		listed = float(x.listed.probability)
	}
	if s.source != "exact" {
		allowed = samplingError(listed, 1, c.sheetMode(s).sampleSize())
		if x.listed != nil && listed == 0 { // its probability may have been rounded to zero
			allowed += float(x.listed.tolerance())
		}
	}
	inRange := x.listed != nil && !x.listed.single
	switch {
	case math.Abs(x.chance-listed) <= allowed, inRange && x.chance < listed:
	case listed == 0:
		c.add(StageFigures, checkTopOdds, s.mode.Name, Fail, []Figure{{"written", x.oneIn}},
			"the PAR sheet says that mode %q pays %s stakes once in %s rounds, but the %s distribution has no such win: correct top_win_x and top_win_one_in", s.mode.Name, x.prize, x.oneIn, s.source)
	default:
		c.claimed(s, checkTopOdds, x.oneIn, 1/listed)
	}
}

// topOddsSimulated tests the odds against the number of simulated rounds that paid the prize, unless
// the exact odds are known. If none did and that is no outlier, maxWin reports the odds as unconfirmed.
func (c *checker) topOddsSimulated(s *modeState, t *tally) []flag {
	x, ok := c.topClaim(s)
	if !ok || s.source == "exact" {
		return nil
	}
	var count uint64
	for _, win := range sortedWins(t.Wins) {
		if x.pays(big.NewRat(win, s.report.StakeMinor)) {
			count = t.Wins[win]
		}
	}
	sample := c.sheetMode(s).sampleSize()
	if x.known && (x.listed == nil || math.Abs(float(x.listed.probability)-x.chance) > x.chance/20) { // the odds are not from the sheet's sample
		sample = 0
	}
	k, n := float64(count), float64(t.Total.Rounds)
	off := rounding(x.oneIn, 1/x.chance)
	nearest := min(max(k/n, 1/(1/x.chance+off)), 1/max(1, 1/x.chance-off))
	rare := func(chance, sample, z float64) bool {
		return countTail(k, n, chance, sample) < math.Erfc(z/math.Sqrt2)/2
	}
	// A small sample is no excuse for odds that players could see to be wrong.
	const mostOverstated, remeasure = 4, "; the sheet's odds rest on too few wins, so measure them with more rounds"
	verdict, advice := Pass, ""
	switch {
	case rare(nearest, sample, zFail):
		verdict = Fail
	case k < n*nearest/mostOverstated && rare(nearest/mostOverstated, 0, zFail):
		verdict, advice = Unproved, remeasure
	case rare(nearest, sample, z999):
		verdict = Warn
	case rare(nearest, 0, zFail):
		verdict, advice = Warn, remeasure
	case count == 0:
		return nil
	}
	f := newFlag(
		verdict, checkTopOdds,
		fmt.Sprintf("the PAR sheet says that mode %q pays %s stakes once in %s rounds, which predicts %s such wins in %d rounds, %s there were %d%s",
			s.mode.Name, x.prize, x.oneIn, predicted(n*x.chance), t.Total.Rounds, conjunction(verdict), count, advice),
		[]Figure{{"written", x.oneIn}, {"predicted", predicted(n * x.chance)}, {"rounds_with_top_win", fmt.Sprint(count)}},
	)
	f.settled = advice != ""
	return []flag{f}
}

// predicted formats an expected number of events, which may be far below 1.
func predicted(count float64) string {
	if count < 1 {
		return fmt.Sprintf("%.2g", count)
	}
	return fmt.Sprintf("%.1f", count)
}
