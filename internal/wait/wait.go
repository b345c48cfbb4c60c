// Package wait lets time pass under a context.
package wait

import (
	"context"
	"time"
)

// For returns after d, or as soon as ctx ends. It tells whether ctx still lasts.
func For(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
