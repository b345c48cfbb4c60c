package gate

import "math"

const (
	// boundMargins is how far the best play of a mode that passes may be above rtp_optimal, in margins.
	// It includes the error of the declared RTP.
	boundMargins = 2
	// leastDecisions is the number of first decisions that must be sampled before the best moves can
	// fail a game. A shorter search could miss a hidden draw.
	leastDecisions = 256
)

// houseLimit is 100%, unless the declared RTP is within the margin of that.
func (j strategyJob) houseLimit() float64 {
	declared, _, _ := j.claims()
	return max(1, declared+j.c.margin)
}

// disagrees reports whether an RTP that some play reaches keeps the mode from passing.
func (j strategyJob) disagrees(rtp float64) bool {
	_, _, optimal := j.claims()
	return rtp > min(1+finest, optimal+j.c.margin/2)
}

// boundViolation returns the check that the best playable moves are shown to fail and the reason, or "".
func (j strategyJob) boundViolation() (name, reason string) {
	b := &j.s.Comparison.Bound
	if j.c.measuring || b.Turns < 2 || b.Decisions < leastDecisions {
		return "", ""
	}
	gain, _ := b.playable()
	return j.excess(j.atLeast(gain, zStrategy))
}

// mayFail reports whether more evidence could fail a mode that cannot pass, or improve a measurement.
func (j strategyJob) mayFail() bool {
	b := &j.s.Comparison.Bound
	declared, _, _ := j.claims()
	sums, _ := b.playable()
	gain, half := sums.mean(b.Rounds)
	if b.Sampling != nil {
		if half = j.withUnseen(half); !b.Hides {
			half += b.gap()
		}
	}
	name, _ := j.excess(declared + gain + half)
	return name != "" && (half > j.c.margin/2 || b.Turns < 2 || b.Decisions < leastDecisions)
}

// judgeSolved sets the verdict of a bound whose situations are solved exactly, unless it needs more
// openings. It allows the gain one margin, and leaves the other to the declared RTP.
func (j strategyJob) judgeSolved() {
	b, margin := &j.s.Comparison.Bound, j.c.margin
	// The sheet of a measurement, and the range in a report, should not include the gain from
	// hidden draws, even if the sheet's limit leaves room for it.
	if b.Best.Sum > 0 && len(b.Unshown) > len(b.Hidden) && b.Restarts < maxRestarts {
		j.restartBound()
		b.Hidden, b.Restarts, b.Hides = b.Unshown, b.Restarts+1, false
		return
	}
	_, _, optimal := j.claims()
	_, high := j.boundRange()
	_, half := b.Best.mean(b.Rounds)
	agrees := !j.disagrees(j.atLeast(&b.Best, zBound))
	fits := agrees && high <= min(optimal+margin, j.houseLimit())+finest
	b.Exceeds = !agrees || !fits && j.withUnseen(half) <= margin/8
	precise := b.Rounds >= j.c.unseen(j.s) && half <= j.tolerance()
	if _, worstHalf := b.Worst.mean(b.Rounds); j.c.measuring {
		precise = precise && half <= margin/2 && worstHalf <= margin
	}
	switch name, _ := j.boundViolation(); {
	case name != "":
		b.Verdict = Fail
	case fits && precise:
		b.Verdict = Pass
	case b.Exceeds && (b.Hides || b.gap() > margin/2):
		j.startSampling() // it also finds moves that need no hidden knowledge, or follow countless presentations
	case b.Exceeds && !j.mayFail(), b.Rounds >= j.c.cfg.MaxRounds:
		b.Verdict = Unproved
	}
}

// declaredEstimate returns what is known about the RTP of the declared strategy. Until its simulation has
// confirmed the manifest, it returns the result that is expected.
func (j strategyJob) declaredEstimate() (rtp, half float64) {
	declared, _, _ := j.claims()
	switch t := j.s.Simulation.Tally; {
	case j.s.exact != nil || j.c.measuring:
		return declared, 0
	case j.s.Simulation.Done && j.c.withinMargin(j.s, t):
		_, high := j.c.interval(j.s, t)
		return t.Total.RTP, high - t.Total.RTP
	}
	return declared, j.c.margin / 2
}

// awaitsDeclared reports whether declaredEstimate may still change.
func (j strategyJob) awaitsDeclared() bool {
	return j.s.exact == nil && !j.c.measuring && !j.s.Simulation.Done
}

// sampleFits reports whether an estimated gain holds the best play to 100% and to the sheet.
func (j strategyJob) sampleFits(gain, half float64, openings uint64) bool {
	declared, _, optimal := j.claims()
	base, baseHalf := j.declaredEstimate()
	half = j.withUnseenAfter(half, openings)
	return declared+gain+half <= j.houseLimit()+finest && base+gain+math.Hypot(baseHalf, half) <= optimal+boundMargins*j.c.margin
}

// judgeSampling sets the verdict of a bound whose situations are estimated, or prepares another turn.
func (j strategyJob) judgeSampling() {
	b, margin := &j.s.Comparison.Bound, j.c.margin
	declared, _, _ := j.claims()
	gain, half := b.Best.mean(b.Rounds)
	found, foundHalf := b.Found.mean(b.Rounds)
	fits, precise := j.sampleFits(gain, half, b.Rounds), b.gap()+half <= j.tolerance()
	if j.c.measuring {
		precise = b.gap()+half <= margin
	}
	// If hidden states never recur, more openings yield neither a tighter bound nor common moves.
	hopeless := b.Hides && b.Sampling.Scattered && (b.Exceeds || j.disagrees(declared+found-foundHalf))
	b.Exceeds = b.Exceeds || hopeless || j.disagrees(j.atLeast(&b.Found, zBound)) || !fits && b.gap()+j.withUnseen(half) <= margin/8
	enough := b.Rounds >= j.c.unseen(j.s)
	switch name, _ := j.boundViolation(); {
	case name != "":
		b.Verdict = Fail
	case j.awaitsDeclared() && !b.Exceeds && (fits && precise && enough || j.lastTurnIsNext()):
		b.Sampling.Waits = true
	case fits && precise && enough && !b.Exceeds:
		b.Verdict = Pass
	case hopeless, b.Exceeds && enough && !j.mayFail(), !j.nextTurn():
		b.Verdict = Unproved
	}
}

// bounded reports whether the bound holds every strategy to both rtp_optimal and rtp_worst.
func (j strategyJob) bounded() bool {
	b := &j.s.Comparison.Bound
	_, worst, _ := j.claims()
	low, _ := j.boundRange()
	return b.Verdict == Pass && low >= worst-j.tolerance()
}

// boundsAgree reports whether, in addition, neither bound suggests a strategy that would fail the mode.
func (j strategyJob) boundsAgree() bool {
	b := &j.s.Comparison.Bound
	declared, worst, optimal := j.claims()
	loss, lossHalf := b.Worst.mean(b.Rounds)
	gain, half := b.Best.mean(b.Rounds)
	return j.bounded() && declared+loss+lossHalf >= worst-j.c.margin && declared+gain-half <= min(1+finest, optimal+j.c.margin)
}
