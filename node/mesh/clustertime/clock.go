// Package clustertime tells a node the time that a quorum of voters agrees on (PROTOCOL 2).
// Whatever dates or expires data outside a shard's ledger uses it instead of the host's clock.
package clustertime

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

// tolerance is how far the host's clock may be from the estimate and still count as right. The
// estimate itself is only as precise as a round trip.
const tolerance = 250 * time.Millisecond

// ErrUnknown means that no quorum of voters has agreed on the time since this node started.
var ErrUnknown = errors.New("no quorum of voters has agreed on the time yet: check their clocks and connections with `edgereel doctor`")

// Clock is a node's estimate of cluster time. It is safe for concurrent use.
type Clock struct {
	host func() time.Time
	// agreed is nil until known is closed.
	agreed atomic.Pointer[estimate]
	known  chan struct{}
	// wrong is true for the voters whose last reading was too far from cluster time.
	wrong atomic.Pointer[map[string]bool]
}

// estimate is a time that continues on the monotonic clock, which no clock step affects.
type estimate struct{ wall, taken time.Time }

func (e estimate) now() time.Time { return e.wall.Add(time.Since(e.taken)) }

// New returns a clock that follows the host's until [Clock.Run] has found a quorum.
func New(host func() time.Time) *Clock { return &Clock{host: host, known: make(chan struct{})} }

// Now returns cluster time, or the host's time while that is unknown. It can jump, so it is
// unsuitable for measuring durations.
func (c *Clock) Now() time.Time {
	host := c.host()
	if e := c.agreed.Load(); e != nil {
		if agreed := e.now(); agreed.Sub(host).Abs() > tolerance {
			return agreed
		}
	}
	return host
}

// NowOrZero is like Now, but returns the zero time while cluster time is unknown, so that
// nothing seems to be due.
func (c *Clock) NowOrZero() time.Time {
	if !c.Known() {
		return time.Time{}
	}
	return c.Now()
}

// Known reports whether a quorum has agreed on the time. It stays true if the quorum is lost.
func (c *Clock) Known() bool { return c.agreed.Load() != nil }

// Await waits until cluster time is known. It returns ErrUnknown if ctx is done first.
func (c *Clock) Await(ctx context.Context) error {
	select {
	case <-c.known:
	case <-ctx.Done():
	}
	if !c.Known() {
		return ErrUnknown
	}
	return nil
}

// IsWrong reports whether a voter's clock is known to be too far off for it to lead a shard.
func (c *Clock) IsWrong(voter string) bool {
	wrong := c.wrong.Load()
	return wrong != nil && (*wrong)[voter]
}
