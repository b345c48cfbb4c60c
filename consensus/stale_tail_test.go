package consensus

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/poll"
)

// TestTail_BehindASnapshot: a deposed leader's log ends behind the next one's snapshot,
// in entries that were never committed, and that snapshot is all there is for it. It
// catches up.
func TestTail_BehindASnapshot(t *testing.T) {
	for name, kind := range map[string]storage.LogKind{"bolt": storage.LogBolt, "segments": storage.LogSegments} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, old, leader := deposed(t, 3001, kind)
				c.net.Rejoin(old.name)
				for i := range 10 {
					leader.must(deposit(testWallet(1), fmt.Sprint("n", i), 1))
					settle(100 * time.Millisecond)
				}
				c.agree()
				c.crash(old.name, 0)
				c.restart(old.name)
				c.agree()
			})
		})
	}
}

// TestTail_CrashWhileInstalled: a deposed leader's process ends while it takes in the next
// one's snapshot, which is on its disk already, beside the log it was to replace. It catches
// up after its next start.
func TestTail_CrashWhileInstalled(t *testing.T) {
	for name, kind := range map[string]storage.LogKind{"bolt": storage.LogBolt, "segments": storage.LogSegments} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, old, leader := deposed(t, 3002, kind)
				c.refuse = 1 << 30 // segments of the journal: the installation waits for them
				c.net.Rejoin(old.name)
				poll.Until(t, "the snapshot is on the deposed leader's disk", time.Minute, func() bool {
					c.mu.Lock()
					defer c.mu.Unlock()
					return c.refuse < 1<<30
				})
				c.crash(old.name, 0)
				c.refuse = 0
				c.restart(old.name)
				for i := range 10 {
					leader.must(deposit(testWallet(1), fmt.Sprint("n", i), 1))
					settle(100 * time.Millisecond)
				}
				c.agree()
			})
		})
	}
}

// deposed gives a cluster whose first leader is cut off, with a log that ends behind the
// snapshot of the present one.
func deposed(t *testing.T, seed uint64, kind storage.LogKind) (c *cluster, old, leader *simNode) {
	t.Helper()
	c = newCluster(t, seed)
	c.kind, c.segment, c.guarded = kind, 4, true
	none := testTimers()
	none.SnapshotEntries, none.TrailingEntries = 5000, 0
	c.allTimers(none)
	old = c.start()
	for i := range 10 {
		old.must(openWallet(testWallet(i)))
	}
	settle(time.Second)
	c.net.Isolate(old.name)
	for i := range 30 {
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			defer cancel()
			_, _ = old.group.Submit(ctx, deposit(testWallet(i%10), fmt.Sprint("lost", i), 7))
		}()
		old.group.raft.Barrier(time.Second) // one entry more
		settle(15 * time.Millisecond)
	}
	next := c.leader(old.name)
	next.must(deposit(testWallet(0), "new", 1))
	third := c.other(old.name, next.name)
	settle(time.Second)
	c.cutLogs(next, testWallet(0), next, third)
	// Its successor has no call under way that was made before the snapshot.
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := next.group.GiveAway(ctx); err != nil {
		t.Fatal(err)
	}
	leader = c.leader(old.name)
	first, err := leader.store.Group(testShard).FirstIndex()
	if end := old.group.raft.LastIndex(); err != nil || end <= first {
		t.Fatalf("the deposed leader's log ends at %d, the new one's begins at %d (%v): nothing to see", end, first, err)
	}
	return c, old, leader
}

// TestTail_Remembered: a deposed leader has installed a snapshot in front of the end of its
// log, and nothing has come behind it yet. A voter that it hears only now remembers the
// snapshot as acknowledged, and it is not taken for one that has lost it.
func TestTail_Remembered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, old, leader := deposed(t, 3003, storage.LogSegments)
		third := c.other(old.name, leader.name)
		settle(2 * time.Second)
		for _, n := range []*simNode{leader, third} {
			if err := n.group.Snapshot(); err != nil {
				t.Fatal(err)
			}
		}
		hellos := func(node string, pass bool) {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.isolated[node] = !pass
		}
		hellos(third.name, false)
		c.crash(old.name, 0)
		c.net.Rejoin(old.name)
		c.restart(old.name)
		c.agree()
		installed, end := leader.group.raft.LastIndex(), old.group.raft.LastIndex()
		if end <= installed {
			t.Fatalf("the snapshot ends at %d, the log before it at %d: nothing to see", installed, end)
		}
		hellos(old.name, false)
		hellos(third.name, true)
		settle(3 * time.Second)
		hellos(old.name, true)
		settle(3 * time.Second)
		if f := old.fatals(); len(f) > 0 {
			t.Errorf("it is kept out: %v", f)
		}
		leader.must(deposit(testWallet(1), "after", 1))
		c.agree()
	})
}

// prompt is a log in memory whose writes are on disk at once.
type prompt struct{ *raft.InmemStore }

func (prompt) Ticket() uint64     { return 0 }
func (prompt) Await(uint64) error { return nil }

// TestTail_AtASnapshot: the log of a deposed leader ends before, with, or behind the last
// entry of the snapshot that the next leader sends. What follows the snapshot is taken in.
func TestTail_AtASnapshot(t *testing.T) {
	for end := uint64(48); end < 53; end++ {
		t.Run(fmt.Sprint(end), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := loneOn(t, prompt{raft.NewInmemStore()}, raft.NewInmemStore(), &raft.MockFSM{})
				defer l.stop()
				own := &raft.AppendEntriesRequest{RPCHeader: header("old"), Term: 5, PrevLogEntry: 1, PrevLogTerm: 1}
				for i := uint64(2); i <= end; i++ {
					own.Entries = append(own.Entries, &raft.Log{Index: i, Term: 5, Type: raft.LogNoop})
				}
				var appended raft.AppendEntriesResponse
				if err := l.other.AppendEntries("x", "x", own, &appended); err != nil || !appended.Success {
					t.Fatalf("%+v, %v", appended, err)
				}
				snapshot, data := snapshotOf("other"), "\x90"
				snapshot.Size = int64(len(data))
				var installed raft.InstallSnapshotResponse
				if err := l.other.InstallSnapshot("x", "x", snapshot, &installed, strings.NewReader(data)); err != nil || !installed.Success {
					t.Fatalf("%+v, %v", installed, err)
				}
				for next := snapshot.LastLogIndex + 1; next < 55; next++ {
					behind := &raft.AppendEntriesRequest{
						RPCHeader: header("other"), Term: 7, PrevLogEntry: next - 1, PrevLogTerm: 7,
						Entries: []*raft.Log{{Index: next, Term: 7, Type: raft.LogNoop}},
					}
					if err := l.other.AppendEntries("x", "x", behind, &appended); err != nil || !appended.Success {
						t.Fatalf("entry %d: %+v, %v", next, appended, err)
					}
				}
				// The next leader has nothing behind the snapshot.
				newer := &raft.AppendEntriesRequest{
					RPCHeader: header("old"), Term: 9, PrevLogEntry: snapshot.LastLogIndex, PrevLogTerm: 7,
					Entries: []*raft.Log{{Index: snapshot.LastLogIndex + 1, Term: 9, Type: raft.LogNoop}},
				}
				if err := l.other.AppendEntries("x", "x", newer, &appended); err != nil || !appended.Success {
					t.Errorf("%+v, %v", appended, err)
				}
			})
		})
	}
}
