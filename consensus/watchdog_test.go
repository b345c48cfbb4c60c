package consensus

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// watched gives every node a watchdog and returns what ends them.
func (c *cluster) watched() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{}, len(c.names))
	for _, name := range c.names {
		n := c.nodes[name]
		go func() {
			defer func() { done <- struct{}{} }()
			Watch(ctx, WatchdogConfig{Lag: n.store.Lag, Groups: []*Group{n.group}, Logger: testLogger(c.t, name), OnFatal: n.onFatal})
		}()
	}
	return func() {
		cancel()
		for range c.names {
			<-done
		}
	}
}

// write keeps one client's deposits coming to whoever leads and returns the
// longest time between two that were acknowledged.
func (c *cluster) write(id wallet.ID, until <-chan struct{}) (longest time.Duration, acknowledged int64) {
	last := time.Now()
	for i := 0; ; i++ {
		key := "w" + time.Duration(i).String()
		for decided := false; !decided; {
			select {
			case <-until:
				return longest, acknowledged
			default:
			}
			for _, name := range c.names {
				n := c.nodes[name]
				if !c.alive(n) || !n.group.Leads() {
					continue
				}
				ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
				_, err := n.group.Submit(ctx, deposit(id, key, 1))
				cancel()
				if err == nil {
					longest, last, decided = max(longest, time.Since(last)), time.Now(), true
					acknowledged++
					break
				}
			}
			settle(5 * time.Millisecond)
		}
	}
}

// A leader whose disk becomes slow gives its office to a voter whose disk is
// well, and nothing that was acknowledged is lost.
func TestWatch_SlowDisk(t *testing.T) {
	tier.CI(t)
	for name, kind := range map[string]storage.LogKind{"bolt": storage.LogBolt, "segments": storage.LogSegments} {
		t.Run(name, func(t *testing.T) { losesOffice(t, kind) })
	}
}

func losesOffice(t *testing.T, kind storage.LogKind) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 260)
		c.kind = kind
		c.fault = c.stalling
		c.allTimers(quick())
		leader := c.start()
		id := wallet.ID{1, 1}
		c.wallet(id)
		stop := c.watched()
		defer stop()
		settle(5 * time.Second)
		until := make(chan struct{})
		type outcome struct {
			longest time.Duration
			count   int64
		}
		written := make(chan outcome, 1)
		go func() {
			longest, count := c.write(id, until)
			written <- outcome{longest, count}
		}()
		settle(time.Second)
		c.slow(leader.name, 800*time.Millisecond)
		poll.Until(t, "another voter leads", 2*time.Second, func() bool {
			for _, name := range c.names {
				if name != leader.name && c.nodes[name].group.Leads() {
					return true
				}
			}
			return false
		})
		settle(5 * time.Second)
		if leader.group.Leads() {
			t.Error("the node with the slow disk leads again")
		}
		close(until)
		o := <-written
		t.Logf("%d deposits, longest time between two %s", o.count, o.longest)
		// The watchdog's patience, an election, and what the deposed leader's
		// clients wait for its word.
		if o.longest > time.Second {
			t.Errorf("nothing was acknowledged for %s", o.longest)
		}
		c.slow(leader.name, 0)
		if got := c.leader("").must(Propose(id, &wallet.Read{Wallet: id})).BalanceMinor; got < o.count {
			t.Errorf("%d minor units after %d acknowledged deposits of one", got, o.count)
		}
		for _, name := range c.names {
			if f := c.nodes[name].fatals(); len(f) > 0 {
				t.Errorf("%s ended: %v", name, f)
			}
		}
		c.agree()
	})
}

// A disk that does not answer at all ends the process, whether it leads or not;
// a slow one that all nodes share moves nobody in circles.
func TestWatch_HangingDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 261)
		c.fault = c.stalling
		c.allTimers(quick())
		leader := c.start()
		id := wallet.ID{1, 1}
		c.wallet(id)
		stop := c.watched()
		defer stop()
		settle(5 * time.Second)

		before := leader.group.raft.CurrentTerm()
		for _, name := range c.names {
			c.slow(name, 400*time.Millisecond)
		}
		until, written := make(chan struct{}), make(chan int64, 1)
		go func() { _, n := c.write(id, until); written <- n }()
		settle(10 * time.Second)
		if now := leader.group.raft.CurrentTerm(); now != before {
			t.Errorf("leadership moved while all disks were slow: term %d, then %d", before, now)
		}
		for _, name := range c.names {
			c.slow(name, 0)
		}
		close(until)
		if n := <-written; n < 5 {
			t.Errorf("only %d operations were acknowledged in ten seconds", n)
		}
		settle(6 * time.Second)

		victim := c.leader("")
		c.slow(victim.name, diskDead+3*time.Second)
		_, _ = victim.submit(deposit(id, "hangs", 1))
		poll.Until(t, "the process of the hanging disk is told to end", diskDead+3*time.Second, func() bool { return len(victim.fatals()) > 0 })
		c.slow(victim.name, 0)
		c.leader("").must(deposit(id, "goes on", 1))
		settle(5 * time.Second)
		c.agree()
	})
}

