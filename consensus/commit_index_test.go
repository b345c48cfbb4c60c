package consensus

import (
	"fmt"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// TestShown_StaleTail: a follower has an entry that was never committed behind
// those it shares with its leader. A request that shows only the shared ones lets
// it apply no more than them, however far the leader has committed.
func TestShown_StaleTail(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guarded bool) {
		c := newCluster(t, 249)
		c.guarded, c.kind = guarded, storage.LogSegments
		leader := c.start()
		id := wallet.ID{1}
		leader.must(openWallet(id))
		for i := range 5 {
			leader.must(deposit(id, fmt.Sprintf("d%d", i), 1))
		}
		c.agree()
		follower := c.other(leader.name)
		last := leader.group.raft.LastIndex()
		var shared raft.Log
		if err := leader.group.cfg.Logs.GetLog(last, &shared); err != nil {
			t.Fatal(err)
		}
		// What a deposed leader left: the same deposit once more, of an older term.
		stale := shared
		stale.Index, stale.Term = last+1, shared.Term-1
		call := func(request *raft.AppendEntriesRequest) {
			t.Helper()
			request.RPCHeader = raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader.name), Addr: []byte(leader.name)}
			request.Term = leader.group.raft.CurrentTerm()
			var answer raft.AppendEntriesResponse
			if err := leader.group.transport.AppendEntries(raftID(follower), raftAddress(follower), request, &answer); err != nil || !answer.Success {
				t.Fatalf("%+v, %v", answer, err)
			}
		}
		call(&raft.AppendEntriesRequest{PrevLogEntry: last, PrevLogTerm: shared.Term, LeaderCommitIndex: last, Entries: []*raft.Log{&stale}})
		call(&raft.AppendEntriesRequest{PrevLogEntry: last, PrevLogTerm: shared.Term, LeaderCommitIndex: last + 1})
		if got := follower.group.raft.CommitIndex(); got != last {
			t.Errorf("the follower takes entries up to %d for committed, the leader has shown it %d", got, last)
		}
		leader.must(deposit(id, "after", 1))
		c.agree()
		if f := follower.fatals(); len(f) != 0 {
			t.Error(f)
		}
	})
}
