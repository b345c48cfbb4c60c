package push

import (
	"cmp"
	"math"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic/gate"
)

// roundsFor returns the minimum number of game rounds that a release check plays per
// bet mode. A push can raise the cluster's minimum but cannot lower it, because a
// short run could fail to notice that a rare prize is never paid. The cluster's
// minimum is:
//
//	Rounds * min(1, DefaultMarginRTP/MarginRTP)
//
// A wider margin needs fewer rounds, because a missing prize then matters only if it
// should occur more often.
func (cfg *Config) roundsFor(asked uint64) uint64 {
	// Parse errors can be ignored here, because the release check itself rejects an
	// invalid margin.
	usual, _ := strconv.ParseFloat(gate.DefaultMarginRTP, 64)
	margin, _ := strconv.ParseFloat(cmp.Or(cfg.MarginRTP, gate.DefaultMarginRTP), 64)
	own := math.Round(float64(cfg.Rounds) * usual / max(margin, usual))
	return max(asked, uint64(own), 1)
}
