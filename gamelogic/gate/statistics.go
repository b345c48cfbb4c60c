package gate

import (
	"fmt"
	"math"
	"math/big"
	"slices"

	"github.com/edgereel/edgereel/gamelogic/proof"
)

// alpha is the false-alarm rate of the chi-square test: the probability that one run
// flags at least one mode of a correct game. A flagged game fails only if a second run
// confirms the result.
const alpha = 1e-6

// leastExpected is the minimum expected number of rounds in a category of the
// chi-square test. Rarer wins are merged with their neighbours.
const leastExpected = 5

// cellsOf returns a PAR sheet's distribution as sorted cells, or its win ranges if it
// has no distribution.
func cellsOf(p *PARMode) []cell {
	var cells []cell
	for _, x := range p.Distribution {
		one, err := x.cell(p.DistributionTotal)
		if err != nil { // unreachable: ParsePAR has validated the entry
			return nil
		}
		cells = append(cells, one)
	}
	if cells == nil {
		for _, x := range p.Wins {
			one := cell{}
			one.from, _ = decimal(x.From)
			one.to, _ = decimal(x.To)
			one.win = one.to
			one.single = one.to.Sign() == 0
			one.probability, _ = decimal(x.Probability)
			cells = append(cells, one)
		}
	}
	slices.SortStableFunc(cells, func(a, b cell) int { return a.to.Cmp(b.to) })
	return cells
}

// holds reports whether x covers a win, which is given as a multiple of the stake.
func (x *cell) holds(stakes *big.Rat) bool {
	if x.single {
		return stakes.Cmp(x.win) == 0
	}
	return (x.from == nil || stakes.Cmp(x.from) > 0) && stakes.Cmp(x.to) <= 0
}

// find returns the index of the cell that contains a win, or -1.
func find(cells []cell, winMinor, stakeMinor int64) int {
	stakes := big.NewRat(winMinor, stakeMinor)
	i, _ := slices.BinarySearchFunc(cells, stakes, func(x cell, v *big.Rat) int { return x.to.Cmp(v) })
	if i < len(cells) && cells[i].holds(stakes) {
		return i
	}
	return -1
}

// weigh returns the exact probability of each cell.
func weigh(cells []cell, x *proof.ExactResult, stakeMinor int64) []*big.Rat {
	shares := make([]*big.Rat, len(cells))
	for i := range shares {
		shares[i] = new(big.Rat)
	}
	for _, w := range x.Wins {
		if i := find(cells, w.WinMinor, stakeMinor); i >= 0 {
			shares[i].Add(shares[i], w.Probability)
		}
	}
	return shares
}

// expectation sets s.cells to the distribution that the simulation is tested against.
func (c *checker) expectation(s *modeState, r *Mode) {
	if s.exact != nil && s.exact.Wins != nil {
		s.source = "exact"
		for _, w := range s.exact.Wins {
			stakes := big.NewRat(w.WinMinor, r.StakeMinor)
			s.cells = append(s.cells, cell{win: stakes, to: stakes, single: true, probability: w.Probability})
		}
		return
	}
	if p := c.sheetMode(s); p != nil {
		s.source, s.cells = "par", cellsOf(p)
	}
}

// flag is the result of comparing one simulated statistic with its expected value.
type flag struct {
	verdict      Verdict
	name, detail string
	figures      []Figure
	settled      bool // more rounds would not change the verdict
}

func newFlag(verdict Verdict, name, detail string, figures []Figure) flag {
	return flag{verdict: verdict, name: name, detail: detail, figures: figures}
}

// conjunction returns the word that joins a declared figure and the simulated one in a sentence.
func conjunction(v Verdict) string {
	if v == Pass {
		return "and"
	}
	return "but"
}

func anyFlag(flags []flag, v Verdict) bool {
	return slices.ContainsFunc(flags, func(f flag) bool { return f.verdict == v })
}

// againstSimulated reports how the simulated statistics compare with their expected
// values. Outliers have already been retested with twice the rounds.
func (c *checker) againstSimulated(s *modeState) {
	if s.tally == nil || s.tally == s.pilot { // a pilot is too short to test
		return
	}
	for _, f := range c.flags(s, s.tally) {
		switch {
		case f.verdict == Warn && !f.settled:
			f.detail += "; chance can explain this"
		case f.verdict == Pass && slices.Contains(s.Simulation.Outliers, f.name):
			f.detail += "; the first part of these rounds was inconclusive or outside the interval by chance"
		}
		s.agrees = s.agrees || f.name == "prizes" && f.verdict == Pass
		c.add(StageFigures, f.name, s.mode.Name, f.verdict, f.figures, "%s", f.detail)
	}
	if s.cells == nil {
		c.add(StageFigures, "prizes", s.mode.Name, Skip, nil, "not asked: mode %q is too large to enumerate, and the PAR sheet has no win distribution to compare with", s.mode.Name)
	}
}

