package proof

import (
	"context"
	"maps"
	"math/big"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
)

// Situation is a decision in an open round, as a player knows it.
type Situation struct {
	Offered []string
	// States maps each state that the round may be in to a positive number that is
	// proportional to its probability.
	States map[string]*big.Rat
}

// GainBounds limits how much more than the declared strategy a player can expect to win, in
// minor units. Worst is at most 0.
type GainBounds struct{ Best, Worst float64 }

// Start is a situation with the number of rounds that reached it, and an Excerpt of what one of
// them showed.
type Start struct {
	Situation
	Rounds uint64
	Shown  string
}

// Solution is the result of SolveFrom.
type Solution struct {
	Size
	Bounds []GainBounds // parallel to the starts
	// Reached is the gain of the best strategy that was found from each start. It equals the upper
	// bound unless there are too many visible histories.
	Reached    []float64
	Departures []Departure // of that strategy
	// DeparturesByStart is parallel to the starts, and lists the departures that gain most from each.
	DeparturesByStart [][]Departure
	// Informed is the gain of the best play from each start for a player who could read the state.
	Informed []float64
	FuelGap  FuelGap // the widest one that the solver met
}

// SolveFrom is like Solve, but also describes the best play.
func SolveFrom(ctx context.Context, m *gamelogic.Module, cfg ExactConfig, situations []Start) (Solution, error) {
	w := &walk{m: m, cfg: cfg.withDefaults(), index: map[string]int{}}
	roots := make([]belief, len(situations))
	for i, s := range situations {
		roots[i] = belief{}
		for _, state := range slices.Sorted(maps.Keys(s.States)) {
			roots[i].add(w.positionOf([]byte(state), s.Offered), s.States[state])
			if err := w.tooManyMoves(); err != nil {
				return Solution{}, err
			}
		}
	}
	if err := w.scout(ctx); err != nil {
		return Solution{}, err
	}
	if err := w.all(ctx); err != nil {
		return Solution{}, err
	}
	if err := w.settle(ctx); err != nil {
		return Solution{}, err
	}
	value, err := w.value(ctx, w.declaredPolicy())
	if err != nil {
		return Solution{}, err
	}
	s, err := w.play(ctx, value, roots)
	if err != nil {
		return Solution{}, err
	}
	gains, reached, informed := make([]GainBounds, len(situations)), make([]float64, len(situations)), make([]float64, len(situations))
	for i, at := range s.roots {
		informed[i], _ = new(big.Rat).Sub(s.beliefs[at].mean(s.informedBest), s.beliefs[at].mean(value)).Float64()
		reached[i], _ = s.best.reached[at].Float64()
		gains[i].Best, _ = s.best.bound[at].Float64()
		gains[i].Worst, _ = s.worst.bound[at].Float64()
	}
	return Solution{w.size(), gains, reached, s.departures(situations, s.roots, maxFollowed), s.departuresByStart(situations), informed, s.gap}, nil
}
