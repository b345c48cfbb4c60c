package cli

import (
	"context"
	"os/signal"
	"syscall"

	"github.com/edgereel/edgereel/cmd/internal/dev"
)

// devCommand is `edgereel dev`.
type devCommand struct{ dev.Options }

func (*devCommand) Help() string {
	return `Starts three regional nodes as separate processes, creates their configuration and
keys, and stays in the foreground until Ctrl-C.

With --seamless, the cluster file and the pages belong to the brand demo-seamless. The
sandbox's URL, key, player tokens and transactions.csv are in DIR/dev-wallet; see
docs/casino/seamless-wallet.md. With --wallet-url, they belong to the brand demo-casino,
which books real transactions in a test player's account at your own wallet server.

Examples:
  edgereel dev
  edgereel dev --data ./cluster
  edgereel dev --seamless --data ./casino
  edgereel dev --data ./casino --wallet-url http://localhost:8080 --wallet-key-file wallet.key --wallet-player test-1 --wallet-token "$TOKEN"
  edgereel dev --rtt eu-west/us-east=80ms,eu-west/ap-south=120ms,us-east/ap-south=190ms`
}

// Run runs a cluster until the process receives a signal.
func (d *devCommand) Run(ctx context.Context, std *streams) error {
	if err := d.CheckWallet(); err != nil {
		return usage("%w", err)
	}
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	d.Out = std.out
	return dev.Run(ctx, d.Options)
}
