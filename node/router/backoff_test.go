package router

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestBackoff_FewCallsPollAnUnavailableShard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const calls, outage = 500, 2500 * time.Millisecond
		r, began := &Router{shards: map[uint32]*state{1: newState()}}, time.Now()
		var retries atomic.Int32
		var all sync.WaitGroup
		for i := range calls {
			timeout := callTimeout
			if i < maxPollers {
				timeout = outage / 2 // others must take the first pollers' places
			}
			all.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				defer cancel()
				b := backoff{router: r, shard: 1, pause: firstPause}
				defer b.end(ctx)
				for time.Since(began) < outage && b.wait(ctx, t.Context()) {
					retries.Add(1)
				}
			})
			synctest.Wait()
		}
		all.Wait()
		if late := time.Since(began) - outage; late < 0 || late > longestPause || retries.Load() > 4*calls {
			t.Errorf("%d retries, and the last call ended %s after the outage", retries.Load(), late)
		}
	})
}
