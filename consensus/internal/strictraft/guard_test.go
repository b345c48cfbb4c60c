package strictraft

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// openGuard is one that takes part and remembers nothing yet.
func openGuard(node string) *Guard {
	g := &Guard{node: node, wake: make(chan struct{}, 1), persisting: make(chan struct{}, 1), progress: progressTable{Marks: map[string]Mark{}}}
	g.opened.Store(true)
	return g
}

// TestGuard_Proven: a call and an answer show what their sender has on its disk, and no
// more is remembered: a healthy replica would be kept out for it.
func TestGuard_Proven(t *testing.T) {
	caller := raft.RPCHeader{ID: []byte("b")}
	entries := func(commit uint64) *raft.AppendEntriesRequest {
		c := entries(4, 5, 6)
		c.RPCHeader, c.PrevLogEntry, c.PrevLogTerm, c.LeaderCommitIndex = caller, 3, 2, commit
		return c
	}
	for name, tc := range map[string]struct {
		call   any
		answer *raft.AppendEntriesResponse // to entries
		want   Mark
	}{
		"a candidate's term":         {call: &raft.RequestVoteRequest{RPCHeader: caller, Term: 7}, want: Mark{Term: 7}},
		"a leader's snapshot":        {call: &raft.InstallSnapshotRequest{RPCHeader: caller, Term: 7, LastLogTerm: 2, LastLogIndex: 9}, want: Mark{Term: 7, LogTerm: 2, Index: 9}},
		"entries it calls committed": {call: entries(5), want: Mark{Term: 3, LogTerm: 3, Index: 5}},
		"the entry before them":      {call: entries(3), want: Mark{Term: 3, LogTerm: 2, Index: 3}},
		"nothing it may yet lose":    {call: entries(2), want: Mark{Term: 3}},
		"entries that were taken":    {answer: &raft.AppendEntriesResponse{Term: 3, Success: true}, want: Mark{Term: 3, LogTerm: 3, Index: 6}},
		"entries that were refused":  {answer: &raft.AppendEntriesResponse{Term: 8}, want: Mark{Term: 8}},
	} {
		g := openGuard("a")
		if tc.answer != nil {
			g.answered("b", entries(2), tc.answer)
		} else {
			g.admit(raft.RPC{Command: tc.call})
		}
		if got := g.progress.Marks["b"]; got != tc.want {
			t.Errorf("%s: remembered is %+v, want %+v", name, got, tc.want)
		}
	}
}

// TestGuard_ProvenByAnswers is the same for answers that have no entries to show.
func TestGuard_ProvenByAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, _, _ := holding(t)
		h.Guard = openGuard("a")
		h.Guard.cancel = func() {}
		if err := h.RequestVote("b", "b", &raft.RequestVoteRequest{Term: 7}, &raft.RequestVoteResponse{}); err != nil {
			t.Fatal(err)
		}
		snapshot := &raft.InstallSnapshotRequest{Term: 7, LastLogTerm: 2, LastLogIndex: 9}
		if err := h.InstallSnapshot("c", "c", snapshot, &raft.InstallSnapshotResponse{}, nil); err != nil {
			t.Fatal(err)
		}
		if b, c := h.Guard.progress.Marks["b"], h.Guard.progress.Marks["c"]; b != (Mark{Term: 7}) || c != (Mark{Term: 7, LogTerm: 2, Index: 9}) {
			t.Errorf("of a vote %+v is remembered, of a snapshot %+v", b, c)
		}
	})
}

// TestGuard_RefusesSnapshot: what is left of a refused snapshot would pass for calls.
func TestGuard_RefusesSnapshot(t *testing.T) {
	data, answer := strings.NewReader("wallets"), make(chan raft.RPCResponse, 1)
	g := &Guard{}
	g.admit(raft.RPC{Command: &raft.InstallSnapshotRequest{}, Reader: data, RespChan: answer})
	if res := <-answer; !errors.Is(res.Error, errShut) || data.Len() != 0 {
		t.Errorf("answered %v with %d bytes left", res.Error, data.Len())
	}
}

// TestGuard_ToldVoters: one that joins goes by the newest voters, whoever answers last.
func TestGuard_ToldVoters(t *testing.T) {
	g := openGuard("x")
	g.learnLocked(Hello{Node: "b", Config: 9, Voters: []string{"b", "d"}})
	g.learnLocked(Hello{Node: "c", Config: 1, Voters: []string{"a", "b", "c"}})
	if got := g.presumed(); !slices.Equal(got, []string{"b", "d"}) {
		t.Errorf("it asks %v", got)
	}
}

// marksKept counts what is written.
type marksKept int

func (*marksKept) Mark(string) ([]byte, bool) { return nil, false }

func (k *marksKept) SetMarks(map[string][]byte) error {
	*k++
	return nil
}

// TestGuard_StoresNews: a change of the members is kept, and an idle group writes nothing.
func TestGuard_StoresNews(t *testing.T) {
	g, kept := openGuard("a"), marksKept(0)
	g.cfg.Store = &kept
	g.Configured(1, servers("a", "b", "c"))
	g.store()
	g.store()
	if kept != 1 {
		t.Errorf("%d writes", kept)
	}
}
