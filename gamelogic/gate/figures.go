package gate

import (
	"math"
	"math/big"
	"strings"
)

// decimal reads a non-negative decimal or fraction.
func decimal(s string) (*big.Rat, bool) {
	if len(s) > 2000 || strings.ContainsAny(s, "eExXpP_ ") {
		return nil, false
	}
	r, ok := new(big.Rat).SetString(s)
	if !ok || r.Sign() < 0 {
		return nil, false
	}
	return r, true
}

// Bounds on the tolerance used to compare a declared figure with its exact value.
const (
	finest   = 1e-9 // allows for floating-point error in the studio's own calculation
	coarsest = 5e-5 // half of 0.01%; requires a precision of at least four decimal places
)

// tolerance returns the rounding error to allow for a decimal: half of its last
// decimal place, such as 0.000005 for "0.96012". The result is clamped to [finest,
// coarsest].
func tolerance(written string) *big.Rat {
	_, digits, _ := strings.Cut(written, ".")
	half := math.Pow(10, -float64(len(digits))) / 2
	return new(big.Rat).SetFloat64(min(max(half*1.000001, finest), coarsest))
}

// near reports whether a decimal string equals the exact value, up to rounding.
func near(written string, exact *big.Rat) bool {
	w, ok := decimal(written)
	if !ok {
		return false
	}
	d := w.Sub(w, exact)
	return d.Abs(d).Cmp(tolerance(written)) <= 0
}

// oneFigure reports whether either decimal is a rounded form of the other.
func oneFigure(a, b string) bool {
	x, okX := decimal(a)
	y, okY := decimal(b)
	return okX && okY && (near(a, y) || near(b, x))
}

func float(r *big.Rat) float64 {
	v, _ := r.Float64()
	return v
}

// show formats a number with twelve decimal places, as PAR sheets do.
func show(r *big.Rat) string { return r.FloatString(12) }

// Two-sided quantiles of the normal distribution.
const (
	z99  = 2.5758293035489004
	z999 = 3.2905267314919255
)

// chiTail is the probability that a chi-square variable with k degrees of
// freedom is above x: the regularised upper incomplete gamma Q(k/2, x/2).
func chiTail(x float64, k int) float64 {
	if x <= 0 || k <= 0 {
		return 1
	}
	a, y := float64(k)/2, x/2
	lg, _ := math.Lgamma(a)
	front := math.Exp(-y + a*math.Log(y) - lg)
	if y < a+1 { // series expansion of the lower incomplete gamma function
		term, sum := 1/a, 1/a
		for n := 1; n < 100_000; n++ {
			term *= y / (a + float64(n))
			sum += term
			if term < sum*1e-16 {
				break
			}
		}
		return max(0, 1-sum*front)
	}
	// Evaluate Q as a continued fraction, using Lentz's method.
	const tiny = 1e-300
	b := y + 1 - a
	c, d := 1/tiny, 1/b
	h := d
	for i := 1; i < 100_000; i++ {
		an := -float64(i) * (float64(i) - a)
		b += 2
		d = an*d + b
		if math.Abs(d) < tiny {
			d = tiny
		}
		c = b + an/c
		if math.Abs(c) < tiny {
			c = tiny
		}
		d = 1 / d
		h *= d * c
		if math.Abs(d*c-1) < 1e-15 {
			break
		}
	}
	return front * h
}
