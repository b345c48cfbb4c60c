package gateway

import (
	"maps"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// rates limits the request rate of each player and operator. The mutex guards all
// fields except the clock function.
type rates struct {
	perSecond rate.Limit
	burst     int
	now       func() time.Time

	mu      sync.Mutex
	buckets map[string]*bucket
	swept   time.Time
}

type bucket struct {
	limiter *rate.Limiter
	used    time.Time
}

// idleBucket is how long the rate limiter of an idle caller is kept. Dropping it after
// that is harmless, because its allowance would have refilled anyway.
const idleBucket = time.Minute

func newRates(perSecond float64, burst int, now func() time.Time) *rates {
	return &rates{perSecond: rate.Limit(perSecond), burst: burst, now: now, buckets: map[string]*bucket{}, swept: now()}
}

func (r *rates) allow(owner string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	// Read the clock under the lock, so that the limiter sees times in order. If time
	// appeared to go backwards, the limiter would refill twice for one interval.
	now := r.now()
	if now.Sub(r.swept) > idleBucket {
		r.swept = now
		maps.DeleteFunc(r.buckets, func(_ string, b *bucket) bool { return now.Sub(b.used) > idleBucket })
	}
	b := r.buckets[owner]
	if b == nil {
		b = &bucket{limiter: rate.NewLimiter(r.perSecond, r.burst)}
		r.buckets[owner] = b
	}
	b.used = now
	return b.limiter.AllowN(now, 1)
}

// SetRate changes the rate limit per token owner and refills all buckets.
func (g *Gateway) SetRate(perSecond float64, burst int) {
	r := g.rates
	r.mu.Lock()
	defer r.mu.Unlock()
	r.perSecond, r.burst = rate.Limit(perSecond), burst
	clear(r.buckets)
}
