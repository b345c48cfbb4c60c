package strategy

import (
	"math"
	"math/bits"

	"github.com/edgereel/edgereel/gamelogic"
)

// tape supplies draws that depend only on its seed and on the number of steps that have drawn.
// Moves that read the same stretch of it play the same spins, however they divide them into
// features, so most of their luck cancels when they are compared. A copy replays the same draws.
type tape struct {
	seed, step uint64
	// While even is set, a step's draws come from a randomly shifted lattice. They are still uniform
	// and independent, but those of successive steps are not, so a rollout may have one such step.
	even    bool
	drawn   uint64 // in this step
	records bool
	log     []gamelogic.Draw
}

// strides generate the lattice. They are the fractional parts of the square roots of primes.
var strides = func() (list []uint64) {
	for _, prime := range []float64{2, 3, 5, 7, 11, 13, 17, 19, 23, 29, 31, 37} {
		_, fraction := math.Modf(math.Sqrt(prime))
		list = append(list, uint64(fraction*(1<<63))<<1)
	}
	return list
}()

// word returns the nth output of the SplitMix64 generator.
func word(seed, n uint64) uint64 {
	x := seed + (n+1)*0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

func (t *tape) draw(bound uint32) uint32 {
	w := word(word(t.seed, t.step), t.drawn)
	if t.even && t.drawn < uint64(len(strides)) {
		w = word(^t.seed, t.drawn) + t.step*strides[t.drawn]
	}
	t.drawn++
	value, _ := bits.Mul64(w, uint64(bound))
	if t.records {
		t.log = append(t.log, gamelogic.Draw{Bound: bound, Value: uint32(value)})
	}
	return uint32(value)
}

func (t *tape) endStep() {
	if t.drawn > 0 {
		t.step, t.drawn, t.even = t.step+1, 0, false
	}
}