// flags tests all statistics of a simulation. If the sheet seems to be sampled but does
// not say so, an outlier that sampling explains is only a warning.
func (c *checker) flags(s *modeState, t *tally) []flag {
	var stated, likely float64
	if p := c.sheetMode(s); p != nil && s.exact == nil {
		stated, likely = float64(p.SampledRounds), p.likelySampleSize()
	}
	flags := c.otherFlags(s, t, stated)
	if likely != stated && (anyFlag(flags, Warn) || anyFlag(flags, Fail)) {
		lenient := c.otherFlags(s, t, likely)
		for i := range flags {
			f := &flags[i]
			unexplained := slices.ContainsFunc(lenient, func(x flag) bool { return x.name == f.name && x.verdict == Fail })
			// A short simulation has the larger error of the two, and is simply retested.
			if f.verdict != Pass && !unexplained && (f.verdict == Fail || float64(t.Total.Rounds) > likely) {
				f.verdict, f.settled = Warn, float64(t.Total.Rounds) > likely
				f.detail += "; if the PAR sheet comes from a simulation, state its length as sampled_rounds"
			}
		}
	}
	return slices.Concat([]flag{c.rtpFlag(s, t)}, flags, c.topOddsSimulated(s, t))
}

// rtpFlag tests the simulated RTP. Nothing in the sheet can make it pass an RTP that may
// be off by the margin.
func (c *checker) rtpFlag(s *modeState, t *tally) flag {
	n, p := float64(t.Total.Rounds), c.sheetMode(s)
	rtp, _, sd, from := c.expected(s, t)
	g := gap{distance: math.Abs(t.Total.RTP - rtp), se: sd / math.Sqrt(n), slack: 1e-12}
	if s.exact != nil { // a measured standard deviation already includes the jackpots that occurred
		g.jump = jump(t.Total.RTP, rtp, t.Total.MaxWinX, n)
	}
	f := newFlag(
		g.verdict(), "simulated-rtp", fmt.Sprintf("mode %q returned %.6f in %d rounds of %s, %s is %.6f and 99.9 %% of such runs are within %.6f", s.mode.Name, t.Total.RTP, t.Total.Rounds, t.seeds(), from, rtp, g.half()),
		[]Figure{{"simulated", fmt.Sprintf("%.9f", t.Total.RTP)}, {"expected", fmt.Sprintf("%.9f", rtp)}, {"half_width_999", fmt.Sprintf("%.9f", g.half())}},
	)
	// The sheet's sample need not have been stratified.
	plain := gap{distance: g.distance, se: max(sd, t.Total.SD) / math.Sqrt(n)}
	explains := func(sample float64) bool {
		return sample > 0 && plain.sampled(n, sample, mostPerCost(s)).verdict() != Fail
	}
	withinMargin := c.withinMargin(s, t)
	excused := withinMargin && (explains(p.likelySampleSize()) || c.couldBeUnseen(s, t))
	// An RTP that differs from the declared one needs stronger evidence that the error is small.
	switch clearlyWithin := withinMargin && g.distance+zFail*g.se <= c.margin; {
	case s.exact != nil:
	case f.verdict == Pass && (withinMargin || !c.enough(s, t)): // "proof" reports a lack of rounds
	case excused && clearlyWithin:
		f.verdict, f.settled = Warn, true
		f.detail += "; the difference is within the margin, and sampling error can explain it"
	case excused, f.verdict != Fail && !clearlyWithin:
		f.verdict = Unproved
		f.detail += "; there are too few rounds to distinguish chance from an RTP that is off by the margin: " + c.remedy()
	case f.verdict == Warn:
	case c.couldBeUnseen(s, t):
		f.verdict = Unproved
		f.detail += "; a prize up to max_win_x that is too rare to be observed could explain the difference: add a win distribution to the PAR sheet, or use fewer draws so that the game can be enumerated"
	case explains(p.sampleSize()) && g.distance-zFail*g.se <= c.margin:
		f.verdict, f.settled = Unproved, true
		f.detail += "; the PAR sheet comes from too few rounds to give the RTP to within the margin: measure it with more"
	}
	return f
}

