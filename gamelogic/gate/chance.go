package gate

import "math"

// zFail is how many standard errors a statistic may be off after two runs before it
// fails. Doubling the rounds shrinks the standard error by √2, so this is the same
// distance as the 99.9% limit of one run. A normally distributed statistic is that far
// off 3 times in a million.
const zFail = z999 * math.Sqrt2

// gap is the distance between a simulated mean and its expected value, together with
// the sources of error that may explain it.
type gap struct {
	distance float64
	se       float64 // the mean's standard error
	slack    float64 // extra tolerance, for example because the expected value is rounded
	// jump is how far a single round can move the mean in the observed direction. If
	// it is 0, the mean is assumed to be normally distributed.
	jump float64
	// unseen is how much the mean could be raised by prizes too rare to have occurred
	// in the simulation. It is needed if se was estimated from the simulation, because
	// se then does not reflect those prizes.
	unseen float64
}

// half returns the half-width of the 99.9% confidence interval, using the normal
// approximation.
func (g gap) half() float64 { return z999*g.se + g.slack }

// verdict returns Pass if the gap is within the confidence interval, Fail if chance
// cannot explain it, and Warn otherwise.
func (g gap) verdict() Verdict {
	switch {
	case g.distance <= g.half():
		return Pass
	case g.distance > zFail*g.se+g.slack+g.unseen && !g.fewRoundsExplain():
		return Fail
	}
	return Warn
}

// fewRoundsExplain reports whether a few rare rounds could have caused the gap. One
// jackpot moves a mean by many standard errors, far more often than the normal
// distribution predicts. Bennett's inequality bounds that probability, and approaches
// the normal bound for small jumps.
func (g gap) fewRoundsExplain() bool {
	if g.jump <= 0 || g.se == 0 {
		return false
	}
	variance := g.se * g.se
	u := g.jump * (g.distance - g.slack) / variance
	return variance/(g.jump*g.jump)*((1+u)*math.Log1p(u)-u) <= zFail*zFail/2
}

// jump returns the most that a single round can shift the mean of n rounds, in the
// direction from expected to seen. Each round has a value between 0 and most.
func jump(seen, expected, most, n float64) float64 {
	if seen > expected {
		return (most - expected) / n
	}
	return expected / n
}
