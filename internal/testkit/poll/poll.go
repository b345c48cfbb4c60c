// Package poll lets tests wait for a condition, in real or virtual time.
package poll

import (
	"testing"
	"time"
)

// Until checks cond every 10 ms, and returns how long it took to hold. After limit, it fails the
// test with a message that includes what.
func Until(tb testing.TB, what string, limit time.Duration, cond func() bool) time.Duration {
	tb.Helper()
	start := time.Now()
	for ; !cond(); <-time.After(10 * time.Millisecond) {
		if time.Since(start) > limit {
			tb.Fatalf("not within %s: %s", limit, what)
		}
	}
	return time.Since(start)
}
