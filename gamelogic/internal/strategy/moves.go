package strategy

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

const (
	keptMoves      = 64
	describedMoves = 4
)

// Credit is a move in one situation, with what it gains over the declared move.
type Credit struct {
	Key  uint64
	Text string
	Gain float64
}

// Moves lists the moves that gain or lose most.
type Moves []Credit

func after(move, shown string) string {
	if shown == "" {
		return move
	}
	// The presentation is the module's text, whose control characters a terminal would obey.
	return fmt.Sprintf("%s after %#q", move, shown)
}

func credit(m *gamelogic.Manifest, move Move, state, shown string, gain float64) Credit {
	name := move.describe(Numbered(m, []string{move.Action}))
	return Credit{fingerprint(name, state), after(name, shown), gain}
}

// Departures converts the moves of an exact solution.
func Departures(list []proof.Departure) (moves Moves) {
	for _, d := range list {
		moves = append(moves, Credit{fingerprint(d.Move, d.Shown), after(d.Move, d.Shown), d.GainMinor})
	}
	return moves
}

// Plus returns the sum of m and a multiple of more.
func (m Moves) Plus(more Moves, factor float64) Moves {
	sum, places := slices.Clone(m), map[uint64]int{}
	for i, c := range m {
		places[c.Key] = i
	}
	for _, c := range more {
		c.Gain *= factor
		if i, ok := places[c.Key]; ok {
			sum[i].Gain += c.Gain
		} else {
			places[c.Key] = len(sum)
			sum = append(sum, c)
		}
	}
	slices.SortStableFunc(sum, func(a, b Credit) int { return cmp.Compare(math.Abs(b.Gain), math.Abs(a.Gain)) })
	return slices.Clone(sum[:min(len(sum), keptMoves)])
}

// Describe names the moves that gain most, each with its gain per round, or returns "".
func (m Moves) Describe(rounds uint64) string {
	var parts []string
	least := negligibleStakes
	for _, c := range m {
		if gain := c.Gain / float64(rounds); gain > least && len(parts) < describedMoves {
			parts, least = append(parts, fmt.Sprintf("%s (%+.4f)", c.Text, gain)), max(least, gain/10)
		}
	}
	return strings.Join(parts, ", ")
}
