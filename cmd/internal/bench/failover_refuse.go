package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
)

// FaultRefuse makes as many players again arrive at full nodes. Only FailoverClients injects it.
const FaultRefuse = "refuse"

// fitExactly limits each of the three nodes to its share of the players, plus a stream for the
// operator who opened their wallets.
func (cfg ClientsConfig) fitExactly(node *config.Config) {
	node.Traffic.StreamConnectionsPerAddress = (cfg.Players+2)/3 + 1
}

// refuseNewcomers starts a second client for each player, which keeps trying to connect until
// the measured time is over.
func (p *processes) refuseNewcomers(ctx context.Context, cfg ClientsConfig, workload load.Config) (atNS int64, err error) {
	at := time.Now()
	ctx, cancel := context.WithTimeout(ctx, cfg.Duration+clientsTail)
	defer cancel()
	var newcomers sync.WaitGroup
	var refused atomic.Int64
	errs := make([]error, len(workload.Seats))
	for i, seat := range workload.Seats {
		newcomers.Go(func() {
			if !wait.For(ctx, time.Duration(i)*time.Second/time.Duration(cfg.ArrivalsPerSecond)) {
				return
			}
			c, err := client.New(context.WithoutCancel(ctx), workload.Client)
			if errs[i] = err; err != nil {
				return
			}
			player := c.Player(seat.Token, seat.Wallet)
			for more := true; more; more = wait.For(ctx, cfg.Pause) {
				_, err = player.GetWallet(ctx, true)
			}
			if client.CodeOf(err) == "overloaded" {
				refused.Add(1)
			}
			errs[i] = c.Close()
		})
	}
	newcomers.Wait()
	p.cfg.Progress(fmt.Sprintf("the nodes refused %d of %d further players", refused.Load(), cfg.Players))
	if refused.Load() == 0 {
		errs = append(errs, errors.New("nothing was measured, because the nodes refused nobody; try more --players"))
	}
	return at.UnixNano(), errors.Join(errs...)
}
