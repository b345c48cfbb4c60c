package consensus

import (
	"context"
	"fmt"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// TestHeartbeat_OvertakesTheVote: a deposed leader hears of the next one by its
// heartbeats first, while it makes an entry, because all other calls are slow. Whatever
// becomes of that entry, all replicas hold the same.
func TestHeartbeat_OvertakesTheVote(t *testing.T) {
	tier.CI(t)
	for seed := range uint64(6) {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 1000+seed)
			c.detour = &detour{}
			none := func(string, string) time.Duration { return 0 }
			c.detour.late.Store(&none)
			old := c.start()
			id := wallet.ID{1, 1}
			old.must(openWallet(id))
			settle(2 * time.Second)
			slow := time.Now().Add(400 * time.Millisecond)
			late := func(from, to string) time.Duration {
				if from == old.name || to == old.name {
					return time.Until(slow)
				}
				return 0
			}
			c.detour.late.Store(&late)
			settle(60 * time.Millisecond)
			term := old.group.raft.CurrentTerm()
			deposited := make(chan error, 1)
			go func() {
				_, err := old.submit(Task{Wallet: id, Prepare: func(context.Context, func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
					for began := time.Now(); old.group.raft.CurrentTerm() == term && time.Since(began) < 300*time.Millisecond; {
						settle(100 * time.Microsecond)
					}
					return &wallet.Deposit{Cash: cash(id, "overtaken", 1000)}, nil, nil
				}})
				deposited <- err
			}()
			settle(time.Millisecond)
			next := c.other(old.name)
			if err := old.group.transport.TimeoutNow(raftID(next), raftAddress(next), strictraft.StandNow(old.name), &raft.TimeoutNowResponse{}); err != nil {
				t.Fatal(err)
			}
			if err := <-deposited; err == nil {
				t.Error("a deposed leader acknowledged a deposit")
			}
			settle(time.Second)
			leader := c.leader("")
			if now := leader.group.raft.CurrentTerm(); now <= term {
				t.Fatalf("nobody else was elected: term %d, then %d", term, now)
			}
			for i := range 5 {
				leader.must(deposit(id, fmt.Sprint("after", i), 1))
			}
			c.agree()
		})
	}
}

// beaten is a transport in memory that hands heartbeats to their handler, as one over a
// network does.
type beaten struct {
	*raft.InmemTransport
	handle func(raft.RPC)
}

func (b *beaten) SetHeartbeatHandler(handle func(raft.RPC)) {
	if b.handle == nil {
		b.handle = handle
	}
}

// slowTerms is a stable store that takes a while to store a term.
type slowTerms struct {
	*raft.InmemStore
	// storing gets each term before it is stored.
	storing chan uint64

	mu   sync.Mutex
	back bool // a term was stored below the one before
}

func (s *slowTerms) SetUint64(key []byte, value uint64) error {
	if string(key) == "CurrentTerm" {
		s.storing <- value
		settle(20 * time.Millisecond)
		before, _ := s.GetUint64(key)
		s.mu.Lock()
		s.back = s.back || value < before
		s.mu.Unlock()
	}
	return s.InmemStore.SetUint64(key, value)
}

// lone is one replica of three whose peers are the test itself.
type lone struct {
	*Replica
	t      *testing.T
	trans  *beaten
	stable *slowTerms
	other  *raft.InmemTransport // the peer "other"; "old" leads
}

func newLone(t *testing.T) *lone {
	t.Helper()
	stable := &slowTerms{InmemStore: raft.NewInmemStore(), storing: make(chan uint64, 64)}
	l := loneOn(t, raft.NewInmemStore(), stable, &raft.MockFSM{})
	l.stable = stable
	t.Cleanup(l.stop)
	return l
}

// loneOn starts the replica on stores that may have been one's before.
func loneOn(t *testing.T, logs raft.LogStore, stable raft.StableStore, fsm raft.FSM) *lone {
	t.Helper()
	return loneWith(t, logs, stable, raft.NewInmemSnapshotStore(), fsm)
}

func loneWith(t *testing.T, logs raft.LogStore, stable raft.StableStore, snaps raft.SnapshotStore, fsm raft.FSM) *lone {
	t.Helper()
	address, inner := raft.NewInmemTransport("x")
	_, old := raft.NewInmemTransport("old")
	_, other := raft.NewInmemTransport("other")
	for _, peer := range []*raft.InmemTransport{old, other} {
		peer.Connect(address, inner)
		inner.Connect(peer.LocalAddr(), peer)
	}
	l := &lone{t: t, trans: &beaten{InmemTransport: inner}, other: other}
	timers := testTimers()
	timers.Heartbeat, timers.Election, timers.Lease = time.Second, time.Second, time.Second
	var err error
	l.Replica, err = StartRaft(RaftConfig{
		Node: "x", Voters: []string{"old", "other", "x"}, Timers: timers,
		Logs: logs, Stable: stable, Snapshots: snaps, Transport: l.trans,
	}, fsm)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func (l *lone) stop() {
	l.Stop()
	if err := l.Raft.Shutdown().Error(); err != nil {
		l.t.Error(err)
	}
}

func header(from string) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(from), Addr: []byte(from)}
}

