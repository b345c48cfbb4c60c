package par

import (
	"maps"
	"slices"
)

// featureWins is the distribution, in double precision, of the total win of the free
// spins. Index i represents i * Multiplier units, and the last index collects all wins
// beyond the round's cap.
type featureWins struct {
	probability []float64
	spins       float64 // expected number of spins, ignoring the win cap
}

// kernel is the distribution of one free spin, as parallel slices.
type kernel struct {
	units []int64 // before the multiplier
	p     []float64
}

func newKernel(wins map[int64]uint64, combinations uint64) kernel {
	k := kernel{units: slices.Sorted(maps.Keys(wins))}
	for _, u := range k.units {
		k.p = append(k.p, float64(wins[u])/float64(combinations))
	}
	return k
}

// featureWins computes the distribution of the free spins' total win, one spin at a
// time. It tracks the joint distribution of the number of spins awarded and the win so
// far. The two are not independent, because one screen determines both a spin's win
// and whether it awards more spins.
func (d *Design) featureWins(free Cycle) featureWins {
	f := d.Feature
	size := int(d.capUnits()/f.Multiplier) + 2
	plain, more := newKernel(free.Plain, free.Combinations), newKernel(free.Triggered, free.Combinations)
	out := featureWins{probability: make([]float64, size)}
	open := map[int][]float64{f.Spins: make([]float64, size)}
	open[f.Spins][0] = 1
	for played := 0; len(open) > 0; played++ {
		next := map[int][]float64{}
		for _, awarded := range slices.Sorted(maps.Keys(open)) {
			wins := open[awarded]
			mass := sum(wins)
			if awarded == played {
				for i, p := range wins {
					out.probability[i] += p
				}
				out.spins += float64(played) * mass
				continue
			}
			into := func(n int) []float64 {
				if next[n] == nil {
					next[n] = make([]float64, size)
				}
				return next[n]
			}
			convolve(into(awarded), wins, plain)
			convolve(into(min(awarded+f.Retrigger, f.MaxSpins)), wins, more)
		}
		open = next
	}
	return out
}

// convolve extends a win distribution by one more spin, whose distribution is k. It
// adds the resulting probabilities to the first slice, whose last element collects all
// wins that are too large to index.
func convolve(into, wins []float64, k kernel) {
	last := len(into) - 1
	for i, p := range wins {
		if p == 0 {
			continue
		}
		for j, u := range k.units {
			into[min(i+int(u), last)] += p * k.p[j]
		}
	}
}

func sum(v []float64) (s float64) {
	for _, p := range v {
		s += p
	}
	return s
}
