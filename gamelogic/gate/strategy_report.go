package gate

import (
	"cmp"
	"fmt"
	"math/big"
	"slices"
)

// ProvedRange says what enumeration showed about the player's strategies. It returns "" if the
// mode has no choices or was not enumerated.
func (m Mode) ProvedRange() string {
	if m.Exact == nil {
		return ""
	}
	best, hasBest := new(big.Rat).SetString(m.Exact.RTPOptimal)
	worst, hasWorst := new(big.Rat).SetString(m.Exact.RTPWorst)
	if !hasBest || !hasWorst {
		return ""
	}
	text := fmt.Sprintf("mode %q returns %.4f to %.4f with any strategy; this is proved by enumeration", m.Mode, float(worst), float(best))
	if m.Exact.OnlyBounds {
		text += ", but the ends of the range may need knowledge of the hidden state"
	}
	if m.Exact.AtStakes != "" {
		text += otherStakesSampled(m.Exact.AtStakes)
	}
	return text
}

// report adds the results of the comparison. Its check must not be named
// "player-choices", because nodes take a pass of that one to mean that there is no choice.
func (j strategyJob) report() {
	c, x, r := j.c, j.s.Comparison, j.s.report
	if x.Fault != "" {
		c.add(StageFigures, "strategies", r.Mode, Fail, nil, "rounds of mode %q cannot be played with %s", r.Mode, x.Fault)
		return
	}
	b, most := &x.Bound, j.upperBound()
	low := j.reportRows(most.RTP)
	declared, worst, optimal := j.claims()
	playable, moves := b.playable()
	gain, half := playable.mean(b.Rounds)
	reached := fmt.Sprintf("a player can reach an RTP of %.4f ± %.4f in mode %q", declared+gain, half, r.Mode)
	if c.variesStakes() {
		reached += fmt.Sprintf(" at a stake of %d", j.stake())
	}
	if check, reason := j.boundViolation(); b.Verdict == Fail {
		c.add(StageFigures, check, r.Mode, Fail, nil, "%s, %s%s", reached, reason, naming(moves.Describe(b.Rounds)))
	}
	if x.Wrong {
		return
	}
	figures := []Figure{{"rtp_low", fmt.Sprintf("%.6f", low)}, {"rtp_high", fmt.Sprintf("%.6f", most.RTP)}, {"tolerance", fmt.Sprint(boundMargins * c.margin)}}
	if open := j.openPoint(); open != "" {
		c.add(StageFigures, "strategies", r.Mode, Unproved, figures, "the best play in mode %q may return up to %.4f, and %s; %s%s", r.Mode, most.RTP, j.optimalClaim(), open, naming(most.Moves))
		return
	}
	basis := fmt.Sprintf("%d openings were sampled and only what follows them was solved exactly", b.Rounds)
	if b.Verdict != Pass {
		basis = "only the upper end was enumerated, and the lower one is that of the strategies that were simulated"
	} else if b.Sampling != nil {
		basis = fmt.Sprintf("%d openings were sampled and the moves that follow them were compared by simulation", b.Rounds)
	}
	if c.variesStakes() {
		basis += otherStakesSampled(stakeList(c.exactStakes(j.s)[:x.Passed+1]))
	}
	c.add(StageFigures, "strategies", r.Mode, Pass, figures,
		"mode %q returns %.4f to %.4f with any strategy (at 99.9 %% confidence); this is evidence and not proof, because %s", r.Mode, low, most.RTP, basis)
	if p := c.sheetMode(j.s); p != nil && p.RTPOptimal != "" && optimal > most.RTP+c.margin {
		c.add(StageFigures, "par-rtp-optimal", r.Mode, Warn, nil, "the PAR sheet says %s for rtp_optimal of mode %q, but no strategy was found to return more than %.4f", p.RTPOptimal, r.Mode, most.RTP)
	}
	if j.atLeast(playable, zBound) > optimal+coarsest {
		c.add(StageFigures, "par-rtp-optimal", r.Mode, Warn, nil, "%s, but %s%s", reached, j.optimalClaim(), naming(moves.Describe(b.Rounds)))
	}
	if low < worst-j.tolerance() {
		c.add(StageFigures, "par-rtp-worst", r.Mode, Warn, nil, "poor play in mode %q may return as little as %.4f, which is below %g: check rtp_worst in the PAR sheet", r.Mode, low, worst)
	}
}

func naming(moves string) string {
	if moves == "" {
		return ""
	}
	return "; the moves that gain most are " + moves
}

// upperBound returns the lowest RTP that no strategy is known to exceed. Without any evidence, that is
// the maximum win in every round.
func (j strategyJob) upperBound() ceiling {
	most := j.ceiling()
	if j.s.Comparison.Bound.Verdict == Pass {
		_, most.RTP = j.boundRange()
	}
	if most.RTP == 0 || most.RTP > mostPerCost(j.s) {
		most.RTP = mostPerCost(j.s)
	}
	if x := j.s.exact; x != nil {
		most = ceiling{min(most.RTP, float(x.RTPOptimal)), cmp.Or(most.Moves, x.Playable.Strategy)}
	}
	if most.Moves == "" {
		best := coarsest
		for _, k := range j.s.Comparison.Candidates {
			if gain, se := k.gain(); gain > max(best, z99*se) {
				best, most.Moves = gain, fmt.Sprintf("those of %q (%+.4f)", k.Strategy, gain)
			}
		}
	}
	return most
}

