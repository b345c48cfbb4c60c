package gate

import "math"

// Odds gives the frequency of an event in a simulation, as one in so many rounds.
type Odds struct {
	Count     uint64  `json:"count"`                // rounds with the event
	OneIn     float64 `json:"one_in,omitzero"`      // omitted if the count is 0
	OneInLow  float64 `json:"one_in_low"`           // lower end of the 99% confidence interval
	OneInHigh float64 `json:"one_in_high,omitzero"` // upper end; omitted if the count is 0
}

// OddsOf returns the odds of an event that occurred in count of the rounds, with the Clopper-Pearson
// interval, which also holds for very few events.
func OddsOf(count, rounds uint64) Odds {
	const tail = 0.005
	k, n := float64(count), float64(rounds)
	o := Odds{Count: count, OneInLow: 1 / betaQuantile(1-tail, k+1, n-k)}
	if count > 0 {
		o.OneIn, o.OneInHigh = n/k, 1/betaQuantile(tail, k, n-k+1)
	}
	twelve(&o.OneIn, &o.OneInLow, &o.OneInHigh)
	return o
}

// countTail returns the probability that n rounds have k events or a count further out on the same side,
// if a round has one with probability p. If sample is not 0, p was measured in that many rounds, and the
// result is the probability that the events divide so unevenly between the two simulations.
func countTail(k, n, p, sample float64) float64 {
	others, share := n-k, p
	if sample > 0 {
		// A sample has seen the event at least once, and a larger one than the limit has no error that matters.
		sample = max(min(sample, 1e12), 1/p)
		others, share = p*sample, n/(n+sample)
	}
	if k > n*p {
		return betaBelow(share, k, others+1)
	}
	return 1 - betaBelow(share, k+1, others)
}

// betaQuantile inverts betaBelow by bisection.
func betaQuantile(probability, a, b float64) float64 {
	low, high := 0.0, 1.0
	for range 100 {
		if middle := (low + high) / 2; betaBelow(middle, a, b) < probability {
			low = middle
		} else {
			high = middle
		}
	}
	return high
}

// betaBelow is the regularised incomplete beta function. For whole a and b, it is the probability of at
// least a successes in a+b-1 trials that each succeed with probability x.
func betaBelow(x, a, b float64) float64 {
	if x <= 0 || b <= 0 {
		return 0
	}
	logGamma := func(v float64) float64 { g, _ := math.Lgamma(v); return g }
	front := math.Exp(logGamma(a+b) - logGamma(a) - logGamma(b) + a*math.Log(x) + b*math.Log1p(-x))
	if x > (a+1)/(a+b+2) { // the fraction converges quickly only below the mean
		return 1 - front*betaFraction(1-x, b, a)
	}
	return front * betaFraction(x, a, b)
}

// betaFraction evaluates the continued fraction of betaBelow, using Lentz's method.
func betaFraction(x, a, b float64) float64 {
	c, d := 1.0, 1/(1-(a+b)*x/(a+1))
	h := d
	for m := 1.0; m < 100_000; m++ {
		for _, term := range [2]float64{m * (b - m) * x / ((a + 2*m - 1) * (a + 2*m)), -(a + m) * (a + b + m) * x / ((a + 2*m) * (a + 2*m + 1))} {
			c, d = 1+term/c, 1/(1+term*d)
			h *= c * d
		}
		if math.Abs(c*d-1) < 1e-14 {
			break
		}
	}
	return h / a
}
