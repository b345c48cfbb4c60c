package router

import (
	"context"
	"time"
)

const (
	// maxPollers is the number of calls that poll one unavailable shard. If thousands did, they
	// would take the CPU time that its election needs.
	maxPollers = 8
	// parkedPause is the longest wait of the other calls.
	parkedPause = time.Second
)

// backoff paces the retries of one call.
type backoff struct {
	router *Router
	shard  uint32
	pause  time.Duration
	// polling is the shard's state while the call is one of its pollers.
	polling *state
}

// wait blocks until the next attempt is due, and returns false if ctx ends first. A call that is
// not a poller waits for a poller's result, a poller's place, or another leader.
func (b *backoff) wait(ctx, leaderCtx context.Context) bool {
	if b.polling == nil {
		b.router.mu.Lock()
		st := b.router.shards[b.shard]
		served := st.served
		b.router.mu.Unlock()
		select {
		case st.pollers <- struct{}{}:
			b.polling = st
		case <-served:
		case <-leaderCtx.Done():
		case <-time.After(parkedPause):
		case <-ctx.Done():
		}
	}
	if b.polling != nil {
		select {
		case <-ctx.Done():
		case <-leaderCtx.Done():
		case <-time.After(b.pause):
			b.pause = min(2*b.pause, longestPause)
		}
	}
	return ctx.Err() == nil
}

// end frees a poller's place. Unless the call was canceled, it has a result, and the others retry.
func (b *backoff) end(ctx context.Context) {
	if b.polling == nil {
		return
	}
	if ctx.Err() == nil {
		b.router.mu.Lock()
		close(b.polling.served)
		b.polling.served = make(chan struct{})
		b.router.mu.Unlock()
	}
	<-b.polling.pollers
}
