package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/edgereel/edgereel/cmd/internal/studio"
)

// studioImport is `edgereel studio import`.
type studioImport struct {
	StakeEngine importStakeEngine `cmd:"" help:"Convert Stake Engine math-sdk output to a table game."`
}

type importStakeEngine struct{ studio.ImportTable }

// Run converts Stake Engine math-sdk output to a table game.
func (s *importStakeEngine) Run(ctx context.Context, std *streams) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	return studioFailure(s.Do(ctx, std.out, std.progress()))
}
