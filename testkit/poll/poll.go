// Package poll lets tests wait for a condition, in real or virtual time.
package poll

import (
	"context"
	"testing"
	"time"
)

const defaultInterval = 10 * time.Millisecond

// Until checks cond every 10 ms, and returns how long it took to hold. After limit, it fails the
// test with a message that includes what.
func Until(tb testing.TB, what string, limit time.Duration, cond func() bool) time.Duration {
	tb.Helper()
	return Schedule{limit, defaultInterval}.Until(tb, what, cond)
}

// UntilOrReport is like [Until], but gets its message from report once the limit has passed.
func UntilOrReport(tb testing.TB, report func() string, limit time.Duration, cond func() bool) {
	tb.Helper()
	Schedule{limit, defaultInterval}.run(tb, report, cond)
}

// Schedule describes a wait with its own interval, for checks that are costly or waits that are long.
type Schedule struct {
	// Limit is the time after which the test fails, and Interval the pause between two checks.
	Limit, Interval time.Duration
}

// Until waits until cond holds, and returns how long that took.
func (s Schedule) Until(tb testing.TB, what string, cond func() bool) time.Duration {
	tb.Helper()
	return s.run(tb, func() string { return what }, cond)
}

// NoError waits until check returns nil. A failure includes the last error.
func (s Schedule) NoError(tb testing.TB, what string, check func() error) {
	tb.Helper()
	var err error
	s.run(tb, func() string { return what + ": " + err.Error() }, func() bool {
		err = check()
		return err == nil
	})
}

// Value repeats call until it succeeds, and returns its result. The context ends at the limit.
func Value[T any](tb testing.TB, what string, s Schedule, call func(context.Context) (T, error)) (result T) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), s.Limit)
	defer cancel()
	var cause error
	s.NoError(tb, what, func() (err error) {
		// The error of a call that the limit has interrupted would hide the cause.
		if result, err = call(ctx); err == nil || cause == nil || ctx.Err() == nil {
			cause = err
		}
		return cause
	})
	return result
}

func (s Schedule) run(tb testing.TB, report func() string, cond func() bool) time.Duration {
	tb.Helper()
	start := time.Now()
	for ; !cond(); <-time.After(s.Interval) {
		if time.Since(start) > s.Limit {
			tb.Fatalf("not within %s: %s", s.Limit, report())
		}
	}
	return time.Since(start)
}