// reportRows lists the strategies and bounds, adds a check for each strategy that fails, and returns the
// lower end of the range. A canary takes its limits from these rows.
func (j strategyJob) reportRows(most float64) (low float64) {
	c, x, b, r := j.c, j.s.Comparison, &j.s.Comparison.Bound, j.s.report
	declared, _, optimal := j.claims()
	least, _ := j.boundRange()
	low, high := declared, declared
	add := func(name string, rounds uint64, gain, half float64, v Verdict) {
		row := Strategy{Name: name, Rounds: rounds, RTP: declared + gain, RTPCI999: [2]float64{declared + gain - half, declared + gain + half}, Verdict: v}
		if v == Pass && b.Verdict == Pass {
			row.narrow(least, most)
		}
		row.round()
		r.FixedStrategies, low, high = new(append(r.Strategies(), row)), min(low, row.RTPCI999[0]), max(high, row.RTPCI999[1])
	}
	for _, k := range x.Candidates {
		if !k.Departs && k.Verdict != Fail { // the same as the declared strategy
			continue
		}
		gain, se := k.gain()
		verdict := j.finalVerdict(k)
		if verdict == Pass && !j.capped() && declared+gain+z999*se > optimal+c.margin {
			verdict = Unproved
		}
		add(k.Strategy.String(), k.Rounds, gain, z999*se, verdict)
		if check, reason := j.violation(k); verdict == Fail {
			c.add(StageFigures, check, r.Mode, Fail, nil, "the strategy %q has an RTP of %.4f ± %.4f in %d rounds of mode %q, %s", k.Strategy, declared+gain, z999*se, k.Rounds, r.Mode, reason)
		}
	}
	if b.Verdict != Pass && j.capped() {
		add("the best play (an upper bound)", 0, most-declared, 0, Pass)
	} else if gain, half := b.Best.mean(b.Rounds); b.Rounds > 0 && (b.Verdict != Pass || declared+gain > high+coarsest) {
		add("the best play (an upper bound)", b.Rounds, gain, half, cmp.Or(b.Verdict, Unproved))
	}
	if b.Verdict != Pass {
		return max(0, low)
	}
	if gain, half := b.Worst.mean(b.Rounds); declared+gain < low-coarsest {
		add("the worst play (a lower bound)", b.Rounds, gain, half, Pass)
	}
	return least
}

// narrow cuts a short sample's wide interval to the bounds on all strategies. A sample that
// contradicts the bounds stays as it was measured.
func (s *Strategy) narrow(least, most float64) {
	if low, high := max(s.RTPCI999[0], least), min(s.RTPCI999[1], most); low <= high {
		s.RTP, s.RTPCI999 = min(max(s.RTP, low), high), [2]float64{low, high}
	}
}

// finalVerdict is the verdict of a candidate that gets no more rounds.
func (j strategyJob) finalVerdict(k *candidate) Verdict {
	if j.bounded() && j.agrees(k) {
		return Pass
	}
	return cmp.Or(k.Verdict, Unproved)
}

// capped reports whether an upper bound holds the best play to the sheet. No mode passes otherwise.
func (j strategyJob) capped() bool {
	return j.s.Comparison.Bound.Verdict == Pass || j.s.exact != nil && !j.exactExceeds()
}

// boundDoubt says why more rounds would not bound the best play, or returns "".
func (j strategyJob) boundDoubt() string {
	switch b := &j.s.Comparison.Bound; {
	case j.capped():
	case b.Exceeds && b.Hides:
		return "a player who could infer the round's state would exceed the limit, and the check could not rule that out: " +
			"check the odds of the moves if the state is shown, and otherwise draw hidden prizes when they are picked"
	case b.Exceeds:
		return "the upper bound stays above rtp_optimal or 100 %: check the odds of the moves"
	case b.TooLarge:
		return "there are too many decision states to compare their moves precisely: keep only what affects the rest of the round in the state" + j.boardAdvice()
	}
	return ""
}

// leastPositions is the number of choices from which an action is likely to pick from a board.
const leastPositions = 5

// boardAdvice says how to restate a pick board that was too large to solve, or returns "".
func (j strategyJob) boardAdvice() string {
	x, board, positions := j.s.Comparison, "", uint32(leastPositions-1)
	for _, action := range slices.Concat(x.Decisions...) {
		if n := j.c.choices(action); n > positions {
			board, positions = action, n
		}
	}
	if board == "" || x.Bound.Sampling == nil || j.capped() || j.c.failing() {
		return ""
	}
	return fmt.Sprintf("; if the %d choices of %q are positions with the same odds, declare that action without choices, "+
		"remove the picked positions from the state, and let the front end show each prize where the player picked", positions, board)
}

// openPoint says what keeps the comparison from passing, or returns "".
func (j strategyJob) openPoint() string {
	x := j.s.Comparison
	open := slices.IndexFunc(x.Candidates, func(k *candidate) bool { return k.Verdict == Unproved && j.finalVerdict(k) == Unproved })
	_, least := j.shortSample()
	switch doubt := j.boundDoubt(); {
	case doubt != "":
		return doubt
	case open >= 0 && x.Candidates[open].Rounds < j.c.cfg.MaxRounds:
		return fmt.Sprintf("the strategy %q is at or beyond rtp_worst, rtp_optimal or 100 %%: check those figures", x.Candidates[open].Strategy)
	case open >= 0 || !x.Done || x.Rounds < least || !j.capped():
		return "there is too little evidence to hold all strategies to rtp_worst and rtp_optimal: " + j.c.remedy() + j.boardAdvice()
	}
	return ""
}
