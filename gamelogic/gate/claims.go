package gate

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
)

// This file checks the PAR sheet's figures other than RTP and hit frequency. Each
// figure is compared with the exact result or the simulation. A figure that cannot be
// checked in either way is rejected.

// rounded reports whether the decimal string matches the exact value to within half a
// unit of its last digit. The tolerance has an upper limit, so that a figure with few
// digits cannot hide an error. See rounding for the limits.
func rounded(written string, exact float64) bool {
	w, ok := decimal(written)
	if !ok {
		return false
	}
	return math.Abs(float(w)-exact) <= rounding(written, exact)
}

// rounding returns the rounding error allowed for a decimal string, which is half a
// unit of its last digit. The result is clamped to [1e-9 * max(1, size), max(0.001,
// 0.005 * size)], where size is the magnitude of the true value.
func rounding(written string, size float64) float64 {
	_, digits, _ := strings.Cut(written, ".")
	half := math.Pow(10, -float64(len(digits))) / 2
	return max(1e-9*max(1, size), min(half*1.000001, max(1e-3, 5e-3*size)))
}

func (c *checker) claimed(s *modeState, name, written string, exact float64) {
	if written != "" && !rounded(written, exact) {
		c.add(StageFigures, name, s.mode.Name, Fail, []Figure{{"written", written}, {"exact", fmt.Sprintf("%.9f", exact)}},
			"mode %q: the PAR sheet says %s for %s, but the computed value is %.9f", s.mode.Name, written, name, exact)
	}
}

// known returns a mode's wins, as multiples of the stake, with their probabilities. It
// uses the exact result if there is one, and otherwise the PAR sheet's distribution,
// which may group rare wins into ranges.
func (c *checker) known(s *modeState, stakeMinor int64) []cell {
	var list []cell
	switch p := c.sheetMode(s); {
	case s.exact != nil:
		for _, w := range s.exact.Wins {
			win := big.NewRat(w.WinMinor, stakeMinor)
			list = append(list, cell{win: win, to: win, single: true, probability: w.Probability})
		}
	case len(p.Distribution) > 0:
		list = cellsOf(p)
	}
	return slices.DeleteFunc(list, func(x cell) bool { return x.probability.Sign() == 0 })
}

// claims checks the PAR sheet's win ranges against the known distribution of wins.
func (c *checker) claims(s *modeState, r *Mode) {
	p := c.sheetMode(s)
	if p == nil {
		return
	}
	list := c.known(s, r.StakeMinor)
	if len(list) == 0 {
		return
	}
	sample := 0.0
	if s.exact == nil {
		sample = p.sampleSize()
	}
	cost := big.NewRat(r.CostMinor, r.StakeMinor)
	for i, x := range p.Wins {
		share, returned, whole := x.sum(list)
		returned.Quo(returned, cost)
		most := min(float(x.cell().to)/float(cost), mostPerCost(s))
		if whole && (!nearSample(x.Probability, share, 1, sample) || x.RTPShare != "" && !nearSample(x.RTPShare, returned, most, sample)) {
			c.add(StageFigures, "par-wins", s.mode.Name, Fail, []Figure{{"probability", show(share)}, {"rtp_share", show(returned)}},
				"mode %q: wins[%d] of the PAR sheet, above %s up to %s stakes, has the probability %s and the share %q of the return, but the computed values are %s and %s",
				s.mode.Name, i, x.From, x.To, x.Probability, x.RTPShare, show(share), show(returned))
			return
		}
	}
}

// sharesClaimed checks the RTP share of each win range against the simulation. It
// applies only if the distribution of wins is unknown.
func (c *checker) sharesClaimed(s *modeState, r *Mode, t *tally, sample float64, put func(flag)) {
	if c.sheetMode(s) == nil || len(c.known(s, r.StakeMinor)) > 0 {
		return
	}
	n, cost := float64(t.Total.Rounds), float64(r.CostMinor)
	for i, x := range c.sheetMode(s).Wins {
		said, ok := decimal(x.RTPShare)
		if !ok {
			continue
		}
		in := x.cell()
		var sum, square float64
		for _, win := range sortedWins(t.Wins) {
			if in.holds(big.NewRat(win, r.StakeMinor)) {
				w, k := float64(win)/cost, float64(t.Wins[win])
				sum, square = sum+k*w, square+k*w*w
			}
		}
		// Allow for prizes in the range that are too rare to have been sampled.
		most := min(float(in.to)*float64(r.StakeMinor)/cost, mostPerCost(s))
		unseen := unseenRounds * most / n
		g := gap{distance: math.Abs(sum/n - float(said)), se: math.Sqrt(square) / n, slack: unseen + max(1e-6, float(tolerance(x.RTPShare)))}.sampled(n, sample, most)
		if g.verdict() != Pass {
			put(newFlag(
				g.verdict(), "par-wins",
				fmt.Sprintf("mode %q: wins[%d] of the PAR sheet, above %s up to %s stakes, has the share %q of the return, %d rounds show %.6f and 99.9 %% of such runs are within %.6f",
					s.mode.Name, i, x.From, x.To, x.RTPShare, t.Total.Rounds, sum/n, g.half()),
				[]Figure{{"rtp_share", x.RTPShare}, {"simulated", fmt.Sprintf("%.6f", sum/n)}},
			))
		}
	}
}

