package cli

import (
	"context"
	"io"
	"os"
	"slices"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/gatechild"
	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
	"github.com/edgereel/edgereel/internal/stall"
)

// nodeCommand is `edgereel node`.
type nodeCommand struct{ nodecmd.Options }

func (*nodeCommand) Help() string {
	return `Runs until SIGTERM or SIGINT, then transfers leadership and exits. The node reloads
changed certificate and CA files within 10 s, or immediately on SIGHUP.

Example:
  edgereel node --config /etc/edgereel/node.yaml`
}

// Run runs a node until it is stopped.
func (n *nodeCommand) Run(ctx context.Context, std *streams) error {
	std.err = impatientWriter{std.err}
	if err := nodecmd.Run(ctx, n.Options); err != nil {
		return &failure{nodecmd.ExitCode(err), err}
	}
	return nil
}

// impatientWriter lets a node that has failed exit, even if nobody reads its standard error.
type impatientWriter struct{ to io.Writer }

func (w impatientWriter) Write(text []byte) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	text = slices.Clone(text)
	return stall.Call(ctx, "standard error", func() (int, error) { return w.to.Write(text) })
}

// gateChildCommand is the hidden command that a node runs as a subprocess to check a
// module.
type gateChildCommand struct{ gatechild.Options }

// Run runs one phase of a game module's release checks.
func (g *gateChildCommand) Run(ctx context.Context, std *streams) error {
	return gatechild.Run(ctx, g.Options, os.Args[1:], std.in, std.out)
}
