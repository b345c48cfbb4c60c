package push

import (
	"cmp"
	"math"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic/gate"
)

// roundsFor returns the minimum number of rounds that a release check plays per mode.
// A push can ask for more than the cluster's minimum but not for less, because a short
// run could miss that a rare prize is not paid at some stakes.
//
// If MarginRTP is larger than the default, the cluster's minimum shrinks in
// proportion. With twice the margin, a missing prize matters only if it should occur
// twice as often, so half as many rounds reveal it.
func (cfg *Config) roundsFor(asked uint64) uint64 {
	// Parse errors can be ignored here, because the release check itself rejects an
	// invalid margin.
	usual, _ := strconv.ParseFloat(gate.DefaultMarginRTP, 64)
	margin, _ := strconv.ParseFloat(cmp.Or(cfg.MarginRTP, gate.DefaultMarginRTP), 64)
	own := math.Round(float64(cfg.Rounds) * usual / max(margin, usual))
	return max(asked, uint64(own), 1)
}
