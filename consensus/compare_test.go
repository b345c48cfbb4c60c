package consensus

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

func (n *simNode) compare() *CompareConfig {
	return &CompareConfig{
		Ask: func(ctx context.Context, node string, question []byte) ([]byte, error) {
			return n.rpc.Call(ctx, node, "compare", question)
		},
		OnDiffers: func(d Difference) {
			n.c.mu.Lock()
			defer n.c.mu.Unlock()
			n.differs = append(n.differs, d)
		},
		Undecided: n.undecided,
		OnDoubt: func(d *Difference) {
			n.c.mu.Lock()
			defer n.c.mu.Unlock()
			n.doubt = d
		},
		OnStill: func(behind uint64) {
			n.c.mu.Lock()
			defer n.c.mu.Unlock()
			n.still = append(n.still, behind)
		},
	}
}

func (n *simNode) found() []Difference {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	return slices.Clone(n.differs)
}

func (n *simNode) stood() []uint64 {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	return slices.Clone(n.still)
}

// bentLog keeps other entries than it was given.
type bentLog struct {
	storage.GroupLog
	bend func(*raft.Log)
}

func (b bentLog) StoreLogs(logs []*raft.Log) error {
	kept := make([]*raft.Log, len(logs))
	for i, l := range logs {
		own := *l
		own.Data = bytes.Clone(l.Data)
		b.bend(&own)
		kept[i] = &own
	}
	return b.GroupLog.StoreLogs(kept)
}

func (b bentLog) StoreLog(l *raft.Log) error { return b.StoreLogs([]*raft.Log{l}) }

func (c *cluster) bent(n *simNode) storage.GroupLog {
	logs := n.store.Group(testShard)
	if c.bend == nil {
		return logs
	}
	return bentLog{logs, func(l *raft.Log) { c.bend(n.name, l) }}
}

// respell has the named nodes keep another transaction id than the one that was
// committed: another content under the same index and term.
func respell(as map[string]string) func(string, *raft.Log) {
	return func(node string, l *raft.Log) {
		if other := as[node]; other != "" {
			l.Data = bytes.Replace(l.Data, []byte("respelled"), []byte(other), 1)
		}
	}
}

// differing starts three nodes and has them hold what respell makes of one deposit.
func differing(t *testing.T, seed uint64, as func(leader string, followers []string) map[string]string) (*cluster, *simNode, []string) {
	t.Helper()
	c := newCluster(t, seed)
	keep := map[string]string{}
	bend := respell(keep)
	c.bend = func(node string, l *raft.Log) {
		c.mu.Lock()
		defer c.mu.Unlock()
		bend(node, l)
	}
	leader := c.start()
	followers := slices.DeleteFunc(slices.Clone(c.names), func(n string) bool { return n == leader.name })
	id := wallet.ID{1, 1}
	leader.must(openWallet(id))
	c.mu.Lock()
	for node, other := range as(leader.name, followers) {
		keep[node] = other
	}
	c.mu.Unlock()
	leader.must(deposit(id, "respelled", 500))
	return c, leader, followers
}

// A follower that holds another entry than its leader is out within a second of
// applying it, and the others go on.
func TestCompare_Follower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, followers := differing(t, 41, func(_ string, f []string) map[string]string { return map[string]string{f[0]: "respelt-1"} })
		other := c.nodes[followers[0]]
		// The next entry tells the followers that this one is committed.
		leader.must(deposit(wallet.ID{1, 1}, "d2", 1))
		poll.Until(t, "the replica that differs is found", time.Second, func() bool { return len(other.found()) == 1 })
		d := other.found()[0]
		if !d.Decided() || !slices.Contains(d.Agree, leader.name) || slices.Contains(d.Agree, other.name) || d.Own == d.Majority {
			t.Errorf("found %+v", d)
		}
		poll.Until(t, "it votes no more", 5*time.Second, func() bool { return other.group.raft.State() == raft.Shutdown })
		if _, err := other.submit(deposit(wallet.ID{1, 1}, "d3", 1)); err == nil {
			t.Error("it still answers")
		}
		for i := range 20 {
			leader.must(deposit(wallet.ID{1, 1}, fmt.Sprint("after-", i), 1))
		}
		settle(3 * time.Second)
		if n := len(leader.found()) + len(c.nodes[followers[1]].found()); n > 0 || !leader.group.Leads() {
			t.Errorf("%d of the replicas that agree went too", n)
		}
		if d := leader.doubted(); d != nil {
			t.Errorf("a restart would stop the leader for %v", d)
		}
	})
}

// rewritten is a snapshot of a shard in which an amount is another one, each section
// sealed anew.
func rewritten(t *testing.T, snapshot []byte, from, to int64) []byte {
	t.Helper()
	const header = len("ERSHARD") + 1
	old, other := binary.AppendVarint(nil, from), binary.AppendVarint(nil, to)
	if !bytes.Contains(snapshot, old) {
		t.Fatal("the amount is not in the snapshot")
	}
	out, rest := bytes.Clone(snapshot[:header]), snapshot[header:]
	for len(rest) > 0 {
		kind := rest[0]
		length, n := binary.Uvarint(rest[1:])
		body := rest[1+n:][:length]
		rest = rest[1+n+int(length)+4:]
		body = bytes.ReplaceAll(body, old, other)
		out = binary.AppendUvarint(append(out, kind), uint64(len(body)))
		out = append(out, body...)
		out = binary.BigEndian.AppendUint32(out, crc32.Checksum(append([]byte{kind}, body...), crc32.MakeTable(crc32.Castagnoli)))
	}
	return out
}

