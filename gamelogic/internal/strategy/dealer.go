package strategy

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

const (
	// maxSequences limits the variations of one opening. Further hidden draws keep their values.
	maxSequences = 4096
	// maxValues limits the values that are tried for one draw, if its bound has such a divisor.
	maxValues = 256
)

// DrawID identifies a draw within a round as the nth one with its bound. Unlike a plain index,
// that stays the same if a cascade has drawn more often before it.
type DrawID struct {
	Bound uint32
	N     int
}

// Union returns the draws of both lists in order.
func Union(a, b []DrawID) []DrawID {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(x, y DrawID) int { return cmp.Or(cmp.Compare(x.Bound, y.Bound), cmp.Compare(x.N, y.N)) })
	return slices.Compact(all)
}

// dealer supplies the draws of an opening, and repeats them with other values for the hidden
// ones. It is not safe for concurrent use.
type dealer struct {
	random *rand.Rand
	piles  map[uint32]*pile // by bound
	used   []*pile          // the piles that have values
	hidden map[DrawID]uint32
	dealt  []DrawID

	// While varies is set, hidden draws count through their values like an odometer.
	varies bool
	digits []digit
	turned int   // digits read in this replay
	oneIn  int64 // the odds of this replay
}

type pile struct {
	values []uint32
	next   int
}

type digit struct{ value, base uint32 }

func newDealer(random *rand.Rand, hidden []DrawID) *dealer {
	d := &dealer{random: random, piles: map[uint32]*pile{}, hidden: map[DrawID]uint32{}}
	for _, id := range hidden {
		d.hidden[id] = variations(id.Bound)
	}
	return d
}

// variations returns how many evenly spaced values of a draw are tried. It divides the bound,
// so that each of these values leads to the same set.
func variations(bound uint32) uint32 {
	for n := min(bound, maxValues); n > 1; n-- {
		if bound%n == 0 {
			return n
		}
	}
	return bound
}

// shuffle starts a new round.
func (d *dealer) shuffle() {
	for _, p := range d.used {
		p.values, p.next = p.values[:0], 0
	}
	if len(d.piles) > maxSequences { // the bounds depend on earlier draws
		clear(d.piles)
	}
	d.used, d.digits, d.varies = d.used[:0], d.digits[:0], false
}

// rewind starts the round again.
func (d *dealer) rewind() {
	for _, p := range d.used {
		p.next = 0
	}
	d.dealt, d.turned, d.oneIn = d.dealt[:0], 0, 1
}

func (d *dealer) draw(bound uint32) uint32 {
	p := d.piles[bound]
	if p == nil {
		p = &pile{}
		d.piles[bound] = p
	}
	if len(p.values) == 0 {
		d.used = append(d.used, p)
	}
	if p.next == len(p.values) {
		p.values = append(p.values, d.random.Uint32N(bound))
	}
	id, value := DrawID{bound, p.next}, p.values[p.next]
	p.next++
	d.dealt = append(d.dealt, id)
	if !d.varies {
		return value
	}
	n := d.hidden[id]
	if n == 0 || d.oneIn*int64(n) > maxSequences {
		return value
	}
	if d.turned == len(d.digits) {
		d.digits = append(d.digits, digit{base: n})
	}
	d.turned, d.oneIn = d.turned+1, d.oneIn*int64(n)
	return value%(bound/n) + d.digits[d.turned-1].value*(bound/n)
}

// advance selects the next combination of hidden draws, or returns false after the last.
func (d *dealer) advance() bool {
	for d.digits = d.digits[:d.turned]; len(d.digits) > 0; d.digits = d.digits[:len(d.digits)-1] {
		if last := &d.digits[len(d.digits)-1]; last.value+1 < last.base {
			last.value++
			return true
		}
	}
	return false
}

// redraw gives a draw a new random value until undo is called.
func (d *dealer) redraw(id DrawID) (undo func()) {
	p := d.piles[id.Bound]
	old := p.values[id.N]
	p.values[id.N] = d.random.Uint32N(id.Bound)
	return func() { p.values[id.N] = old }
}
