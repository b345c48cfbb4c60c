// Package wait provides a sleep that a context can cancel.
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
