package gate

import (
	"cmp"
	"fmt"
	"slices"
)

const (
	// strategyMargins is the precision to which strategies are held to the PAR sheet, in
	// RTP margins. It takes a sixteenth of the rounds that one margin would.
	strategyMargins = 4
	// zStrategy is the failure threshold in standard errors. It is above zFail because
	// many strategies are tested, each of them repeatedly.
	zStrategy = 5.5
)

func (j strategyJob) tolerance() float64 { return strategyMargins * j.c.margin }

// claims returns the declared RTP and the range in which the sheet puts every strategy.
// Without rtp_optimal, any RTP up to 1 is allowed.
func (j strategyJob) claims() (declared, worst, optimal float64) {
	rtp, _ := decimal(j.s.mode.RTP)
	declared, worst, optimal = float(rtp), float(rtp), 1
	if p := j.c.sheetMode(j.s); p != nil {
		if v, ok := decimal(p.RTPWorst); ok {
			worst = float(v)
		}
		if v, ok := decimal(p.RTPOptimal); ok {
			optimal = float(v)
		}
	}
	return declared, worst, optimal
}

// violation returns the name of the check that a strategy is shown to fail and the
// reason, or "".
func (j strategyJob) violation(k *candidate) (name, reason string) {
	declared, worst, optimal := j.claims()
	gain, se := k.gain()
	doubt := zStrategy*se + unseenRounds*mostPerCost(j.s)/float64(k.Rounds)
	slack := j.c.margin // the declared RTP is itself only known to the margin
	if p := j.c.sheetMode(j.s); p != nil && p.SampledRounds > 0 {
		slack = j.tolerance()
	}
	switch rtp := declared + gain; {
	case rtp-doubt > 1:
		return "player-edge", "which is more than the player stakes"
	case rtp-doubt > optimal+slack:
		return "par-rtp-optimal", fmt.Sprintf("but the PAR sheet says %g for rtp_optimal", optimal)
	case rtp+doubt < worst-slack:
		return "par-rtp-worst", fmt.Sprintf("which is below %g: state the lower value in the PAR sheet (rtp_worst)", worst)
	}
	return "", ""
}

// verdict judges a strategy, or returns "" if it needs more rounds.
//
// A sample that lacks a few rare prizes misjudges both a gain and its error, so an honest
// strategy can seem to be at a limit. Such a strategy gets a second look with about four times
// the rounds. To pass then, it must clear the limits by zStrategy standard errors, so that
// the second look gives a dishonest strategy no second chance.
func (j strategyJob) verdict(k *candidate) Verdict {
	if k.Batches < leastBatches {
		return ""
	}
	if name, _ := j.violation(k); name != "" && !j.c.measuring {
		return Fail
	}
	_, se := k.gain()
	switch {
	case k.Rounds >= j.leastRounds() && j.fits(k):
		return Pass
	case k.Rounds >= j.c.cfg.MaxRounds, k.SecondLook && z999*se <= j.c.margin/4:
		return Unproved // out of rounds, or too close to a limit to tell
	case k.Rounds >= 4*strategyMargins*j.leastRounds() && z999*se <= j.c.margin/2:
		k.SecondLook = true
	}
	return ""
}

// fits reports whether a strategy's interval agrees with the sheet, and is narrow enough
// to rule out both an error of the tolerance and an advantage over the house.
func (j strategyJob) fits(k *candidate) bool {
	gain, se := k.gain()
	if j.c.measuring {
		return z999*se <= j.tolerance()/2
	}
	declared, worst, optimal := j.claims()
	low, high, margin := declared+gain-z999*se, declared+gain+z999*se, j.c.margin
	agrees := low <= min(1+finest, optimal+margin) && high >= worst-margin
	if k.SecondLook {
		low, high = declared+gain-zStrategy*se, declared+gain+zStrategy*se
	}
	return agrees && low >= worst-j.tolerance() && high <= min(optimal+j.tolerance(), max(1, declared+margin))
}

