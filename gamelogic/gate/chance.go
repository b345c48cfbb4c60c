package gate

import "math"

// zFail is the number of standard errors at which two runs together fail a figure. It is
// the width of the first run's interval. A normally distributed figure is that far off
// 3 times in a million.
const zFail = z999 * math.Sqrt2

// gap is the distance of a simulated mean from the expected one, with what may explain it.
type gap struct {
	distance float64
	se       float64 // the mean's standard error
	slack    float64 // widens the interval, as for an expected figure that is rounded
	// jump is how far one round can move the mean towards the simulated side. 0 trusts
	// the normal distribution.
	jump float64
	// unseen is what rounds too rare to be seen can add to the mean, where se is a
	// measured one and so does not know them.
	unseen float64
}

// half is half of the interval of 99.9 %, by the normal distribution.
func (g gap) half() float64 { return z999*g.se + g.slack }

// verdict is Pass within the interval, Fail where chance cannot explain the gap, and
// Warn between the two.
func (g gap) verdict() Verdict {
	switch {
	case g.distance <= g.half():
		return Pass
	case g.distance > zFail*g.se+g.slack+g.unseen && !g.fewRoundsExplain():
		return Fail
	}
	return Warn
}

// fewRoundsExplain tells whether a few rare rounds can have made the gap. One jackpot moves
// a mean by many standard errors, far more often than the normal distribution says.
// Bennett's inequality bounds that probability, and equals the normal bound for small jumps.
func (g gap) fewRoundsExplain() bool {
	if g.jump <= 0 || g.se == 0 {
		return false
	}
	variance := g.se * g.se
	u := g.jump * (g.distance - g.slack) / variance
	return variance/(g.jump*g.jump)*((1+u)*math.Log1p(u)-u) <= zFail*zFail/2
}

// jump is how far one of n values between 0 and most can move their mean from expected
// towards seen.
func jump(seen, expected, most, n float64) float64 {
	if seen > expected {
		return (most - expected) / n
	}
	return expected / n
}
