package load

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

// retryPause keeps a player from spinning if their calls fail at once.
const retryPause = 100 * time.Millisecond

// persistence implements Config.Outlast for one player. The zero value repeats nothing.
type persistence struct {
	ended <-chan struct{}
	grace time.Duration
	// deadline is set at the first failure after the load has ended.
	deadline time.Time
}

// again reports, after a pause, whether to repeat a call that returned err.
func (p *persistence) again(ctx context.Context, err error) bool {
	effect := client.EffectOf(err)
	hopeless := client.CodeOf(err) == client.CodeCommitmentBroken || client.CodeOf(err) == "token_revoked"
	if p.grace <= 0 || effect == client.Applied || effect == client.NotApplied || hopeless {
		return false
	}
	select {
	case <-p.ended:
		if p.deadline.IsZero() {
			p.deadline = time.Now().Add(p.grace)
		}
	default:
	}
	return (p.deadline.IsZero() || time.Now().Before(p.deadline)) && wait.For(ctx, retryPause)
}

// retry makes a call until it has a final result or the player gives up. The call must keep its
// idempotency key.
func (p *persistence) retry(ctx context.Context, call func() error) error {
	for {
		if err := call(); !p.again(ctx, err) {
			return err
		}
	}
}
