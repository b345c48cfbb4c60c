// Package timing looks for moves whose running time tells a player what a round hides.
//
// Two states look alike if the same moves have led to them, and have shown the same. If a move then
// shows the same in both but takes longer in one, a player with a stopwatch can tell them apart.
package timing

import "cmp"

const (
	// MeasurableRefusal and MeasurableMove are the gaps that a player could notice.
	// A refusal is free and can be repeated, so a player can average the noise away. An accepted
	// move is stored by several nodes before the player hears of it.
	MeasurableRefusal = 5_000
	MeasurableMove    = 20_000
	// drawFuel is the host's work for one draw, which the module is not charged for.
	drawFuel = 30
)

// Work returns the running time of a step, as an amount of fuel.
func Work(fuel int64, draws int) int64 { return fuel + drawFuel*int64(draws) }

// Gap is a difference in the Work of one move, between rounds that look alike after it.
type Gap struct {
	Fuel    int64
	Refused bool
	Move    string
	// Slow and Fast are the states after the move, in hexadecimal.
	Slow, Fast string
}

func (g Gap) limit() int64 {
	if g.Refused {
		return MeasurableRefusal
	}
	return MeasurableMove
}

// Measurable reports whether a player could notice the gap.
func (g Gap) Measurable() bool { return g.Fuel >= g.limit() }

// Exceeds reports whether g is easier to measure than h. Ties are broken in a fixed way.
func (g Gap) Exceeds(h Gap) bool {
	return g.Fuel > 0 && cmp.Or(
		cmp.Compare(g.Fuel*h.limit(), h.Fuel*g.limit()), cmp.Compare(h.Fuel, g.Fuel),
		cmp.Compare(h.Move, g.Move), cmp.Compare(h.Slow, g.Slow), cmp.Compare(h.Fast, g.Fast),
	) > 0
}

// Widen replaces g if h exceeds it.
func (g *Gap) Widen(h Gap) {
	if h.Exceeds(*g) {
		*g = h
	}
}
