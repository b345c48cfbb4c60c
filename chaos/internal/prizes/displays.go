package prizes

import (
	"context"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

// Win identifies a prize. A run has at most one brand of each kind, each with one pool.
type Win struct {
	Seamless bool   `json:"seamless"`
	Tier     string `json:"tier"`
	// Number is the position among the tier's winners, from 1.
	Number uint64 `json:"number"`
}

// Display is a pot that a player saw, which is a promise to its next winner.
type Display struct {
	Win
	AmountMinor int64 `json:"amount_minor"`
}

// Watch reads the pots as a player's page does, until ctx is canceled.
func Watch(ctx context.Context, player *client.Player, seamless bool, every time.Duration) (seen []Display) {
	for wait.For(ctx, every) {
		// A failed read displays nothing, and Tally.Gaps reports if all of them fail.
		shown, _ := player.GetJackpots(ctx, &edgereelv1.GetJackpotsRequest{})
		for _, pool := range shown.GetJackpots() {
			for _, pot := range pool.GetPots() {
				seen = append(seen, Display{Win{seamless, pot.GetTier(), pot.GetWins() + 1}, pot.GetAmountMinor()})
			}
		}
	}
	return seen
}
