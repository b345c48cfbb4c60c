package traffic

import (
	"hash/maphash"
	"time"

	"github.com/edgereel/edgereel/internal/recent"
)

var seed = maphash.MakeSeed()

// hash reduces a key to a fixed size. The seed is secret, so callers cannot choose collisions.
func hash[K comparable](key K) uint64 { return maphash.Comparable(seed, key) }

// buckets is a table of token buckets with one rate. A rate of 0 allows everything.
type buckets struct {
	recent.Map[uint64, bucket]

	perSecond, burst float64
}

// bucket counts the used part of the burst, so that the zero value is a full bucket.
type bucket struct {
	used float64
	atNS int64
}

// Bounds on the retry delay that a refusal suggests.
const (
	minRetryAfter = 20 * time.Millisecond
	maxRetryAfter = 2 * time.Second
)

func retryAfter(seconds float64) time.Duration {
	return max(time.Duration(min(seconds, maxRetryAfter.Seconds())*float64(time.Second)), minRetryAfter)
}

// take charges a key's bucket and returns 0. If the bucket holds too little, take charges
// nothing and returns how long to wait. A cost above the burst needs a full bucket.
func (b *buckets) take(key uint64, cost float64, now time.Time) (wait time.Duration) {
	if b.perSecond == 0 {
		return 0
	}
	state, _ := b.Get(key)
	elapsed := time.Duration(max(now.UnixNano()-state.atNS, 0)) // the clock may have been set back
	state = bucket{used: max(state.used-elapsed.Seconds()*b.perSecond, 0), atNS: now.UnixNano()}
	if missing := state.used + min(cost, b.burst) - b.burst; missing > 1e-9 {
		wait = retryAfter(missing / b.perSecond)
	} else {
		state.used += cost
	}
	b.Put(key, state)
	return wait
}

// refund undoes a successful take.
func (b *buckets) refund(key uint64, cost float64) {
	if state, ok := b.Get(key); ok {
		state.used = max(state.used-cost, 0)
		b.Put(key, state)
	}
}
