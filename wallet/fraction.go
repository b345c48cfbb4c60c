package wallet

// FractionsPerMinor is the denominator of every fraction of a minor unit. Every unit stake
// divides it. Changing it requires a new Version.
const FractionsPerMinor = 8_799_558_768_000_000

// exact is an amount of minor + fraction / FractionsPerMinor, with fraction in
// [0, FractionsPerMinor). Its users rule out overflow when a round opens.
type exact struct{ minor, fraction int64 }

func (x exact) plus(y exact) exact {
	sum := exact{x.minor + y.minor, x.fraction + y.fraction}
	if sum.fraction >= FractionsPerMinor {
		return exact{sum.minor + 1, sum.fraction - FractionsPerMinor}
	}
	return sum
}

func (x exact) minus(y exact) exact {
	if x.fraction < y.fraction {
		return exact{x.minor - y.minor - 1, x.fraction - y.fraction + FractionsPerMinor}
	}
	return exact{x.minor - y.minor, x.fraction - y.fraction}
}

func (x exact) less(y exact) bool {
	return x.minor < y.minor || x.minor == y.minor && x.fraction < y.fraction
}

func (x exact) roundedUp() int64 { return x.minor + min(x.fraction, 1) }

func validFraction(fraction int64) bool { return fraction >= 0 && fraction < FractionsPerMinor }

// Most fractions are whole hundredths, which are encoded in one byte. Any other value follows
// the byte longFraction.
const (
	hundredth    = FractionsPerMinor / 100
	longFraction = 100
)

func isHundredths(fraction int64) bool { return validFraction(fraction) && fraction%hundredth == 0 }

func (w *writer) fraction(fraction int64) {
	if isHundredths(fraction) {
		w.byte(byte(fraction / hundredth))
		return
	}
	w.byte(longFraction)
	w.int(fraction)
}

// uncheckedFraction is for operations, which must decode even if Apply will refuse them.
func (r *reader) uncheckedFraction() int64 {
	first := r.byte()
	if first < longFraction {
		return int64(first) * hundredth
	}
	fraction := r.int()
	r.set(first == longFraction && !isHundredths(fraction))
	return fraction
}

func (r *reader) fraction() int64 {
	fraction := r.uncheckedFraction()
	r.set(validFraction(fraction))
	return fraction
}
