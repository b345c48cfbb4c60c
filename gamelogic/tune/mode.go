package tune

import (
	"math"

	"github.com/edgereel/edgereel/gamelogic"
)

// mode is the measurement of one bet mode.
type mode struct {
	gamelogic.Mode
	action uint32
	stake  int64
	edges  []float64 // the largest win of each range of wins, the last being the maximum win alone

	size       float64     // the rounds of a replicate, for all variants together; a power of two, which suits Sobol points
	replicates []replicate // at the current shares
	planner    *planner
}

func newMode(m *gamelogic.Manifest, declared gamelogic.Mode) *mode {
	stake := m.UnitStake
	if stake == 0 {
		stake = 100 * m.StakeMultipleMinor
	}
	x := &mode{Mode: declared, action: m.Actions[0].ID, stake: stake, edges: []float64{0}}
	top := float64(declared.MaxWinX * stake)
	for decade := float64(stake) / 10; x.edges[len(x.edges)-1] < top-1; decade *= 10 {
		for _, factor := range []float64{5, 10, 15, 20, 30} {
			if edge := min(math.Floor(factor*decade), top-1); edge > x.edges[len(x.edges)-1] {
				x.edges = append(x.edges, edge)
			}
		}
	}
	x.edges = append(x.edges, top)
	return x.unmeasured()
}

// unmeasured returns the mode as it is before its first stage.
func (m *mode) unmeasured() *mode {
	return &mode{Mode: m.Mode, action: m.action, stake: m.stake, edges: m.edges, size: 1024, planner: newPlanner()}
}

// cost returns the cost of a round, in the units of wins.
func (m *mode) cost() float64 { return float64(m.stake) * float64(m.CostX100) / 100 }

// after returns a figure after a change of the shares. The RTP's interval also allows for maximum
// wins that have occurred too seldom, or not at all, which the replicates cannot show.
func (m *mode) after(e estimate, figure Figure, change []float64) Interval {
	x := e.after(change)
	if figure == RTP {
		unseen := math.Log(200) * m.edges[len(m.edges)-1] / m.cost() / (m.size * float64(len(m.replicates)))
		x.Half = math.Hypot(x.Half, unseen)
	}
	return x
}
