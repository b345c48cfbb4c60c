package consensus

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

// TestGroup_Install brings back a replica that lost its disk after the log was
// cut: it needs a snapshot and the sealed segments, which fail to come at first.
func TestGroup_Install(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 30)
		c.segment = 16
		leader := c.start()
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		lost := c.other(leader.name)
		c.crash(lost.name, 0)
		// The log is cut at the snapshot before the newest one.
		for i := range 200 {
			leader.must(deposit(id, fmt.Sprintf("d%d", i), 1))
			if i%100 == 99 {
				if err := leader.group.Snapshot(); err != nil {
					t.Fatal(err)
				}
			}
		}
		if first, err := leader.store.Group(testShard).FirstIndex(); err != nil || first < 50 {
			t.Fatalf("the log begins at %d, %v: nothing was cut", first, err)
		}
		if err := os.RemoveAll(lost.dir); err != nil {
			t.Fatal(err)
		}
		c.refuse = 3
		c.restart(lost.name)
		poll.Until(t, "the replica installs the snapshot", time.Minute, func() bool {
			var seq uint64
			lost.group.View(func(s *wallet.Shard) { seq = s.Head().Seq })
			return seq >= 200
		})
		c.agree()
		awaitHistory(t, lost)
		if c.refuse != 0 || c.segments == 0 {
			t.Errorf("%d refusals left, %d segments fetched", c.refuse, c.segments)
		}
		sameJournal(t, leader, lost)
		if f := lost.fatals(); len(f) != 0 {
			t.Error(f)
		}
		leader.must(deposit(id, "after", 1))
		c.agree()
	})
}

// TestGroup_InstallBesideDamage: the voter that is asked first has a damaged copy of a
// segment, and the replica gets it from another one.
func TestGroup_InstallBesideDamage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 30)
		c.segment = 16
		leader := c.start()
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		lost := c.other(leader.name)
		c.crash(lost.name, 0)
		for i := range 200 {
			leader.must(deposit(id, fmt.Sprintf("d%d", i), 1))
			if i%100 == 99 {
				if err := leader.group.Snapshot(); err != nil {
					t.Fatal(err)
				}
			}
		}
		first := slices.DeleteFunc(leader.group.Voters(), func(v string) bool { return v == lost.name })[0]
		flipByte(t, filepath.Join(c.nodes[first].store.JournalDir(testShard), fmt.Sprintf("%020d.seg", 17)))
		if err := os.RemoveAll(lost.dir); err != nil {
			t.Fatal(err)
		}
		c.restart(lost.name)
		c.agree()
		poll.Until(t, "the journal is complete", time.Minute, func() bool { last, _ := lost.journal.Last(); return last >= 200 })
		awaitHistory(t, lost)
		if err := lost.journal.Verify(t.Context(), func(context.Context) error { return nil }); err != nil {
			t.Error(err)
		}
		checkFatal(t, c)
	})
}

func (n *simNode) SegmentIndex(_ context.Context, _ uint32, voter string, request []byte) ([]byte, error) {
	if n.Healthy(voter) == 0 {
		return nil, errors.New("the voter is down")
	}
	return n.c.nodes[voter].journal.ServeIndex(request)
}

func awaitHistory(t *testing.T, n *simNode) {
	t.Helper()
	poll.Until(t, n.name+" fetches its missing segments", time.Minute, func() bool { return len(n.journal.Unavailable()) == 0 })
}

// sameJournal compares every record of two replicas.
func sameJournal(t *testing.T, a, b *simNode) {
	t.Helper()
	last, _ := a.journal.Last()
	for seq := uint64(1); seq <= last; seq++ {
		ra, errA := a.journal.Get(seq)
		rb, errB := b.journal.Get(seq)
		if errA != nil || errB != nil || ra.Hash() != rb.Hash() || string(ra.Input) != string(rb.Input) {
			t.Fatalf("record %d: %v on %s, %v on %s", seq, errA, a.name, errB, b.name)
		}
	}
}

