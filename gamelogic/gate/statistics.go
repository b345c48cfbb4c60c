package gate

import (
	"context"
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
}

// againstSimulated compares the simulated statistics with their expected values. If
// any is an outlier, it doubles the number of rounds and tests again. The check then
// fails only if the difference is too large to be chance.
func (c *checker) againstSimulated(ctx context.Context, s *modeState, r *Mode) error {
	if s.tally == nil {
		return nil
	}
	flags, passed := c.flags(s, r, s.tally)
	if len(flags) > 0 {
		first, reported := flags, s.tally.hidden != nil
		if err := c.more(ctx, s, r, s.tally, s.tally.res.Rounds, func(done uint64) { c.progress(StageSimulate, done, c.cfg.Rounds) }); err != nil {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			c.add(StageFigures, "rounds", s.mode.Name, Fail, nil, "additional rounds of mode %q cannot be played: %v", s.mode.Name, err)
			return nil
		}
		if s.tally.hidden != nil && !reported {
			c.reportReplayMismatch(StageFigures, s)
		}
		r.Simulated = measured(s.tally, r.CostMinor, r.StakeMinor)
		flags, passed = c.flags(s, r, s.tally)
		for i := range passed {
			if slices.ContainsFunc(first, func(x flag) bool { return x.name == passed[i].name }) {
				passed[i].detail += "; the first half of these rounds was outside the interval by chance"
			}
		}
	}
	for _, f := range flags {
		switch {
		case f.name == "simulated-rtp" && f.verdict == Warn && !c.rulesOutMargin(s):
			f.verdict = Unproved
			f.detail += "; there are too few rounds to distinguish chance from an RTP that is off by the margin: allow more rounds"
		case f.verdict == Warn:
			f.detail += "; chance can explain this"
		case f.name == "simulated-rtp" && c.couldBeUnseen(s, s.tally):
			f.verdict = Unproved
			f.detail += "; a prize up to max_win_x that is too rare to be observed could explain the difference: add a win distribution to the PAR sheet, or use fewer draws so that the game can be enumerated"
		}
		c.add(StageFigures, f.name, s.mode.Name, f.verdict, f.figures, "%s", f.detail)
	}
	for _, f := range passed {
		s.agrees = s.agrees || f.name == "prizes"
		c.add(StageFigures, f.name, s.mode.Name, Pass, f.figures, "%s", f.detail)
	}
	if s.cells == nil {
		c.add(StageFigures, "prizes", s.mode.Name, Skip, nil, "not asked: mode %q is too large to enumerate, and the PAR sheet has no win distribution to compare with", s.mode.Name)
	}
	return nil
}

// flags tests the statistics of a simulation, and returns those that were flagged and
// those that passed.
func (c *checker) flags(s *modeState, r *Mode, t *tally) (flags, passed []flag) {
	put := func(f flag) {
		if f.verdict != Pass {
			flags = append(flags, f)
		} else {
			passed = append(passed, f)
		}
	}
	n, name := float64(t.res.Rounds), s.mode.Name
	rtp, hit, sd, from := c.expected(s, t)
	g := gap{distance: math.Abs(t.res.RTP - rtp), se: sd / math.Sqrt(n), slack: 1e-12}
	if s.exact != nil { // a measured standard deviation already includes the jackpots that occurred
		g.jump = jump(t.res.RTP, rtp, t.res.MaxWinX, n)
	}
	half := g.half()
	put(flag{
		g.verdict(), "simulated-rtp", fmt.Sprintf("mode %q returned %.6f in %d rounds of %s, %s is %.6f and 99.9 %% of such runs are within %.6f", name, t.res.RTP, t.res.Rounds, t.seeds(), from, rtp, half),
		[]Figure{{"simulated", fmt.Sprintf("%.9f", t.res.RTP)}, {"expected", fmt.Sprintf("%.9f", rtp)}, {"half_width_999", fmt.Sprintf("%.9f", half)}},
	})
	off := 0.0 // rounding error of the declared value; it also adds to the variance
	if s.exact == nil {
		off = float(tolerance(s.mode.HitFrequency))
	}
	g = gap{distance: math.Abs(t.res.HitFrequency - hit), se: math.Sqrt((hit*(1-hit) + off) / n), slack: off + 1e-9, jump: jump(t.res.HitFrequency, hit, 1, n)}
	half = g.half()
	put(flag{
		g.verdict(), "simulated-hit-frequency", fmt.Sprintf("%.6f of the rounds of mode %q pay with %s, %s is %.6f and 99.9 %% of such runs are within %.6f", t.res.HitFrequency, name, t.seeds(), from, hit, half),
		[]Figure{{"simulated", fmt.Sprintf("%.9f", t.res.HitFrequency)}, {"expected", fmt.Sprintf("%.9f", hit)}, {"half_width_999", fmt.Sprintf("%.9f", half)}},
	})
	if s.cells != nil {
		put(c.chiSquare(s, r, t))
	}
	c.features(s, r, t, put)
	c.sharesClaimed(s, r, t, put)
	return flags, passed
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
func (c *checker) chiSquare(s *modeState, r *Mode, t *tally) flag {
	seen := make([]float64, len(s.cells))
	for _, win := range sortedWins(t.wins) {
		i := find(s.cells, win, r.StakeMinor)
		if i < 0 || s.cells[i].probability.Sign() == 0 {
			return flag{
				Fail, "prizes", fmt.Sprintf("mode %q paid %d minor units at a stake of %d with %s, but that win is not in the distribution", s.mode.Name, win, r.StakeMinor, t.seeds()),
				[]Figure{{"win_minor", fmt.Sprint(win)}, {"rounds", fmt.Sprint(t.wins[win])}},
			}
		}
		seen[i] += float64(t.wins[win])
	}
	statistic, groups := pooled(s.cells, seen, float64(t.res.Rounds))
	p := chiTail(statistic, groups-1)
	limit := alpha / float64(len(c.modes))
	f := flag{
		Pass, "prizes", fmt.Sprintf("the wins of mode %q with %s against the %s distribution: chi-square %.2f over %d cells, p = %.3g", s.mode.Name, t.seeds(), s.source, statistic, groups, p),
		[]Figure{{"chi_square", fmt.Sprintf("%.4f", statistic)}, {"cells", fmt.Sprint(groups)}, {"p", fmt.Sprintf("%.6g", p)}, {"limit", fmt.Sprintf("%.3g", limit)}},
	}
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
