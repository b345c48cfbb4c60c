package restore

import (
	"context"

	"golang.org/x/sync/errgroup"
)

const (
	// parallelTasks limits how many groups or files are processed at once.
	parallelTasks = 8
	// readAhead limits how many downloaded objects of one group are in memory.
	readAhead = 8
)

// parallel calls task for 0 to n-1, and returns the first error.
func parallel(ctx context.Context, n int, task func(ctx context.Context, i int) error) error {
	tasks, ctx := errgroup.WithContext(ctx)
	tasks.SetLimit(parallelTasks)
	for i := range n {
		tasks.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return task(ctx, i)
		})
	}
	return tasks.Wait()
}