// cell converts the range to a cell.
func (x *PARRange) cell() cell {
	in := cell{}
	in.from, _ = decimal(x.From)
	if x.From == "-" {
		in.from = nil
	}
	in.to, _ = decimal(x.To)
	return in
}

// sum adds up the distribution entries that lie in the win range x. It returns their
// total probability and their contribution to the expected win, as a multiple of the
// stake. The last result is false if an entry lies only partly in the range.
func (x *PARRange) sum(list []cell) (share, returned *big.Rat, whole bool) {
	in := x.cell()
	share, returned, whole = new(big.Rat), new(big.Rat), true
	for _, one := range list {
		if !one.single && in.holds(one.to) != (one.from.Cmp(in.to) < 0 && (in.from == nil || one.from.Cmp(in.from) >= 0)) {
			whole = false
		}
		if in.holds(one.to) {
			share.Add(share, one.probability)
			returned.Add(returned, new(big.Rat).Mul(one.probability, one.win))
		}
	}
	return share, returned, whole
}

// playerEdge checks how the player's choices affect the RTP. Optimal play must not
// return more than 100%, and the PAR sheet must disclose it if poor play returns much
// less than declared. exactChoices has already done that for an enumerated mode.
func (c *checker) playerEdge(s *modeState) {
	p, name := c.sheetMode(s), s.mode.Name
	switch {
	case s.Comparison != nil:
		strategyJob{c, s}.contradictions()
		strategyJob{c, s}.report()
	case s.exact == nil && (s.tally == nil || !s.Simulation.Done) && (c.offersChoice() || s.tally != nil && s.tally.Choices):
		c.add(StageFigures, "player-choices", name, Unproved, nil,
			"mode %q may have player choices and was not fully simulated, so the RTP of optimal play is unknown", name)
	case s.exact == nil:
		// No simulated round offered the player a choice. If the simulation is long
		// enough to prove the RTP, any choice that it missed is too rare to affect the
		// RTP.
		if c.offersChoice() {
			c.add(StageFigures, "player-choices", name, Pass, nil, "no player choice occurred in %d rounds of mode %q", s.tally.Total.Rounds, name)
		}
		if p != nil {
			c.declaredReturn(s, "par-rtp-optimal", p.RTPOptimal)
			c.declaredReturn(s, "par-rtp-worst", p.RTPWorst)
		}
	case s.exact.RTPOptimal == nil:
		if p != nil {
			c.onlyReturn(s, p, s.exact.RTP)
		}
	}
}

// onlyReturn checks that rtp_optimal and rtp_worst equal the exact RTP in a mode
// without choices.
func (c *checker) onlyReturn(s *modeState, p *PARMode, rtp *big.Rat) {
	c.exactly(s, "par-rtp-optimal", "the PAR sheet", p.RTPOptimal, rtp)
	c.exactly(s, "par-rtp-worst", "the PAR sheet", p.RTPWorst, rtp)
}

// declaredReturn checks that rtp_optimal or rtp_worst equals the declared RTP, up to
// rounding. It is used for a mode that has no player choices and whose exact RTP is
// unknown.
func (c *checker) declaredReturn(s *modeState, name, written string) {
	if written != "" && !oneFigure(written, s.mode.RTP) {
		c.add(StageFigures, name, s.mode.Name, Fail, []Figure{{"written", written}, {"declared", s.mode.RTP}},
			"mode %q: the PAR sheet says %s for %s, but players have no choices and the declared RTP is %s", s.mode.Name, written, name, s.mode.RTP)
	}
}

// deviationClaimed checks the PAR sheet's standard deviation for a mode that was not
// enumerated. A few jackpots decide a sampled one, so a difference from a sample is only a
// warning. No verdict relies on the figure.
func (c *checker) deviationClaimed(s *modeState) {
	p := c.sheetMode(s)
	if p == nil || p.SD == "" || s.tally == nil || s.exact != nil {
		return
	}
	sd, _ := decimal(p.SD)
	seen, said, most := s.tally.Total.SD, float(sd), mostPerCost(s)
	figures := []Figure{{"written", p.SD}, {"simulated", fmt.Sprintf("%.6f", seen)}}
	switch {
	case said > 1.01*most/2:
		c.add(StageFigures, "par-sd", s.mode.Name, Fail, figures, "mode %q: the PAR sheet says %s for par-sd, but max_win_x allows at most %g", s.mode.Name, p.SD, most/2)
	case len(p.Distribution) > 0 && p.sampleSize() == 0:
		if known := sdOf(p); said < 0.99*known || said > 1.01*math.Sqrt(known*known+varianceInRanges(p)) {
			c.claimed(s, "par-sd", p.SD, known)
		}
	case said < 0.7*seen || said*said > 1.5*seen*seen+most*most*unseenRounds/float64(s.tally.Total.Rounds):
		c.add(StageFigures, "par-sd", s.mode.Name, Warn, figures,
			"mode %q: the PAR sheet says %s for par-sd, but %d rounds show %.6f", s.mode.Name, p.SD, s.tally.Total.Rounds, seen)
	}
}

