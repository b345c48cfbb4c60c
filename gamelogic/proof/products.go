package proof

import "math/big"

// products is a sum of products of fractions. Unlike big.Rat, it does not reduce after every
// term, which would take most of a solver's time. The zero value is 0.
type products struct {
	above, below           big.Int
	num, den, factor, rest big.Int // scratch space
}

// add adds a × b.
func (s *products) add(a, b *big.Rat) {
	if b.Sign() == 0 {
		return
	}
	s.num.Mul(a.Num(), b.Num())
	s.den.Mul(a.Denom(), b.Denom())
	if s.above.Sign() == 0 {
		s.below.Set(&s.den)
	}
	if s.factor.QuoRem(&s.below, &s.den, &s.rest); s.rest.Sign() != 0 {
		s.factor.Quo(&s.den, s.rest.GCD(nil, nil, &s.den, &s.rest))
		s.above.Mul(&s.above, &s.factor)
		s.factor.Quo(s.below.Mul(&s.below, &s.factor), &s.den)
	}
	s.above.Add(&s.above, s.rest.Mul(&s.num, &s.factor))
}

func (s *products) sum() *big.Rat {
	if s.above.Sign() == 0 {
		return new(big.Rat)
	}
	return new(big.Rat).SetFrac(&s.above, &s.below)
}
