package push

import (
	"cmp"
	"math"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic/gate"
)

// roundsFor returns the minimum number of rounds that a check plays per mode. A push
// can raise the cluster's minimum but not lower it, because a short run could miss
// that a rare prize is not paid at some stakes. The minimum shrinks in proportion as
// MarginRTP grows beyond the default: a prize that accounts for twice as much of the
// return occurs twice as often.
func (cfg *Config) roundsFor(asked uint64) uint64 {
	// Parse errors can be ignored here, because the gate rejects an invalid margin.
	usual, _ := strconv.ParseFloat(gate.DefaultMarginRTP, 64)
	margin, _ := strconv.ParseFloat(cmp.Or(cfg.MarginRTP, gate.DefaultMarginRTP), 64)
	own := math.Round(float64(cfg.Rounds) * usual / max(margin, usual))
	return max(asked, uint64(own), 1)
}