// A balance that changes in a replica's memory is found with the next operation of that
// wallet.
func TestCompare_ChangedMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 45)
		leader := c.start()
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		leader.must(deposit(id, "d1", 123_456_789))
		c.agree()
		other := c.other(leader.name)
		m := other.group.machine
		m.mu.Lock()
		changed, err := wallet.Restore(rewritten(t, m.shard.Snapshot(), 123_456_789, 123_456_790))
		if err == nil {
			m.shard = changed
		}
		m.mu.Unlock()
		if err != nil {
			t.Fatal(err)
		}
		leader.must(deposit(id, "d2", 1))
		leader.must(deposit(id, "d3", 1))
		poll.Until(t, "the replica that differs is found", time.Second, func() bool { return len(other.found()) == 1 })
		if d := other.found()[0]; !d.Decided() || slices.Contains(d.Agree, other.name) {
			t.Errorf("found %+v", d)
		}
		if a := leader.must(deposit(id, "d4", 1)); a.BalanceMinor != 123_456_792 {
			t.Errorf("the others have %d", a.BalanceMinor)
		}
	})
}

// A leader that holds something else than both followers loses its office.
func TestCompare_Leader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, followers := differing(t, 42, func(_ string, f []string) map[string]string {
			return map[string]string{f[0]: "respelt-1", f[1]: "respelt-1"}
		})
		_, _ = leader.submit(deposit(wallet.ID{1, 1}, "d2", 1))
		poll.Until(t, "the leader that differs is found", 2*time.Second, func() bool { return len(leader.found()) == 1 })
		if d := leader.found()[0]; !slices.Equal(d.Agree, followers) {
			t.Errorf("found %+v, want %v to agree", d, followers)
		}
		next := c.leader(leader.name)
		next.must(deposit(wallet.ID{1, 1}, "d3", 1))
		if n := len(c.nodes[followers[0]].found()) + len(c.nodes[followers[1]].found()); n > 0 {
			t.Errorf("%d of the replicas that agree went too", n)
		}
	})
}

// Where nobody can know who is right, nobody goes on.
func TestCompare_NoMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, _ := differing(t, 43, func(_ string, f []string) map[string]string {
			return map[string]string{f[0]: "respelt-1", f[1]: "respelt-2"}
		})
		_, _ = leader.submit(deposit(wallet.ID{1, 1}, "d2", 1))
		for _, name := range c.names {
			n := c.nodes[name]
			poll.Until(t, name+" stops", 5*time.Second, func() bool { return len(n.found()) == 1 })
			if d := n.found()[0]; d.Decided() {
				t.Errorf("%s believes %+v", name, d)
			}
		}
	})
}

// A replica that takes no more entries tells so, and tells when it does again.
func TestCompare_StandsStill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 44)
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
		slow := c.other(leader.name)
		stuck.Store(&slow.name)
		for i := range 10 {
			leader.must(deposit(id, fmt.Sprint("d", i), 1))
		}
		settle(stillAfter + 2*time.Second)
		if told := slow.stood(); len(told) != 1 || told[0] == 0 {
			t.Errorf("told %v, want once how far it is behind", told)
		}
		close(free)
		poll.Until(t, "it moves again", 5*time.Second, func() bool { told := slow.stood(); return len(told) == 2 && told[1] == 0 })
		if n := len(slow.found()); n > 0 {
			t.Errorf("it is taken for one that differs: %v", slow.found())
		}
	})
}

// A replica that had nothing to do for a while does not stand still when the next entry
// is on its way to it.
func TestCompare_AfterQuiet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 46)
		timers := testTimers()
		timers.Commit = 500 * time.Millisecond // as nodes have it
		c.allTimers(timers)
		leader := c.start()
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		for i := range 4 {
			settle(stillAfter + time.Duration(i)*300*time.Millisecond)
			leader.must(deposit(id, fmt.Sprint("d", i), 1))
		}
		c.agree()
		settle(2 * time.Second)
		for _, name := range c.names {
			if told := c.nodes[name].stood(); len(told) > 0 {
				t.Errorf("%s told %v", name, told)
			}
		}
	})
}

// TestTrail_HalfAnEntry: a build that is too old for the second operation of an entry
// stops. It does not say that it stood between the two, where no other replica ever was.
func TestTrail_HalfAnEntry(t *testing.T) {
	m, fatal := testMachine(t)
	close(m.complete)
	m.history(3, testShard, 1)
	before, _ := m.hashes.newest()
	e := wallet.Entry{Version: 1, Proposer: "a", Salt: wallet.Hash{2}, Ops: []wallet.Op{
		&wallet.Clock{ReadingsMS: []int64{2000}}, &wallet.Activate{Version: wallet.Version + 1},
	}}
	m.Apply(&raft.Log{Type: raft.LogCommand, Index: 3, Term: 1, Data: e.Encode()})
	if *fatal == nil {
		t.Fatal("it goes on")
	}
	if after, _ := m.hashes.newest(); before.Seq != 3 || after != before {
		t.Errorf("it stood at %+v and says %+v", before, after)
	}
}
