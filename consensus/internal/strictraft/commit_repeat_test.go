package strictraft

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// scriptedBatcher gives every batched heartbeat the same result, and acknowledges the others.
type scriptedBatcher struct {
	raft.Transport
	batcher
	declines bool
	err      error
}

func (b *scriptedBatcher) BatchHeartbeat(raft.ServerAddress, time.Time, func() bool, *raft.AppendEntriesRequest, *raft.AppendEntriesResponse) (bool, error) {
	return !b.declines, b.err
}

func (*scriptedBatcher) AppendEntries(raft.ServerID, raft.ServerAddress, *raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error {
	return nil
}

func TestPipeline_RepeatsTheCommitIndexWhenItMayBeNews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader, network := newLibrary(t, "a", "a"), &scriptedBatcher{}
		settle(2 * time.Second)
		tr := &Transport{Transport: network, nextHeartbeats: map[raft.ServerID]nextHeartbeat{}}
		tr.raft.Store(leader.Raft)
		tr.leads.Store(leader.held.leads.Load())
		p := &pipeline{transport: tr, id: "b"}
		request := &raft.AppendEntriesRequest{PrevLogEntry: 5, PrevLogTerm: 2, LeaderCommitIndex: 4}
		beat := func(declines bool, err error) {
			network.declines, network.err = declines, err
			_ = tr.AppendEntries("b", "b", &raft.AppendEntriesRequest{Term: leader.CurrentTerm()}, &raft.AppendEntriesResponse{})
			settle(time.Millisecond)
		}
		beat(false, nil)
		if first, second := p.redundant(request), p.redundant(request); first || second {
			t.Error("a follower that gets no batches missed a repeat")
		}
		beat(false, nil)
		p.redundant(request)
		for name, change := range map[string]func(){
			"a commit":             func() { request.LeaderCommitIndex++ },
			"a declined heartbeat": func() { beat(true, nil) },
			"a failed heartbeat":   func() { beat(false, io.EOF) },
			"a long time":          func() { settle(repeatCommitEvery) },
		} {
			change()
			beat(false, nil)
			if first, second := p.redundant(request), p.redundant(request); first || !second {
				t.Errorf("after %s: skipped %t and %t, want only the second", name, first, second)
			}
		}
		if request.Entries = []*raft.Log{{}}; p.redundant(request) {
			t.Error("skipped an entry")
		}
	})
}
