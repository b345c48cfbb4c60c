package wallet

import (
	"errors"
	"math"
	"math/bits"
)

// ErrOverflow is returned if an amount does not fit into an int64.
var ErrOverflow = errors.New("amount overflows 64 bits")

// Add adds two amounts in minor units.
func Add(a, b int64) (int64, error) {
	c := a + b
	if (c > a) != (b > 0) && b != 0 {
		return 0, ErrOverflow
	}
	return c, nil
}

// Mul multiplies a non-negative amount by a non-negative integer.
func Mul(a int64, n uint64) (int64, error) {
	if a < 0 {
		return 0, ErrOverflow
	}
	hi, lo := bits.Mul64(uint64(a), n)
	if hi != 0 || lo > math.MaxInt64 {
		return 0, ErrOverflow
	}
	return int64(lo), nil
}

// Cost returns the cost of a round, stake × costX100 / 100. It never rounds, and
// returns an error if the cost is not a whole number of minor units.
func Cost(stakeMinor int64, costX100 uint32) (int64, error) {
	product, err := Mul(stakeMinor, uint64(costX100))
	if err != nil {
		return 0, err
	}
	if product%100 != 0 && !mutantRounding {
		return 0, errors.New("stake times the mode's cost is not a whole number of minor units")
	}
	return product / 100, nil
}

// wide is a 128-bit total in two's complement.
type wide struct{ hi, lo uint64 }

func (w wide) add(v int64) wide {
	lo, carry := bits.Add64(w.lo, uint64(v), 0)
	hi, _ := bits.Add64(w.hi, uint64(v>>63), carry)
	return wide{hi, lo}
}

func (w wide) plus(v wide) wide {
	lo, carry := bits.Add64(w.lo, v.lo, 0)
	hi, _ := bits.Add64(w.hi, v.hi, carry)
	return wide{hi, lo}
}

// narrow converts the total to an int64, or returns ErrOverflow.
func (w wide) narrow() (int64, error) {
	if w.hi != uint64(int64(w.lo)>>63) {
		return 0, ErrOverflow
	}
	return int64(w.lo), nil
}
