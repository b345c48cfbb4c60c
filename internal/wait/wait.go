// Package wait provides sleeps and timeouts that follow a context.
package wait

import (
	"context"
	"time"
)

// For sleeps for d or until ctx is done. It reports whether ctx is still active.
func For(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// AtMost is like context.WithTimeout, but returns ctx itself if that expires first, which
// saves a context for each request. Calling release therefore need not cancel the result.
func AtMost(ctx context.Context, d time.Duration) (limited context.Context, release func()) {
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= d {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, d)
}
