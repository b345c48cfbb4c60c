// Package banking reads the wallets of test players, withdraws from them and deposits into them
// while they play. The payments are of one minor unit and add up to zero in each wallet.
package banking

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	readInterval = 200 * time.Millisecond
	// readBudget is short, because only a read that began after a failover can prove to be stale.
	readBudget = 2 * time.Second
	// cashiers is more than one, so that a wait for one shard does not stop all payments.
	cashiers = 3
)

// Config describes the wallets and how to reach them.
type Config struct {
	// Client lists the nodes. Its Observe field is overwritten, and HTTP must be nil.
	Client client.Config
	// Seats has at least one player.
	Seats []load.Seat
	// Payable has the players whose balance the ledger keeps. OperatorToken is that of their brand.
	Payable       []load.Seat
	OperatorToken string
	Currency      string
	Seed          uint64
	// Record is called for every finished operation, possibly concurrently.
	Record func(history.Record)
}

// Run works until ctx is canceled, and then pays back what it has withdrawn.
func Run(ctx context.Context, cfg Config) error {
	recorder := load.NewRecorder(cfg.Record)
	defer recorder.Flush()
	cfg.Client.Observe = recorder.Observe
	errs := make([]error, len(cfg.Client.Nodes)+min(cashiers, len(cfg.Payable)))
	var all sync.WaitGroup
	for i := range errs {
		access, work := cfg.Client, cfg.pay
		if i < len(access.Nodes) {
			// A client with a choice would leave a deposed leader, which is the node to ask.
			access.Nodes, access.Budget, work = access.Nodes[i:i+1], readBudget, cfg.read
		}
		all.Go(func() {
			c, err := client.New(context.WithoutCancel(ctx), access)
			if err != nil {
				errs[i] = fmt.Errorf("reach the cluster: %w", err)
				return
			}
			rng := rand.New(rand.NewPCG(cfg.Seed, uint64(i))) //nolint:gosec // not security-sensitive
			errs[i] = errors.Join(work(ctx, c, rng), c.Close())
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// read reads random wallets, as a player's second device would.
func (cfg *Config) read(ctx context.Context, c *client.Client, rng *rand.Rand) error {
	for pause(ctx, rng, readInterval) {
		seat := cfg.Seats[rng.IntN(len(cfg.Seats))]
		_, _ = c.Player(seat.Token, seat.Wallet).GetWallet(context.WithoutCancel(ctx), false) // the history has the result
	}
	return nil
}

// pause waits for 50% to 150% of mean, and reports whether ctx is still active.
func pause(ctx context.Context, rng *rand.Rand, mean time.Duration) bool {
	return wait.For(ctx, mean/2+time.Duration(rng.Int64N(int64(mean))))
}