// varianceInRanges returns the most variance, per unit of cost, that a distribution can
// hide by grouping wins into ranges.
func varianceInRanges(p *PARMode) (variance float64) {
	for _, x := range cellsOf(p) {
		if !x.single {
			variance += float(x.probability) * max(0, (float(x.to)-float(x.win))*(float(x.win)-float(x.from)))
		}
	}
	return variance * math.Pow(100/float64(p.CostX100), 2)
}

// features checks the PAR sheet's statistics for bonus features, such as free spins,
// against the simulation. A module's internals are not visible, so any round with more
// than one step counts as a feature.
func (c *checker) features(s *modeState, r *Mode, t *tally, sample float64, put func(flag)) {
	p := c.sheetMode(s)
	if p == nil || p.FeatureOneIn == "" && p.FeatureX == "" && p.FeatureSpins == "" {
		return
	}
	f, n := t.features(), float64(t.Total.Rounds)
	// compare tests one declared statistic against the simulation. Its last argument
	// is the statistic's maximum for a single bonus feature, and is used to allow for
	// rare outcomes that the simulation missed. Passing 0 disables that allowance.
	compare := func(key, written string, seen, se, most float64) {
		said, ok := decimal(written)
		if written == "" || !ok {
			return
		}
		g := gap{distance: math.Abs(float(said) - seen), se: se, slack: max(1e-3*max(1, seen), rounding(written, seen))}
		if most > 0 {
			g.unseen = unseenRounds * jump(float(said), seen, most, f.Rounds)
		}
		g = g.sampled(f.Rounds, sample*f.Rounds/n, most)
		half := z999 * g.se
		put(newFlag(
			g.verdict(), "par-"+strings.ReplaceAll(key, "_", "-"),
			fmt.Sprintf("the PAR sheet says %s for %s of mode %q, %d rounds show %.6f and 99.9 %% of such runs are within %.6f (all steps after a round's first count as the feature)", written, key, s.mode.Name, t.Total.Rounds, seen, half),
			[]Figure{{"written", written}, {"simulated", fmt.Sprintf("%.6f", seen)}, {"half_width_999", fmt.Sprintf("%.6f", half)}},
		))
	}
	if said, ok := decimal(p.FeatureOneIn); ok && said.Sign() > 0 {
		share := 1 / float(said)
		g := gap{
			distance: math.Abs(f.Rounds/n - share), se: math.Sqrt(max(0, share*(1-share)) / n), jump: jump(f.Rounds/n, share, 1, n),
			slack: 1e-9 + share*max(5e-4, min(1, share)*rounding(p.FeatureOneIn, float(said))),
		}.sampled(n, sample, 1)
		put(newFlag(
			g.verdict(), "par-feature-one-in",
			fmt.Sprintf("the PAR sheet says that the feature of mode %q triggers once in %s rounds, %s %.0f of %.0f rounds took more than one step", s.mode.Name, p.FeatureOneIn, conjunction(g.verdict()), f.Rounds, n),
			[]Figure{{"written", p.FeatureOneIn}, {"rounds_with_more_steps", fmt.Sprintf("%.0f", f.Rounds)}},
		))
	}
	if f.Rounds < 2 {
		if p.FeatureOneIn == "" && t.Runs[0].left() == 0 {
			compare("feature_x", p.FeatureX, 0, 0, 0)
			compare("feature_spins", p.FeatureSpins, 0, 0, 0)
		}
		return
	}
	average := func(sum, square float64) (mean, se float64) {
		mean = sum / f.Rounds
		return mean, math.Sqrt(max(0, square/f.Rounds-mean*mean) / f.Rounds)
	}
	won, se := average(f.Won, f.WonSquare)
	most := float64(s.mode.MaxWinX)
	// The declared average feature win may exceed the simulated one, because a
	// simulation misses rare prizes. Disable that allowance if the declared value is
	// so high that features alone would pay more than the mode's RTP.
	rtp, _, _, _ := c.expected(s, t)
	leastShare := (f.Rounds - z999*math.Sqrt(f.Rounds)) / n
	if said, ok := decimal(p.FeatureX); ok && float(said)*leastShare > rtp*float64(r.CostMinor)/float64(r.StakeMinor) {
		most = 0
	}
	compare("feature_x", p.FeatureX, won/float64(r.StakeMinor), se/float64(r.StakeMinor), most)
	// The comparison needs a maximum feature length, which the manifest does not give.
	// Use twice the longest observed round, to allow for a feature that awards more
	// spins.
	steps, se := average(f.Steps, f.StepsSquare)
	compare("feature_spins", p.FeatureSpins, steps, se, 2*float64(t.StepsMax))
}
