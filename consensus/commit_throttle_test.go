package consensus

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// slowMachine takes a millisecond for an entry.
type slowMachine struct {
	raft.MockFSM
	applied atomic.Int64
}

func (s *slowMachine) Apply(*raft.Log) any {
	settle(time.Millisecond)
	s.applied.Add(1)
	return nil
}

// applying is a replica that came back and was told that its log of so many entries is
// committed.
func applying(t *testing.T, entries int) (*lone, *slowMachine) {
	t.Helper()
	logs, stable, machine := raft.NewInmemStore(), raft.NewInmemStore(), &slowMachine{}
	voters := raft.Configuration{Servers: []raft.Server{{ID: "old", Address: "old"}, {ID: "other", Address: "other"}, {ID: "x", Address: "x"}}}
	log := []*raft.Log{{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(voters)}}
	for i := range entries {
		log = append(log, &raft.Log{Index: uint64(i + 2), Term: 6})
	}
	if err := logs.StoreLogs(log); err != nil {
		t.Fatal(err)
	}
	if err := stable.SetUint64([]byte("CurrentTerm"), 7); err != nil {
		t.Fatal(err)
	}
	l, last := loneOn(t, logs, stable, machine), uint64(entries+1)
	t.Cleanup(l.stop)
	call := &raft.AppendEntriesRequest{RPCHeader: header("old"), Term: 7, PrevLogEntry: last, PrevLogTerm: 6, LeaderCommitIndex: last}
	go func() { _ = l.other.AppendEntries("x", "x", call, &raft.AppendEntriesResponse{}) }()
	return l, machine
}

// TestPortion_Votes: a replica that came back has a long log to apply when its leader
// dies. It gives its vote meanwhile.
func TestPortion_Votes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, machine := applying(t, 20_000)
		settle(3 * time.Second)
		if !l.granted() {
			t.Errorf("it keeps %q, which has been silent for three seconds", l.Raft.Leader())
		}
		if n := machine.applied.Load(); n == 0 || n == 20_000 {
			t.Errorf("%d entries were applied by then", n)
		}
	})
}

// TestPortion_AsFast: a leader that is well and has nothing new lets such a replica apply
// as fast as it can.
func TestPortion_AsFast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, machine := applying(t, 10_000)
		for range 110 {
			settle(100 * time.Millisecond)
			l.beat()
		}
		if n := machine.applied.Load(); n != 10_000 {
			t.Errorf("%d of 10,000 entries were applied after 11 s of work for 10 s", n)
		}
	})
}
