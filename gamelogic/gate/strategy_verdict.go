package gate

import (
	"fmt"
)

const (
	// strategyMargins is the precision to which fixed strategies are held to the PAR sheet, in
	// RTP margins. It takes a sixteenth of the rounds that one margin would.
	strategyMargins = 4
	// zStrategy is the failure threshold in standard errors. It is above zFail because
	// many strategies are tested, each of them repeatedly.
	zStrategy = 5.5
)

func (j strategyJob) tolerance() float64 { return strategyMargins * j.c.margin }

// claims returns the declared RTP and the range in which the sheet puts every strategy.
// A figure that the sheet omits is the declared RTP. A measurement allows any RTP up to 1.
func (j strategyJob) claims() (declared, worst, optimal float64) {
	rtp, _ := decimal(j.s.mode.RTP)
	declared, worst, optimal = float(rtp), float(rtp), float(rtp)
	if j.c.measuring {
		optimal = 1
	}
	if t := j.s.Simulation.Tally; j.c.measuring && t != nil && t.Total.Rounds > 0 {
		if low, high := j.c.interval(j.s, t); declared > high { // the manifest still has a placeholder
			declared = low
		}
	}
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
	declared, worst, _ := j.claims()
	gain, se := k.gain()
	doubt := zStrategy*se + unseenRounds*mostPerCost(j.s)/float64(k.Rounds)
	if declared+gain+doubt < worst-j.slack() {
		return "par-rtp-worst", fmt.Sprintf("which is below %g: state the lower value in the PAR sheet (rtp_worst)", worst)
	}
	return j.excess(declared + gain - doubt)
}

// slack is how far a strategy must be beyond the sheet to fail, because the declared RTP is itself
// only known to the margin.
func (j strategyJob) slack() float64 {
	if p := j.c.sheetMode(j.s); p != nil && p.SampledRounds > 0 {
		return j.tolerance()
	}
	return j.c.margin
}

// excess returns the check that fails if a player reaches the RTP and the reason, or "".
func (j strategyJob) excess(rtp float64) (name, reason string) {
	switch _, _, optimal := j.claims(); {
	case rtp > 1+finest:
		return "player-edge", "which is more than the player stakes"
	case rtp > optimal+j.slack():
		return "par-rtp-optimal", "but " + j.optimalClaim()
	}
	return "", ""
}

func (j strategyJob) optimalClaim() string {
	if p := j.c.sheetMode(j.s); p != nil && p.RTPOptimal != "" {
		return fmt.Sprintf("the PAR sheet says %s for rtp_optimal", p.RTPOptimal)
	}
	return fmt.Sprintf("the PAR sheet declares an RTP of %s and no rtp_optimal", j.s.mode.RTP)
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
	low, high := declared+gain-z999*se, declared+gain+z999*se
	if k.SecondLook {
		low, high = declared+gain-zStrategy*se, declared+gain+zStrategy*se
	}
	return j.agrees(k) && low >= worst-j.tolerance() && high <= min(optimal+j.tolerance(), j.houseLimit())
}

func (j strategyJob) agrees(k *candidate) bool {
	declared, worst, optimal := j.claims()
	gain, se := k.gain()
	return declared+gain-z999*se <= min(1+finest, optimal+j.c.margin) && declared+gain+z999*se >= worst-j.c.margin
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
