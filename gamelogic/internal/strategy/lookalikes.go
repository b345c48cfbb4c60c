package strategy

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
)

// leastProbed is the number of probed rounds after which a group's lookalikes count as known.
const leastProbed = 16

// CommonMoves returns a first move for each situation that needs no hidden knowledge, because all
// states that can look the same get the same move. The zero Move stands for the declared one.
// pilots is parallel to situations.
func (s *Sample) CommonMoves(situations []*Situation, pilots []*Estimated) []Move {
	index, neighbours := map[uint64]int{}, map[uint64][]uint64{}
	for i, x := range situations {
		index[x.fingerprint()] = i
	}
	for pair := range s.alike {
		neighbours[pair[0]] = append(neighbours[pair[0]], pair[1])
		neighbours[pair[1]] = append(neighbours[pair[1]], pair[0])
	}
	moves, seen := make([]Move, len(situations)), map[uint64]bool{}
	for _, x := range situations {
		var group []int
		complete, probed := true, 0
		for queue := []uint64{x.fingerprint()}; len(queue) > 0; queue = queue[1:] {
			if at := queue[0]; !seen[at] {
				i, sampled := index[at]
				seen[at], queue = true, append(queue, neighbours[at]...)
				group, complete, probed = append(group, i), complete && sampled, probed+s.probed[at]
			}
		}
		if !complete || probed < leastProbed {
			continue
		}
		slices.Sort(group)
		gains := map[Move]float64{{}: 0}
		for _, i := range group {
			for move, gain := range pilots[i].First {
				gains[move] += float64(situations[i].Rounds) * gain
			}
		}
		best := slices.MinFunc(slices.Collect(maps.Keys(gains)), func(a, b Move) int {
			return cmp.Or(cmp.Compare(gains[b], gains[a]), cmp.Compare(a.Action, b.Action), cmp.Compare(a.Choice, b.Choice))
		})
		for _, i := range group {
			moves[i] = best
		}
	}
	return moves
}

// state returns the state of a situation that was sampled without hidden draws.
func (s *Situation) state() string { return slices.Collect(maps.Keys(s.States))[0] }

func (s *Situation) fingerprint() uint64 {
	return fingerprint(strings.Join(s.Offered, ","), s.state())
}

// Credit describes a first move with its gain.
func (s *Situation) Credit(m *gamelogic.Manifest, move Move, gain float64) Credit {
	return credit(m, move, s.state(), s.Shown, gain)
}