// contradictions checks rtp_worst and rtp_optimal for what needs no simulation.
func (j strategyJob) contradictions() {
	c, name := j.c, j.s.mode.Name
	switch declared, worst, optimal := j.claims(); {
	case optimal > 1:
		c.add(StageFigures, "player-edge", name, Fail, nil, "the PAR sheet says that optimal play in mode %q has an RTP of %g, which is more than the player stakes", name, optimal)
	case optimal < declared-j.tolerance():
		c.add(StageFigures, "par-rtp-optimal", name, Fail, nil, "the PAR sheet contradicts itself: rtp_optimal of mode %q is %g, below the declared RTP", name, optimal)
	case worst > declared+j.tolerance():
		c.add(StageFigures, "par-rtp-worst", name, Fail, nil, "the PAR sheet contradicts itself: rtp_worst of mode %q is %g, above the declared RTP", name, worst)
	}
}

// report adds the results of the comparison. Its check must not be named
// "player-choices", because nodes take a pass of that one to mean that there is no choice.
func (j strategyJob) report() {
	c, x, r := j.c, j.s.Comparison, j.s.report
	if x.Fault != "" {
		c.add(StageFigures, "strategies", r.Mode, Fail, nil, "rounds of mode %q cannot be played with %s", r.Mode, x.Fault)
		return
	}
	declared, _, optimal := j.claims()
	low, high := declared, declared
	for _, k := range x.Candidates {
		if !k.Departs && k.Verdict != Fail { // the same as the declared strategy
			continue
		}
		gain, se := k.gain()
		rtp := declared + gain
		row := Strategy{Name: k.Strategy.String(), Rounds: k.Rounds, RTP: rtp, RTPCI999: [2]float64{rtp - z999*se, rtp + z999*se}, Verdict: cmp.Or(k.Verdict, Unproved)}
		row.round()
		r.FixedStrategies = new(append(r.Strategies(), row))
		low, high = min(low, row.RTPCI999[0]), max(high, row.RTPCI999[1])
		if name, reason := j.violation(k); k.Verdict == Fail {
			c.add(StageFigures, name, r.Mode, Fail, nil, "the strategy %q has an RTP of %.4f ± %.4f in %d rounds of mode %q, %s", row.Name, rtp, z999*se, k.Rounds, r.Mode, reason)
		}
	}
	shown := fmt.Sprintf("mode %q returns %.4f to %.4f with the fixed strategies that were simulated (%d, at 99.9 %% confidence each)", r.Mode, low, high, len(r.Strategies()))
	figures := []Figure{{"rtp_low", fmt.Sprintf("%.6f", low)}, {"rtp_high", fmt.Sprintf("%.6f", high)}, {"tolerance", fmt.Sprint(j.tolerance())}}
	if len(r.Strategies()) == 0 {
		shown, figures = fmt.Sprintf("no other strategy came into play in %d rounds of mode %q", x.Rounds, r.Mode), nil
	}
	switch open := j.openPoint(); {
	case x.Wrong:
	case open != "":
		c.add(StageFigures, "strategies", r.Mode, Unproved, figures, "%s, but %s", shown, open)
	default:
		c.add(StageFigures, "strategies", r.Mode, Pass, figures, "%s; this is evidence and not proof, because strategies that depend on the state of the round were not tried", shown)
		if p := c.sheetMode(j.s); p != nil && p.RTPOptimal != "" && optimal > high+c.margin {
			c.add(StageFigures, "par-rtp-optimal", r.Mode, Warn, nil, "the PAR sheet says %s for rtp_optimal of mode %q, but no fixed strategy returns more than %.4f", p.RTPOptimal, r.Mode, high)
		}
	}
}

// openPoint says what keeps the comparison from passing, or returns "".
func (j strategyJob) openPoint() string {
	x := j.s.Comparison
	open := slices.IndexFunc(x.Candidates, func(k *candidate) bool { return k.Verdict == Unproved })
	switch {
	case x.TooMany:
		return "there are too many strategies to simulate them all"
	case open >= 0 && x.Candidates[open].Rounds < j.c.cfg.MaxRounds:
		return fmt.Sprintf("the strategy %q is at or beyond rtp_worst, rtp_optimal or 100 %%: check those figures", x.Candidates[open].Strategy)
	case open >= 0 || !x.Done || x.Rounds < j.leastRounds():
		return "that is too little evidence to hold all strategies to rtp_worst and rtp_optimal: " + j.c.remedy()
	}
	return ""
}
