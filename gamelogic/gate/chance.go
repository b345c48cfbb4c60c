package gate

import "math"

// zFail is the failure threshold, in standard errors, for a statistic that was
// retested with twice the rounds. Doubling the rounds divides the standard error by
// √2, so the factor √2 keeps the threshold at the first run's 99.9% limit. A normally
// distributed statistic exceeds it 3 times in a million.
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
	// in the simulation. A standard error that was estimated from the simulation does
	// not account for such prizes.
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

// jump returns how far a single round can shift the mean of n rounds from its expected
// value towards its observed value. Each round's value is in [0, most].
func jump(seen, expected, most, n float64) float64 {
	if seen > expected {
		return (most - expected) / n
	}
	return expected / n
}
