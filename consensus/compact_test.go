package consensus

import (
	"bytes"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// TestGroup_CompactsByBytes: fat entries make a snapshot worthwhile long before
// their number does, and leave as few of them in the log as weigh as much.
func TestGroup_CompactsByBytes(t *testing.T) {
	tier.CI(t)
	for _, kind := range []storage.LogKind{storage.LogBolt, storage.LogSegments} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 80)
			c.kind = kind
			for _, name := range c.names {
				timers := LAN()
				timers.SnapshotBytes, timers.SnapshotEntries, timers.TrailingEntries = 64<<10, 1<<30, 1<<20
				c.timers[name] = timers
			}
			c.builds = map[string]uint8{"a": wallet.Version, "b": wallet.Version, "c": wallet.Version}
			leader := c.start()
			poll.Until(t, "the newest version", time.Minute, func() bool { return leader.version() == wallet.Version })
			id := testWallet(1)
			leader.must(openWallet(id))
			reason := string(bytes.Repeat([]byte("x"), 200))
			for i := range 800 {
				op := &wallet.Deposit{Cash: cash(id, fmt.Sprint("d", i), 1)}
				op.Reason = reason
				leader.must(Propose(id, op))
			}
			c.agree()
			for _, name := range c.names {
				n := c.nodes[name]
				snaps, err := n.group.cfg.Snapshots.List()
				if err != nil || len(snaps) == 0 {
					t.Fatalf("%s took no snapshot: %v", name, err)
				}
				first, err := n.store.Group(testShard).FirstIndex()
				if err != nil {
					t.Fatal(err)
				}
				if kept := n.group.raft.LastIndex() - first; kept > 700 || kept < minTrailing {
					t.Errorf("%s keeps %d entries", name, kept)
				}
			}
			// From its checkpoint and the log that is left.
			victim := c.other(leader.name)
			c.crash(victim.name, 0)
			leader.must(deposit(id, "last", 1))
			c.restart(victim.name)
			if victim.group.machine.imageBytes.Load() == 0 {
				t.Error("a replica that started from a snapshot does not know its size")
			}
			c.agree()
		})
	}
}

// TestMachine_AsksForSnapshot: thin entries bound a replay by their number, fat ones by their
// weight, and a great state is not written for a small share of it.
func TestMachine_AsksForSnapshot(t *testing.T) {
	for name, tc := range map[string]struct {
		entryBytes int
		imageBytes uint64
		after      int
	}{
		"thin entries":              {256, 1 << 20, 16_384},
		"fat entries":               {64 << 10, 1 << 20, 1024},
		"thin entries, great state": {256, 100 << 20, 102_400},
		"fat entries, great state":  {64 << 10, 1 << 30, 4096},
	} {
		m := newMachine(&Config{Timers: Timers{SnapshotBytes: defaultSnapshotBytes}}, t.Context())
		m.imageBytes.Store(tc.imageBytes)
		entries := 0
		for ; len(m.full) == 0; entries++ {
			m.count(tc.entryBytes)
		}
		if entries != tc.after {
			t.Errorf("%s: a snapshot after %d entries, not %d", name, entries, tc.after)
		}
	}
}

// TestLong_CompactsInReplay: a start that replays a long log takes one snapshot, long before
// Raft's timer, and the next start goes on from it.
func TestLong_CompactsInReplay(t *testing.T) {
	tier.Long(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 82)
		c.segment, c.names = 4096, []string{"a"}
		c.allTimers(LAN())
		n := c.start()
		n.group.machine.imageBytes.Store(1 << 40) // this run takes none
		id := testWallet(1)
		n.must(openWallet(id))
		for i := range replayEntries + 2000 {
			n.must(deposit(id, fmt.Sprint("d", i), 1))
		}
		before := c.agree()
		c.close("a")
		c.open("a")
		n = c.leader("")
		settle(time.Second)
		if snaps, err := n.group.cfg.Snapshots.List(); err != nil || len(snaps) != 1 {
			t.Errorf("%d snapshots, %v", len(snaps), err)
		}
		c.crash("a", 0)
		c.restart("a")
		c.leader("")
		if after := c.agree(); after.Seq < before.Seq || len(n.fatals()) > 0 {
			t.Errorf("from its snapshot: %+v, before %+v, %v", after, before, n.fatals())
		}
	})
}

// TestGroup_Sums: they are those of one moment, of either form of the state.
func TestGroup_Sums(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 81)
		leader := c.start()
		check := func() {
			t.Helper()
			head, sums, err := leader.group.Sums()
			if err != nil || head.Seq == 0 || len(sums) != 1 || sums[0].SumMinor != 0 || sums[0].Currency != "EUR" {
				t.Errorf("%+v, %+v, %v", head, sums, err)
			}
		}
		leader.must(openWallet(testWallet(1)))
		leader.must(deposit(testWallet(1), "d", 7))
		check()
		c.mu.Lock()
		c.builds = map[string]uint8{"a": wallet.Version, "b": wallet.Version, "c": wallet.Version}
		c.mu.Unlock()
		leader.must(Propose(wallet.ID{}, &wallet.Activate{Version: wallet.Version}))
		leader.must(deposit(testWallet(1), "e", 7))
		check()
		c.agree()
	})
}
