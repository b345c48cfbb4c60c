package wait

import (
	"context"
	"time"
)

// Tick is the interval of the clock that periodic work in a process shares. Waking up
// costs an idle node far more CPU than the work itself, so tasks that wake together
// are much cheaper than tasks with their own timers. Their packets are combined too.
const Tick = 60 * time.Millisecond

// UntilNext returns the time until the next run of a periodic task. It rounds a longer
// period down to a multiple of Tick. Tasks with the same period run together.
func UntilNext(period time.Duration) time.Duration {
	if period > Tick {
		period = period.Truncate(Tick)
	}
	return period - time.Duration(time.Now().UnixNano())%period
}

// Next sleeps for UntilNext(period), and reports whether ctx is still active.
func Next(ctx context.Context, period time.Duration) bool { return For(ctx, UntilNext(period)) }

// LastTickWithin returns the latest tick that is at most limit from now. If limit is
// shorter than Tick, the ticks are limit apart.
func LastTickWithin(limit time.Duration) time.Time {
	latest := time.Now().Add(limit)
	return latest.Add(-time.Duration(latest.UnixNano()) % min(limit, Tick))
}