// snapshotOf is a call of a leader of term 7 with a snapshot of ten bytes.
func snapshotOf(leader string) *raft.InstallSnapshotRequest {
	return &raft.InstallSnapshotRequest{
		RPCHeader: header(leader), SnapshotVersion: 1, Term: 7, LastLogIndex: 50, LastLogTerm: 7, Size: 10,
		Configuration: raft.EncodeConfiguration(raft.Configuration{}), ConfigurationIndex: 1,
	}
}

// beat is a heartbeat of the old leader, of term 7.
func (l *lone) beat() {
	l.trans.handle(raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: header("old"), Term: 7}, RespChan: make(chan raft.RPCResponse, 1)})
}

// stores waits until the replica begins to store a term.
func (l *lone) stores(term uint64) {
	for got := range l.stable.storing {
		if got == term {
			return
		}
	}
}

// granted asks for a pre-vote for a peer with a longer log.
func (l *lone) granted() bool {
	l.t.Helper()
	var answer raft.RequestPreVoteResponse
	request := &raft.RequestPreVoteRequest{RPCHeader: header("other"), Term: l.Raft.CurrentTerm() + 1, LastLogIndex: 100, LastLogTerm: 7}
	if err := l.other.RequestPreVote("x", "x", request, &answer); err != nil {
		l.t.Error(err)
	}
	return answer.Granted
}

// TestHeartbeat_WhileStanding: the last heartbeats of a leader arrive while a follower
// stands for election and stores its new term. The stored term does not go back, and the
// follower does not keep the dead leader.
func TestHeartbeat_WhileStanding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone(t)
		l.beat()
		l.stores(7)
		settle(100 * time.Millisecond)
		if err := l.other.TimeoutNow("x", "x", strictraft.StandNow("x"), &raft.TimeoutNowResponse{}); err != nil {
			t.Fatal(err)
		}
		l.stores(8)
		go l.beat()
		settle(5 * time.Second)
		if !l.granted() {
			leader := l.Raft.Leader()
			t.Errorf("a replica in state %s that knows %q as the leader refuses the better candidate", l.Raft.State(), leader)
		}
		if l.stable.back {
			t.Error("the stored term went back")
		}
	})
}

// TestHeartbeat_WhileLoopWaits: a follower whose disk takes its time answers the leader
// that it follows, and nobody else.
func TestHeartbeat_WhileLoopWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone(t)
		l.beat()
		l.stores(7)
		settle(100 * time.Millisecond)
		reader, writer := io.Pipe()
		go func() { // raft's loop reads a snapshot that does not come on
			_ = l.other.InstallSnapshot("x", "x", snapshotOf("old"), &raft.InstallSnapshotResponse{}, reader)
		}()
		settle(100 * time.Millisecond)
		for name, tc := range map[string]struct {
			from     string
			term     uint64
			answered bool
		}{"its leader": {"old", 7, true}, "another in that term": {"other", 7, false}, "a newer term": {"old", 9, false}} {
			answer := make(chan raft.RPCResponse, 1)
			go l.trans.handle(raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: header(tc.from), Term: tc.term}, RespChan: answer})
			settle(10 * time.Millisecond)
			if (len(answer) == 1) != tc.answered {
				t.Errorf("%s: answered %v", name, len(answer) == 1)
			}
		}
		_ = writer.Close()
		settle(time.Second)
	})
}

// TestHeartbeat_DeadWhileLoopWaits: a follower's loop is busy while its leader still beats,
// then dies. Once the loop is free the follower does not take the last heartbeats for new.
func TestHeartbeat_DeadWhileLoopWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone(t)
		l.beat()
		l.stores(7)
		settle(100 * time.Millisecond)
		reader, writer := io.Pipe()
		go func() { // raft's loop reads a snapshot that does not come on
			_ = l.other.InstallSnapshot("x", "x", snapshotOf("old"), &raft.InstallSnapshotResponse{}, reader)
		}()
		for range 20 {
			settle(100 * time.Millisecond)
			l.beat()
		}
		settle(20 * time.Second)
		_ = writer.Close()
		settle(100 * time.Millisecond)
		if !l.granted() {
			t.Errorf("it keeps %q, which has been silent for 20 s", l.Raft.Leader())
		}
	})
}