// TestGroup_BootWithoutSegments is a crash between receiving a snapshot and
// receiving its segments: the replica applies entries and takes snapshots without them,
// and fetches them once a voter responds.
func TestGroup_BootWithoutSegments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 31)
		c.segment = 16
		leader := c.start()
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		lost := c.other(leader.name)
		for i := range 60 {
			leader.must(deposit(id, fmt.Sprintf("d%d", i), 1))
		}
		c.agree()
		if err := lost.group.Snapshot(); err != nil {
			t.Fatal(err)
		}
		c.crash(lost.name, -1)
		if err := os.RemoveAll(lost.store.JournalDir(testShard)); err != nil {
			t.Fatal(err)
		}
		c.refuse = 1 << 30
		c.restart(lost.name)
		leader.must(deposit(id, "more", 1))
		c.agree()
		var missing *journal.MissingError
		if _, err := lost.journal.Get(1); !errors.As(err, &missing) {
			t.Errorf("reading a segment that no voter has supplied: %v", err)
		}
		if err := lost.group.Snapshot(); err != nil {
			t.Error(err)
		}
		c.mu.Lock()
		c.refuse = 0
		c.mu.Unlock()
		awaitHistory(t, lost)
		sameJournal(t, leader, lost)

		// Down again while it still asks: Close does not wait for the peers.
		c.crash(lost.name, -1)
		if err := os.RemoveAll(lost.store.JournalDir(testShard)); err != nil {
			t.Fatal(err)
		}
		c.refuse = 1 << 30
		c.restart(lost.name)
		settle(time.Second)
		c.close(lost.name)
		if f := lost.fatals(); len(f) != 0 {
			t.Error(f)
		}
	})
}

// TestOpen_DamagedSnapshot: where the newest snapshot is damaged, the replica starts
// from the one before, whose entries are still in the log, and misses nothing.
func TestOpen_DamagedSnapshot(t *testing.T) {
	for _, kind := range []storage.LogKind{storage.LogBolt, storage.LogSegments} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 32)
			c.kind, c.guarded = kind, true
			leader := c.start()
			id := wallet.ID{1, 1}
			leader.must(openWallet(id))
			n := c.other(leader.name)
			for i := range 180 {
				leader.must(deposit(id, fmt.Sprintf("d%d", i), 1))
				if i%60 == 59 {
					c.agree()
					if err := n.group.Snapshot(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
						t.Fatal(err)
					}
				}
			}
			c.close(n.name)
			dir := n.store.SnapshotDir(testShard)
			store, err := raft.NewFileSnapshotStoreWithLogger(dir, 2, hclog.NewNullLogger())
			if err != nil {
				t.Fatal(err)
			}
			snaps, err := store.List()
			if err != nil || len(snaps) != 2 || snaps[0].Index == snaps[1].Index {
				t.Fatalf("snapshots %+v, %v", snaps, err)
			}
			flipByte(t, filepath.Join(dir, "snapshots", snaps[0].ID, "state.bin"))
			c.restart(n.name)
			c.agree()
			leader.must(deposit(id, "after", 1))
			c.agree()
			sameJournal(t, leader, n)
			checkFatal(t, c)

			// With no snapshot that is whole the replica says so instead of guessing.
			c.close(n.name)
			for _, s := range snaps {
				if err := os.Truncate(filepath.Join(dir, "snapshots", s.ID, "state.bin"), 10); err != nil {
					t.Fatal(err)
				}
			}
			if err := c.tryOpen(n.name); err == nil || !strings.Contains(err.Error(), "any existing snapshots") {
				t.Errorf("opened with %v", err)
			}
		})
	}
}

// flipByte changes one bit in the middle of a file.
func flipByte(t *testing.T, path string) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	b[len(b)/2] ^= 1
	if err := os.Chmod(path, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
}
