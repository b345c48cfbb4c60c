package push

import (
	"cmp"
	"math"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic/gate"
)

// roundsFor says how many rounds of each mode a check plays at least. Few rounds would miss a
// rare prize that some stakes lose, so a push can only add to the cluster's own number. A
// cluster with twice the margin needs half of it: a prize that carries a margin of the return
// then comes twice as often.
func (cfg *Config) roundsFor(asked uint64) uint64 {
	// The gate refuses a margin that is no decimal.
	usual, _ := strconv.ParseFloat(gate.DefaultMarginRTP, 64)
	margin, _ := strconv.ParseFloat(cmp.Or(cfg.MarginRTP, gate.DefaultMarginRTP), 64)
	own := math.Round(float64(cfg.Rounds) * usual / max(margin, usual))
	return max(asked, uint64(own), 1)
}
