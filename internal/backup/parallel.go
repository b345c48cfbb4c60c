package backup

import (
	"context"
	"iter"
	"slices"
	"sync"
)

// parallelRequests limits the requests for small objects that one call has in flight.
const parallelRequests = 16

// inParallel yields the result of request for each item, in order.
func inParallel[In, Out any](ctx context.Context, items []In, request func(context.Context, In) (Out, error)) iter.Seq2[Out, error] {
	return func(yield func(Out, error) bool) {
		for chunk := range slices.Chunk(items, parallelRequests) {
			results, errs := make([]Out, len(chunk)), make([]error, len(chunk))
			var running sync.WaitGroup
			for i, item := range chunk {
				running.Go(func() { results[i], errs[i] = request(ctx, item) })
			}
			running.Wait()
			for i := range chunk {
				if !yield(results[i], errs[i]) {
					return
				}
			}
		}
	}
}
