package cli

import (
	"context"
	"os/signal"
	"syscall"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/dev"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/studio"
)

type studioPreview struct {
	Module  string `arg:"" help:"The module or table." placeholder:"GAME.wasm" type:"existingfile"`
	WebPort int    `help:"Port of the page; without it a free one is chosen." placeholder:"N"`
}

// Help is shown by --help.
func (*studioPreview) Help() string {
	return `Runs one node with this game alone, and prints the address of the play page. The
money is play money, and nothing is kept. The publish gate is not asked: edgereel
studio check does that.

Example:
  edgereel studio preview game.wasm`
}

// Run serves the page until a signal asks for the end.
func (p *studioPreview) Run(ctx context.Context, std *streams) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	game, err := studio.Admit(ctx, p.Module)
	if err != nil {
		return studioFailure(err)
	}
	return dev.Preview(ctx, game, p.WebPort, std.out, std.err)
}
