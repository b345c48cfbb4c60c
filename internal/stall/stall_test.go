package stall_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/internal/wait"
)

func TestWithTimeout(t *testing.T) {
	canceled := func(ctx context.Context, after time.Duration) (context.Context, context.CancelFunc) {
		ctx, cancel := context.WithCancel(ctx)
		time.AfterFunc(after, cancel)
		return ctx, cancel
	}
	for name, c := range map[string]struct {
		parent      func(context.Context, time.Duration) (context.Context, context.CancelFunc)
		limit, want time.Duration
		err         error
	}{
		"progress stops":     {context.WithTimeout, time.Hour, 12 * time.Second, context.DeadlineExceeded},
		"a fixed deadline":   {context.WithTimeout, 5 * time.Second, 5 * time.Second, context.DeadlineExceeded},
		"an outer stall":     {stall.WithTimeout, 5 * time.Second, 5 * time.Second, context.DeadlineExceeded},
		"the caller cancels": {canceled, 5 * time.Second, 5 * time.Second, context.Canceled},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			parent, cancelParent := c.parent(t.Context(), c.limit)
			defer cancelParent()
			ctx, cancel := stall.WithTimeout(parent, 2*time.Second)
			defer cancel()
			child, cancelChild := context.WithCancel(ctx)
			defer cancelChild()
			for i := 0; i < 10 && wait.For(child, time.Second); i++ {
				stall.Progress(child)
			}
			<-child.Done()
			if took := time.Since(began); took != c.want || !errors.Is(child.Err(), c.err) || !errors.Is(context.Cause(ctx), c.err) {
				t.Errorf("%s: ended after %s with %v, want %s and %v", name, took, child.Err(), c.want, c.err)
			}
		})
	}
}
