package cli

import (
	"context"
	"os/signal"
	"syscall"

	"github.com/edgereel/edgereel/cmd/internal/dev"
	"github.com/edgereel/edgereel/cmd/internal/studio"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
	"github.com/edgereel/edgereel/web/gamerules"
)

type studioPreview struct {
	Module   string `arg:"" help:"The module or table." placeholder:"GAME.wasm" type:"existingfile"`
	Rules    string `help:"The rules, pay table and labels that players see." placeholder:"rules.json" type:"existingfile"`
	FrontEnd string `help:"The static front end: a directory or a zip with an index.html." placeholder:"PATH" type:"path"`
	Repeat   string `help:"Make every round of its mode this one, as printed by try, simulate or check; @FILE reads it from a file." placeholder:"ROUND"`
	WebPort  int    `help:"Port of the play page (default: a free port)." placeholder:"N"`
}

func (*studioPreview) Help() string {
	return `Runs a single node with only this game, and prints the address of the play page. It
uses play money and keeps no data. It does not run the release checks; use edgereel
studio check for those. With --front-end, the address launches your own front end,
whose files are read again whenever you reload the page. A Stake Engine front end gets
an adapter, and a second address that replays books; see docs/reference/game-releases.md.

Examples:
  edgereel studio preview game.wasm
  edgereel studio preview game.wasm --rules rules.json
  edgereel studio preview game.wasm --front-end dist
  edgereel studio preview game.wasm --repeat base,100,spin:5.5.5`
}

// Run serves the play page until the process receives a signal.
func (p *studioPreview) Run(ctx context.Context, std *streams) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	game, err := studio.Admit(ctx, p.Module)
	if err != nil {
		return studioFailure(err)
	}
	frontEnd := dev.FrontEnd{Path: p.FrontEnd}
	if p.FrontEnd != "" || p.Rules != "" {
		opened, closer, err := studio.Open(ctx, p.Module)
		if err != nil {
			return studioFailure(err)
		}
		defer func() { _ = closer.Close() }() // the game was only read
		if p.FrontEnd != "" {
			frontEnd.Game = opened
		}
		if p.Rules != "" {
			if game.Rules, err = gamerules.Load(p.Rules, opened.Manifest()); err != nil {
				return studioFailure(err)
			}
		}
	}
	var repeat *roundscript.Round
	if p.Repeat != "" {
		if repeat, err = studio.PreviewRound(ctx, p.Module, p.Repeat, std.progress()); err != nil {
			return studioFailure(err)
		}
	}
	return dev.Preview(ctx, game, frontEnd, repeat, p.WebPort, std.out, std.err)
}
