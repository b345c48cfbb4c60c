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

// openings returns the rounds that each variant opens in a replicate.
func (m *mode) openings(variants int) float64 { return math.Floor(m.size / float64(variants)) }

// unseen returns the error in a probability that the spread of the replicates cannot show: an event
// that is expected ln(200) times in all of them is absent from one stage in 200. It counts only a
// variant's own rounds, because the weights of the others may make the event far rarer.
func (m *mode) unseen() float64 {
	variants := len(m.replicates[0].means)
	return math.Log(200) / (m.openings(variants) * float64(len(m.replicates)))
}

// after returns a figure after a change of the shares. Its interval also allows for events that
// have occurred too seldom, or equally often in all replicates. For the RTP, those are maximum wins.
func (m *mode) after(e estimate, figure Figure, change []float64) Interval {
	if figure == RTP {
		return e.after(change).widened(m.unseen() * m.edges[len(m.edges)-1] / m.cost())
	}
	return e.after(change).widened(m.unseen())
}

// maxWinChance widens the measured probability of the maximum win. A bonus is played several times,
// so one maximum win may stand for less than a round, but it shares the error of the bonus's odds.
func (m *mode) maxWinChance(measured Interval, feature float64) Interval {
	var weights, squares float64
	for _, r := range m.replicates {
		weights += r.maxWinWeights[0]
		squares += r.maxWinWeights[1]
	}
	part := squares / weights
	if feature > 0 {
		part = min(1, max(part, measured.Value/feature))
	}
	return measured.widened(part * m.unseen())
}
