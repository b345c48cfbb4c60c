package cli

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/studio"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/record"
)

// studioGroup is `edgereel studio`.
type studioGroup struct {
	Init     studioInit     `cmd:"" group:"Develop:" help:"Create a project in Rust, AssemblyScript, C or Go."`
	Build    studioBuild    `cmd:"" group:"Develop:" help:"Compile a project to a module."`
	Inspect  studioInspect  `cmd:"" rare:"" help:"Describe a module and whether a node would load it."`
	Try      studioTry      `cmd:"" group:"Develop:" help:"Play rounds of a module and show every step."`
	Preview  studioPreview  `cmd:"" group:"Develop:" help:"Play a module in the browser, with play money."`
	Simulate studioSimulate `cmd:"" group:"Develop:" help:"Estimate a module's payouts by simulation."`
	Exact    studioExact    `cmd:"" group:"Develop:" help:"Compute exact payouts by enumerating all draws."`
	Par      studioPar      `cmd:"" group:"Develop:" help:"Compute and write a module's PAR sheet."`
	Tune     studioTune     `cmd:"" group:"Develop:" help:"Find the weights of a Rust game's RTP variants, and write their modules and PAR sheets."`
	Check    studioCheck    `cmd:"" group:"Develop:" help:"Run all checks that a release must pass."`
	Replay   studioReplay   `cmd:"" rare:"" help:"Replay a recorded round from its revealed seed."`
	Import   studioImport   `cmd:"" group:"Develop:" help:"Import games from other platforms."`

	releaseCommands
}

type (
	studioInspect  struct{ studio.Inspect }
	studioTry      struct{ studio.Try }
	studioSimulate struct{ studio.Simulate }
	studioExact    struct{ studio.Exact }
	studioPar      struct{ studio.Par }
)

// Run inspects a module.
func (s *studioInspect) Run(ctx context.Context, std *streams) error {
	return studioFailure(s.Do(ctx, std.out))
}

// Run plays rounds of a module.
func (s *studioTry) Run(ctx context.Context, std *streams) error {
	in, person := std.in.(*os.File)
	console := studio.Console{In: std.in, Out: std.out, Terminal: person && isTerminal(in) && isTerminal(std.out)}
	return projectFailure(s.Do(ctx, console, std.progress()))
}

// Run simulates a module.
func (s *studioSimulate) Run(ctx context.Context, std *streams) error {
	ctx, stop := interruptible(ctx)
	defer stop()
	return studioFailure(s.Do(ctx, std.out, std.progress()))
}

// Run computes a module's exact payouts by enumerating every possible random draw.
func (s *studioExact) Run(ctx context.Context, std *streams) error {
	return studioFailure(s.Do(ctx, std.out, std.progress()))
}

// Run writes a PAR sheet.
func (s *studioPar) Run(ctx context.Context, std *streams) error {
	return studioFailure(s.Do(ctx, std.out, std.progress()))
}

func (s *streams) progress() *studio.Progress {
	return &studio.Progress{Out: s.err, Live: isTerminal(s.err), Now: time.Now}
}

// studioFailure maps the error of a studio command to its exit code.
func studioFailure(err error) error {
	switch {
	case errors.Is(err, studio.ErrNo):
		return errVerdict
	case errors.Is(err, studio.ErrUnproved):
		return errUnproved
	case errors.Is(err, record.ErrTooOld):
		return &failure{ExitUnproved, err}
	case errors.Is(err, studio.ErrNotYet):
		return errNotYet
	case errors.Is(err, gamelogic.ErrUnknownMode), errors.Is(err, gamelogic.ErrBadStake), errors.Is(err, studio.ErrFlag), errors.Is(err, gate.ErrConfig):
		return &failure{ExitUsage, err}
	case errors.Is(err, context.Canceled):
		// The CLI normally exits with code 0 on cancellation, which suits servers. An
		// interrupted studio command has produced no result, so it must fail.
		return &failure{ExitFailed, errors.New("interrupted before completion")}
	}
	return err
}
