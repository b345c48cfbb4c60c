package cli

import (
	"context"
	"errors"

	"github.com/edgereel/edgereel/cmd/internal/studio"
)

type (
	studioInit  struct{ studio.Init }
	studioBuild struct{ studio.Build }
	studioTune  struct{ studio.Tune }
)

// Run creates a project.
func (s *studioInit) Run(ctx context.Context, std *streams) error {
	return projectFailure(s.Do(printsAfterChange(ctx, std.out)))
}

// Run builds a project. The compiler's output goes to standard error.
func (s *studioBuild) Run(ctx context.Context, std *streams) error {
	return projectFailure(s.Do(ctx, std.out, std.err))
}

// Run tunes a project's variants.
func (s *studioTune) Run(ctx context.Context, std *streams) error {
	return projectFailure(s.Do(ctx, std.out, std.progress()))
}

// projectFailure is like studioFailure, and also treats studio.ErrUsage as a usage
// error.
func projectFailure(err error) error {
	if errors.Is(err, studio.ErrUsage) {
		return &failure{ExitUsage, err}
	}
	return studioFailure(err)
}