// If shared storage pauses, nothing is acknowledged, no voter exits, and work resumes afterwards.
func TestWatch_SharedStoragePauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 265)
		c.fault = c.stalling
		c.allTimers(quick())
		leader := c.start()
		id := wallet.ID{1, 1}
		c.wallet(id)
		defer c.watched()()
		settle(3 * time.Second)
		const pause = 15 * time.Second
		for _, name := range c.names {
			c.slow(name, pause)
		}
		ctx, cancel := context.WithTimeout(t.Context(), pause-time.Second)
		defer cancel()
		if _, err := leader.group.Submit(ctx, deposit(id, "paused", 1)); err == nil {
			t.Error("a deposit was acknowledged while no disk could write")
		}
		for _, name := range c.names {
			c.slow(name, 0)
		}
		settle(diskDead)
		for _, name := range c.names {
			if errs := c.nodes[name].fatals(); len(errs) > 0 {
				t.Fatalf("%s was told to exit: %v", name, errs)
			}
		}
		c.leader("").must(deposit(id, "paused", 1))
		c.agree()
	})
}

// A leader whose disk is slow for a moment finds no better one. It gives its office away
// the next time, when there is one.
func TestWatch_BetterDiskLater(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 262)
		c.fault = c.stalling
		c.allTimers(quick())
		leader := c.start()
		id := wallet.ID{1, 1}
		c.wallet(id)
		stop := c.watched()
		defer stop()
		until, written := make(chan struct{}), make(chan struct{})
		go func() { defer close(written); c.write(id, until) }()
		defer func() { close(until); <-written }()
		settle(5 * time.Second)
		before := leader.group.raft.CurrentTerm()
		for _, stall := range []time.Duration{400 * time.Millisecond, 0} {
			for _, name := range c.names {
				c.slow(name, stall)
			}
			settle(500 * time.Millisecond)
		}
		settle(slowFor + 5*time.Second)
		if now := leader.group.raft.CurrentTerm(); now != before {
			t.Fatalf("leadership moved while all disks were slow: term %d, then %d", before, now)
		}
		c.slow(leader.name, 800*time.Millisecond)
		poll.Until(t, "a voter with a better disk leads", 2*time.Second, func() bool { return !leader.group.Leads() })
	})
}

// All disks are slow for a while, and the leader's stays so: it gives its office away once
// there is a better one, however long it has been used to its own.
func TestWatch_SteadilySlowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 264)
		c.fault = c.stalling
		c.allTimers(quick())
		leader := c.start()
		id := wallet.ID{1, 1}
		c.wallet(id)
		stop := c.watched()
		defer stop()
		until, written := make(chan struct{}), make(chan struct{})
		go func() { defer close(written); c.write(id, until) }()
		defer func() { close(until); <-written }()
		for _, name := range c.names {
			c.slow(name, 400*time.Millisecond)
		}
		settle(20 * time.Second)
		if !leader.group.Leads() {
			t.Fatal("leadership moved while all disks were slow")
		}
		for _, name := range c.names {
			if name != leader.name {
				c.slow(name, 0)
			}
		}
		poll.Until(t, "a voter with a better disk leads", slowFor+ledFor+2*time.Second, func() bool { return !leader.group.Leads() })
	})
}

// A voter whose disk is well but that lacks much of the log cannot win. Nobody is told to
// stand where it is the only one that answers.
func TestWatch_HeirHasTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 263)
		var stuck atomic.Pointer[string]
		free := make(chan struct{})
		c.bend = func(node string, _ *raft.Log) {
			if name := stuck.Load(); name != nil && *name == node {
				<-free
			}
		}
		leader := c.start()
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		c.agree()
		behind := c.other(leader.name)
		stuck.Store(&behind.name)
		for i := range 2 * strictraft.NearEntries {
			leader.must(deposit(id, fmt.Sprint("d", i), 1))
		}
		third := c.other(leader.name, behind.name)
		c.isolate(third.name)
		if heir, ok := leader.group.stepAsideTarget(); ok {
			t.Errorf("%s, which lacks half of the log, is told to stand", heir)
		}
		c.rejoin(third.name)
		poll.Until(t, "the one that has the log is asked", 5*time.Second, func() bool { heir, _ := leader.group.stepAsideTarget(); return heir == third.name })
		close(free)
		c.agree()
	})
}

// A process that was stopped and goes on finds its last write old. That says
// nothing of the disk; it gets its time from then on.
func TestWatch_StoppedProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		began := time.Now()
		looks := 0
		fatal := make(chan time.Duration, 1)
		go Watch(ctx, WatchdogConfig{
			Lag: func() (time.Duration, time.Duration) {
				if looks++; looks == 2 {
					settle(10 * time.Second) // stopped
				}
				if looks < 2 {
					return 0, time.Millisecond
				}
				return time.Since(began), time.Millisecond
			},
			Logger:  testLogger(t, "a"),
			OnFatal: func(error) { fatal <- time.Since(began) },
		})
		got := <-fatal
		if woken := 10*time.Second + 2*lookEvery; got < woken+diskDead-lookEvery || got > woken+diskDead+3*lookEvery {
			t.Errorf("gave up %s after the start, woken after %s", got, woken)
		}
	})
}
