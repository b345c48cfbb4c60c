package restore

import (
	"context"
	"iter"
	"sync"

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

// prefetch yields the results of fetch for 0 to n-1 in order, and fetches ahead.
func prefetch[T any](ctx context.Context, n int, fetch func(ctx context.Context, i int) (T, error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		type result struct {
			value T
			err   error
		}
		var running sync.WaitGroup
		defer running.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		var queue []chan result
		for next := 0; next < n || len(queue) > 0; queue = queue[1:] {
			for ; next < n && len(queue) < readAhead; next++ {
				i, done := next, make(chan result, 1)
				queue = append(queue, done)
				running.Go(func() {
					r := result{err: ctx.Err()}
					if r.err == nil {
						r.value, r.err = fetch(ctx, i)
					}
					done <- r
				})
			}
			if r := <-queue[0]; !yield(r.value, r.err) {
				return
			}
		}
	}
}