// otherFlags tests the statistics other than the RTP. sample is the number of rounds
// behind the expected values, or 0 if they are exact.
func (c *checker) otherFlags(s *modeState, t *tally, sample float64) (flags []flag) {
	put := func(f flag) { flags = append(flags, f) }
	n, name, r := float64(t.Total.Rounds), s.mode.Name, s.report
	_, hit, _, from := c.expected(s, t)
	off := 0.0 // rounding error of the declared value; it also adds to the variance
	if s.exact == nil {
		off = float(tolerance(s.mode.HitFrequency))
	}
	g := gap{distance: math.Abs(t.Total.HitFrequency - hit), se: math.Sqrt((hit*(1-hit) + off) / n), slack: off + 1e-9, jump: jump(t.Total.HitFrequency, hit, 1, n)}.sampled(n, sample, 1)
	half := g.half()
	put(newFlag(
		g.verdict(), "simulated-hit-frequency", fmt.Sprintf("%.6f of the rounds of mode %q pay with %s, %s is %.6f and 99.9 %% of such runs are within %.6f", t.Total.HitFrequency, name, t.seeds(), from, hit, half),
		[]Figure{{"simulated", fmt.Sprintf("%.9f", t.Total.HitFrequency)}, {"expected", fmt.Sprintf("%.9f", hit)}, {"half_width_999", fmt.Sprintf("%.9f", half)}},
	))
	if s.cells != nil {
		put(c.chiSquare(s, r, t, sample))
	}
	c.features(s, r, t, sample, put)
	c.sharesClaimed(s, r, t, sample, put)
	return flags
}

// expected returns the exact figures if they are known, and the declared ones
// otherwise.
func (c *checker) expected(s *modeState, t *tally) (rtp, hit, sd float64, from string) {
	if s.exact != nil {
		return float(s.exact.RTP), float(s.exact.HitFrequency), math.Sqrt(float(s.exact.Variance)), "exact"
	}
	declared, _ := decimal(s.mode.RTP)
	hits, _ := decimal(s.mode.HitFrequency)
	return float(declared), float(hits), c.deviation(s, t), "declared"
}

// chiSquare tests the observed frequency of each prize against the expected one.
func (c *checker) chiSquare(s *modeState, r *Mode, t *tally, sample float64) flag {
	cells, seen := slices.Clip(s.cells), make([]float64, len(s.cells))
	for _, win := range sortedWins(t.Wins) {
		i := find(s.cells, win, r.StakeMinor)
		if i < 0 && sample > 0 { // a sample misses rare wins
			i, cells, seen = len(cells), append(cells, cell{to: big.NewRat(win, r.StakeMinor), probability: new(big.Rat)}), append(seen, 0)
		}
		if i < 0 || sample == 0 && s.cells[i].probability.Sign() == 0 {
			return newFlag(
				Fail, "prizes", fmt.Sprintf("mode %q paid %d minor units at a stake of %d with %s, but that win is not in the distribution", s.mode.Name, win, r.StakeMinor, t.seeds()),
				[]Figure{{"win_minor", fmt.Sprint(win)}, {"rounds", fmt.Sprint(t.Wins[win])}},
			)
		}
		seen[i] += float64(t.Wins[win])
	}
	statistic, groups := pooled(s.cells, seen, float64(t.Total.Rounds))
	if sample > 0 {
		statistic, groups = twoSamples(cells, seen, float64(t.Total.Rounds), sample)
	}
	p := chiTail(statistic, groups-1)
	limit := alpha / float64(len(c.modes))
	f := newFlag(
		Pass, "prizes", fmt.Sprintf("the wins of mode %q with %s against the %s distribution: chi-square %.2f over %d cells, p = %.3g", s.mode.Name, t.seeds(), s.source, statistic, groups, p),
		[]Figure{{"chi_square", fmt.Sprintf("%.4f", statistic)}, {"cells", fmt.Sprint(groups)}, {"p", fmt.Sprintf("%.6g", p)}, {"limit", fmt.Sprintf("%.3g", limit)}},
	)
	if p < limit {
		f.verdict = Fail
	}
	return f
}

// pooled computes the chi-square statistic. It first merges neighbouring cells until
// each has an expected count of at least leastExpected.
func pooled(cells []cell, seen []float64, n float64) (statistic float64, groups int) {
	var expect, count []float64
	var e, k float64
	for i := range cells {
		e += n * float(cells[i].probability)
		k += seen[i]
		if e >= leastExpected {
			expect, count = append(expect, e), append(count, k)
			e, k = 0, 0
		}
	}
	if last := len(expect) - 1; last >= 0 {
		expect[last] += e
		count[last] += k
	}
	for i := range expect {
		statistic += (count[i] - expect[i]) * (count[i] - expect[i]) / expect[i]
	}
	return statistic, len(expect)
}

func sortedWins(wins map[int64]uint64) []int64 {
	list := make([]int64, 0, len(wins))
	for win := range wins {
		list = append(list, win)
	}
	slices.Sort(list)
	return list
}
