package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/dev"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/gatechild"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/nodecmd"
)

// devCommand is `edgereel dev`.
type devCommand struct{ dev.Options }

// Help is shown by --help.
func (*devCommand) Help() string {
	return `Starts three regional nodes as separate processes, creates their configuration and
keys, and stays in the foreground until Ctrl-C.

Examples:
  edgereel dev
  edgereel dev --data ./cluster
  edgereel dev --rtt eu-west/us-east=80ms,eu-west/ap-south=120ms,us-east/ap-south=190ms`
}

// Run runs a cluster until the process receives a signal.
func (d *devCommand) Run(ctx context.Context, std *streams) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	d.Out = std.out
	return dev.Run(ctx, d.Options)
}

// nodeCommand is `edgereel node`.
type nodeCommand struct{ nodecmd.Options }

// Help is shown by --help.
func (*nodeCommand) Help() string {
	return `Runs until SIGTERM or SIGINT, then transfers leadership and exits. The node reloads
changed certificate and CA files within 10 s, or immediately on SIGHUP.

Example:
  edgereel node --config /etc/edgereel/node.yaml`
}

// Run runs a node until it is stopped.
func (n *nodeCommand) Run(ctx context.Context) error {
	if err := nodecmd.Run(ctx, n.Options); err != nil {
		return &failure{nodecmd.ExitCode(err), err}
	}
	return nil
}

// gateChildCommand is the hidden command that a node runs as a subprocess to check a
// module.
type gateChildCommand struct{ gatechild.Options }

// Run runs one phase of the check.
func (g *gateChildCommand) Run(ctx context.Context, std *streams) error {
	return gatechild.Run(ctx, g.Options, os.Args[1:], std.in, std.out)
}
