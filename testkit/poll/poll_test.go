package poll_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
)

// recorder keeps a failure from the real test.
type recorder struct {
	testing.TB

	failure string
}

func (r *recorder) Fatalf(format string, args ...any) {
	r.failure = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		schedule, calls := poll.Schedule{Limit: time.Minute, Interval: time.Second}, 0
		got := poll.Value(t, "the third call", schedule, func(context.Context) (int, error) {
			if calls++; calls < 3 {
				return 0, errors.New("not yet")
			}
			return calls, nil
		})
		if got != 3 {
			t.Errorf("got %d, want 3", got)
		}

		r, done := &recorder{TB: t}, make(chan struct{})
		go func() {
			defer close(done)
			poll.Value(r, "a leader", schedule, func(ctx context.Context) (int, error) {
				return 0, cmp.Or(ctx.Err(), errors.New("no quorum"))
			})
		}()
		<-done
		if want := "not within 1m0s: a leader: no quorum"; r.failure != want {
			t.Errorf("the failure is %q, want %q", r.failure, want)
		}
	})
}
