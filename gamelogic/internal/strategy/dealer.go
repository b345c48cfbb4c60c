package strategy

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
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
	odometer
	oneIn   int64 // the odds of this replay
	partial bool  // some values of a hidden draw were left out
}

type pile struct {
	values []uint32
	next   int
}

// odometer counts through the combinations of some draws, one in each replay.
type odometer struct {
	digits []digit
	turned int // digits read in this replay
}

type digit struct{ value, base uint32 }

func (d *odometer) read(base uint32) uint32 {
	if d.turned == len(d.digits) {
		d.digits = append(d.digits, digit{base: base})
	}
	d.turned++
	return d.digits[d.turned-1].value
}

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

// stack starts a new round that has the given draws.
func (d *dealer) stack(draws []gamelogic.Draw) {
	d.shuffle()
	for _, x := range draws {
		d.draw(x.Bound)
		p := d.piles[x.Bound]
		p.values[p.next-1] = x.Value
	}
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
	d.partial = d.partial || n > 0 && (n < bound || d.oneIn*int64(n) > maxSequences)
	if n == 0 || d.oneIn*int64(n) > maxSequences {
		return value
	}
	d.oneIn *= int64(n)
	return value%(bound/n) + d.read(n)*(bound/n)
}

// advance selects the next combination, or returns false after the last.
func (d *odometer) advance() bool {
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
	change := d.random.Uint32N(id.Bound)
	// A large draw may hold a shown and a hidden part, and a random value would change both.
	if id.Bound > maxValues {
		parts := variations(id.Bound)
		change = []uint32{change, change, 1, id.Bound / parts * d.random.Uint32N(parts)}[d.random.IntN(4)]
	}
	p.values[id.N] = uint32((uint64(old) + uint64(change)) % uint64(id.Bound))
	return func() { p.values[id.N] = old }
}
