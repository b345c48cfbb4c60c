package gate

import "math/big"

// This file judges the choices of a mode that was enumerated. Only a strategy that a player can
// follow fails a game.

// exactChoices compares the best and the worst play with 100% and with the sheet.
func (c *checker) exactChoices(s *modeState) {
	x, p, name := s.exact, c.sheetMode(s), s.mode.Name
	how := ""
	if x.Playable.Strategy != "" {
		how = "; the player takes " + x.Playable.Strategy
	}
	if best := x.Playable.Optimal; best.Cmp(big.NewRat(1, 1)) > 0 {
		c.add(StageFigures, "player-edge", name, Fail, []Figure{{"rtp_optimal", best.String()}},
			"optimal play in mode %q has an RTP of %s, which is more than the player stakes%s", name, show(best), how)
		how = ""
	}
	if p == nil {
		return
	}
	c.exactExtreme(s, "par-rtp-optimal", p.RTPOptimal, extreme{1, x.Playable.Optimal, x.RTPOptimal, x.Playable.InformedOptimal}, how)
	if gain := float(x.Playable.Optimal) - float(x.RTP); p.RTPOptimal == "" && gain > finest && float(x.Playable.Optimal) <= 1 {
		verdict := Warn
		if usual, _ := decimal(DefaultMarginRTP); gain > min(c.margin, float(usual)) { // a wide margin excuses no exact figure
			verdict = Fail
		}
		c.add(StageFigures, "par-rtp-optimal", name, verdict, []Figure{{"rtp", show(x.RTP)}, {"rtp_optimal", show(x.Playable.Optimal)}},
			"the best strategy has an RTP of %s in mode %q, but %s: correct the game, or state the higher value%s", show(x.Playable.Optimal), name, strategyJob{c, s}.optimalClaim(), how)
	}
	c.exactExtreme(s, "par-rtp-worst", p.RTPWorst, extreme{-1, x.Playable.Worst, x.RTPWorst, x.Playable.InformedWorst}, "")
	if worst := x.Playable.Worst; p.RTPWorst == "" && float(x.RTP)-float(worst) > c.margin {
		c.add(StageFigures, "par-rtp-worst", name, Fail, []Figure{{"rtp", show(x.RTP)}, {"rtp_worst", show(worst)}},
			"the worst strategy has an RTP of %s in mode %q, but the declared strategy has %s: state the lower value in the PAR sheet (rtp_worst)", show(worst), name, show(x.RTP))
	}
}

// extreme holds three RTPs of the best (sign 1) or the worst (sign -1) play: what a player
// reaches, what none gets beyond, and what one would reach by reading the state.
type extreme struct {
	sign                     int
	reached, bound, informed *big.Rat
}

func (c *checker) exactExtreme(s *modeState, check, written string, x extreme, how string) {
	said, ok := decimal(written)
	beyond := func(v *big.Rat, sign int) bool { return ok && said.Cmp(v) == sign && !near(written, v) }
	report := func(v Verdict, what string, exact *big.Rat, more string) {
		if x.reached.Cmp(x.bound) == 0 {
			what = "the exact value is"
		}
		c.add(StageFigures, check, s.mode.Name, v, []Figure{{"written", written}, {"exact", show(exact)}},
			"mode %q: the PAR sheet says %s for %s, but %s %s%s", s.mode.Name, written, check, what, show(exact), more)
	}
	switch {
	case beyond(x.reached, -x.sign):
		report(Fail, "a player can reach", x.reached, how)
	case beyond(x.informed, x.sign):
		report(Fail, "no player gets beyond", x.bound, "")
	case beyond(x.bound, x.sign):
		report(Warn, "no player gets beyond", x.bound, "; the sheet's figure needs knowledge of the hidden state")
	}
}

// exactLeavesDoubt reports whether an enumeration gave only bounds that extend past the sheet's
// range. The strategies are then sampled like those of a larger mode.
func (j strategyJob) exactLeavesDoubt() bool {
	_, worst, _ := j.claims()
	return j.s.exact != nil && !j.s.exact.Solved() && (j.exactExceeds() || float(j.s.exact.RTPWorst) < worst-j.c.margin)
}

func (j strategyJob) exactExceeds() bool {
	_, _, optimal := j.claims()
	return j.s.exact != nil && float(j.s.exact.RTPOptimal) > min(1, optimal+j.c.margin)
}
