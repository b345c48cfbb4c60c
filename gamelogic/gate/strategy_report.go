package gate

import (
	"cmp"
	"fmt"
	"math"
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
	low, high := j.reportRows()
	declared, worst, optimal := j.claims()
	which := "the strategies that were simulated (at 99.9 % confidence each)"
	if b := &x.Bound; b.Verdict == Pass {
		loss, half := b.Worst.mean(b.Rounds)
		_, _, high = j.boundInterval()
		low, which = max(0, declared+loss-half), "any strategy (at 99.9 % confidence)"
	}
	shown := fmt.Sprintf("mode %q returns %.4f to %.4f with %s", r.Mode, low, high, which)
	figures := []Figure{{"rtp_low", fmt.Sprintf("%.6f", low)}, {"rtp_high", fmt.Sprintf("%.6f", high)}, {"tolerance", fmt.Sprint(j.tolerance())}}
	if len(r.Strategies()) == 0 {
		shown, figures = fmt.Sprintf("no other strategy came into play in %d rounds of mode %q", x.Rounds, r.Mode), nil
	}
	switch open := j.openPoint(); {
	case x.Wrong:
		return
	case open != "":
		c.add(StageFigures, "strategies", r.Mode, Unproved, figures, "%s, but %s", shown, open)
		return
	case x.Bound.Verdict == Pass:
		c.add(StageFigures, "strategies", r.Mode, Pass, figures,
			"%s; this is evidence and not proof, because %d openings were sampled and only what follows them was solved exactly", shown, x.Bound.Rounds)
	default:
		c.add(StageFigures, "strategies", r.Mode, Pass, figures,
			"%s; this is evidence and not proof, because its rounds are too large to solve, so moves that depend on what is shown were only learned from a sample", shown)
	}
	if p := c.sheetMode(j.s); p != nil && p.RTPOptimal != "" && optimal > high+c.margin {
		c.add(StageFigures, "par-rtp-optimal", r.Mode, Warn, nil, "the PAR sheet says %s for rtp_optimal of mode %q, but no strategy was found to return more than %.4f", p.RTPOptimal, r.Mode, high)
	}
	if low < worst-j.tolerance() {
		c.add(StageFigures, "par-rtp-worst", r.Mode, Warn, nil, "poor play in mode %q may return as little as %.4f, which is below %g: check rtp_worst in the PAR sheet", r.Mode, low, worst)
	}
}

// reportRows lists the strategies, adds a check for each that fails, and returns their range.
func (j strategyJob) reportRows() (low, high float64) {
	c, x, r := j.c, j.s.Comparison, j.s.report
	declared, _, _ := j.claims()
	low, high = declared, declared
	add := func(name string, rounds uint64, gain, half float64, v Verdict, inRange bool) {
		row := Strategy{Name: name, Rounds: rounds, RTP: declared + gain, RTPCI999: [2]float64{declared + gain - half, declared + gain + half}, Verdict: v}
		row.round()
		if r.FixedStrategies = new(append(r.Strategies(), row)); inRange {
			low, high = min(low, row.RTPCI999[0]), max(high, row.RTPCI999[1])
		}
	}
	for _, k := range x.Candidates {
		if !k.Departs && k.Verdict != Fail { // the same as the declared strategy
			continue
		}
		gain, se := k.gain()
		name, playable := k.Strategy.String(), k.Strategy.Playable()
		if !playable {
			name = "with knowledge of the state: " + name
		}
		add(name, k.Rounds, gain, z999*se, cmp.Or(k.Verdict, Unproved), playable || k.Verdict == Pass)
		if check, reason := j.violation(k); k.Verdict == Fail {
			c.add(StageFigures, check, r.Mode, Fail, nil, "the strategy %q has an RTP of %.4f ± %.4f in %d rounds of mode %q, %s", name, declared+gain, z999*se, k.Rounds, r.Mode, reason)
		}
	}
	if b := &x.Bound; b.Verdict == Pass {
		if gain, half := b.Best.mean(b.Rounds); declared+gain > high+coarsest {
			add("the best play (an upper bound)", b.Rounds, gain, half, Pass, true)
		}
		if gain, half := b.Worst.mean(b.Rounds); declared+gain < low-coarsest {
			add("the worst play (a lower bound)", b.Rounds, gain, half, Pass, true)
		}
	}
	return low, high
}

// exceeded returns the RTP of the tightest upper bound if that is above the sheet's limit, or 0.
func (j strategyJob) exceeded() float64 {
	b := &j.s.Comparison.Bound
	switch {
	case b.Verdict == Pass || j.s.exact == nil:
		return b.Exceeded
	case j.exactExceeds():
		return min(float(j.s.exact.RTPOptimal), cmp.Or(b.Exceeded, math.Inf(1)))
	}
	return 0
}

// openPoint says what keeps the comparison from passing, or returns "".
func (j strategyJob) openPoint() string {
	x := j.s.Comparison
	declared, _, _ := j.claims()
	open, most := slices.IndexFunc(x.Candidates, func(k *candidate) bool { return k.Verdict == Unproved && k.Strategy.Playable() }), j.exceeded()
	informed := x.informed()
	doubted := informed != nil && informed.Verdict == Unproved
	if doubted && informed.Rounds < j.c.cfg.MaxRounds {
		gain, _ := informed.gain()
		most = declared + gain
	}
	switch {
	case x.TooMany && x.Bound.Verdict != Pass:
		return "there are too many strategies to simulate them all"
	case open >= 0 && x.Candidates[open].Rounds < j.c.cfg.MaxRounds:
		return fmt.Sprintf("the strategy %q is at or beyond rtp_worst, rtp_optimal or 100 %%: check those figures", x.Candidates[open].Strategy)
	case most > 0 && x.Done:
		return fmt.Sprintf("a player who could infer the round's state would get about %.4f, and the check could not rule that out: "+
			"correct rtp_optimal if the state is shown, and otherwise draw hidden prizes when they are picked", most)
	case x.Learning.Starved && x.Learning.Rounds < j.c.cfg.MaxRounds:
		return "a decision that matters is too rare or too slow to learn moves for it"
	case open >= 0 || doubted || x.Learning.Starved || !x.Done || x.Rounds < j.leastRounds() || x.Bound.Verdict == Unproved:
		return "that is too little evidence to hold all strategies to rtp_worst and rtp_optimal: " + j.c.remedy()
	}
	return ""
}
