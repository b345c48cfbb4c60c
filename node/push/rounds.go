package push

import (
	"cmp"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic/gate"
)

// roundsFor says how many rounds of each mode a check plays at least, where a push asks for
// some. Few rounds would miss a rare prize that some stakes lose, so the cluster's own number
// is the least. A cluster with a wider margin needs fewer, by the square of it.
func (cfg *Config) roundsFor(asked uint64) uint64 {
	if asked == 0 {
		return cfg.Rounds
	}
	// The gate refuses a margin that is no decimal.
	usual, _ := strconv.ParseFloat(gate.DefaultMarginRTP, 64)
	margin, _ := strconv.ParseFloat(cmp.Or(cfg.MarginRTP, gate.DefaultMarginRTP), 64)
	share := usual / max(margin, usual)
	return max(asked, uint64(float64(cfg.Rounds)*share*share))
}
