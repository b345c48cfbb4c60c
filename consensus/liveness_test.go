package consensus

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

// The probe reports an apply loop that waits for the shard's lock, without waiting itself.
func TestStalled_ApplyLoop(t *testing.T) {
	m, _ := testMachine(t)
	var seconds atomic.Int64
	m.cfg.Now = func() time.Time { return time.Unix(seconds.Load(), 0) }
	m.completeBoot()
	expect := func(afterSeconds int64, stalled bool) {
		t.Helper()
		seconds.Add(afterSeconds)
		if err := m.stalled(); (err != nil) != stalled {
			t.Errorf("at %d s: %v, want stalled = %t", seconds.Load(), err, stalled)
		}
	}
	expect(3600, false)
	var apply sync.WaitGroup
	m.view(func(*wallet.Shard) {
		apply.Go(func() { m.history(3, testShard, 1) })
		poll.Until(t, "the apply loop waits for the lock", time.Minute, func() bool {
			free := m.mu.TryRLock()
			if free {
				m.mu.RUnlock()
			}
			return !free
		})
		expect(29, false)
		expect(2, true)
		m.imageBytes.Store(400 << 20) // a large shard gets 100 s more
		expect(98, false)
		expect(2, true)
	})
	apply.Wait()
	expect(3600, false)
}

func TestStalled_NotWhileRestoring(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, _ := testMachine(t)
		var work sync.WaitGroup
		work.Go(func() { m.history(3, testShard, 1) })
		settle(time.Hour)
		if err := m.stalled(); err != nil {
			t.Errorf("while an entry waits for the journal of the first snapshot: %v", err)
		}
		m.completeBoot()
		work.Wait()

		image := m.image(t)
		slow, feed := io.Pipe()
		work.Go(func() {
			if err := m.Restore(slow); err != nil {
				t.Error(err)
			}
		})
		settle(time.Hour)
		if err := m.stalled(); err != nil {
			t.Errorf("while a snapshot is read: %v", err)
		}
		_, err := io.Copy(feed, image)
		_ = feed.CloseWithError(err)
		work.Wait()
	})
}

func TestStalled_Proposer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader := newCluster(t, 1).start()
		resume := make(chan struct{})
		var call sync.WaitGroup
		call.Go(func() {
			_, _ = leader.group.Submit(t.Context(), Task{Prepare: func(context.Context, func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
				<-resume
				return &wallet.Read{}, nil, nil
			}})
		})
		settle(32 * time.Second)
		if leader.group.Stalled() == nil {
			t.Error("a stuck proposer is not reported")
		}
		close(resume)
		call.Wait()
		if err := leader.group.Stalled(); err != nil {
			t.Errorf("after the proposer has resumed: %v", err)
		}
	})
}
