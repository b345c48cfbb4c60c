package backup

import (
	"context"
	"iter"
	"sync"
)

// parallelRequests limits the requests for small objects that one call has in flight.
const parallelRequests = 16

// inParallel yields the result of request for each item, in order.
func inParallel[In, Out any](ctx context.Context, items []In, request func(context.Context, In) (Out, error)) iter.Seq2[Out, error] {
	return Prefetch(ctx, len(items), parallelRequests, func(ctx context.Context, i int) (Out, error) { return request(ctx, items[i]) })
}

// Prefetch yields the results of fetch for 0 to n-1 in order. At most limit results are being
// fetched or waiting. Leaving the loop cancels the remaining calls and waits for them.
func Prefetch[T any](ctx context.Context, n, limit int, fetch func(ctx context.Context, i int) (T, error)) iter.Seq2[T, error] {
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
			for ; next < n && len(queue) < limit; next++ {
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
