package proof

import (
	"cmp"
	"maps"
	"math/big"
	"slices"
)

// Departure is a move of the best play that wins more than the declared move would.
type Departure struct {
	Move  string
	Shown string // an Excerpt of a presentation that comes before the move
	// GainMinor is that difference, multiplied by how often the move is made.
	GainMinor float64
}

const (
	// maxFollowed limits the transitions that are followed to weigh the departures.
	maxFollowed = 2_000_000
	// departuresPerStart limits the memory for starts that share many departures.
	departuresPerStart = 16
)

// departuresByStart returns the departures that gain most from each start. The starts share maxFollowed, so
// the lists can lack late moves.
func (s solution) departuresByStart(starts []Start) [][]Departure {
	lists := make([][]Departure, len(starts))
	rounds := 0.0
	for _, start := range starts {
		rounds += float64(start.Rounds)
	}
	for i, start := range starts {
		list := s.departures(starts[i:i+1], s.roots[i:i+1], int(maxFollowed*float64(start.Rounds)/max(1, rounds)))
		slices.SortStableFunc(list, func(a, b Departure) int { return cmp.Compare(b.GainMinor, a.GainMinor) })
		lists[i] = slices.Clone(list[:min(len(list), departuresPerStart)])
	}
	return lists
}

// departures follows the best play from the starts, and credits each move with its own gain. A
// fair gamble that only leads to an unfair one therefore gets none. roots is parallel to starts.
func (s solution) departures(starts []Start, roots []int, limit int) []Departure {
	float := func(r *big.Rat) float64 {
		v, _ := r.Float64()
		return v
	}
	moveAt := func(at int) *action { return s.positions[at].actions[s.best.policy[at]] }
	gains, arrivals := map[Departure]float64{}, map[int]float64{}
	arrive := func(at int, shown string, times float64) {
		if s.best.policy[at] == 0 || times < 1e-6 {
			return
		}
		arrivals[at] += times
		if move := moveAt(at); move.reward.Sign() > 0 {
			gains[Departure{Move: move.String(), Shown: shown}] += times * float(move.reward)
		}
	}
	for i, at := range roots {
		arrive(at, starts[i].Shown, float64(starts[i].Rounds))
	}
	for followed := 0; len(arrivals) > 0; {
		for at := range arrivals {
			followed += len(moveAt(at).seen)
		}
		if followed > limit {
			break
		}
		current := arrivals
		arrivals = map[int]float64{}
		for at, times := range current {
			for _, e := range moveAt(at).seen {
				arrive(e.to, e.excerpt, times*float(e.weight))
			}
		}
	}
	list := slices.SortedFunc(maps.Keys(gains), func(a, b Departure) int {
		return cmp.Or(cmp.Compare(a.Move, b.Move), cmp.Compare(a.Shown, b.Shown))
	})
	for i, d := range list {
		list[i].GainMinor = float64(float32(gains[d])) // the last digits depend on the order of the sum
	}
	return list
}
