package cli

import (
	"context"
	"os"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/gatechild"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/nodecmd"
)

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

// Run runs one phase of a game module's release checks.
func (g *gateChildCommand) Run(ctx context.Context, std *streams) error {
	return gatechild.Run(ctx, g.Options, os.Args[1:], std.in, std.out)
}
