package consensus

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/testkit/poll"
)

// TestCandidate_ForgetsItsLeader: a follower gives its silent leader up; then a snapshot
// of that leader arrives after all, and the leader dies. The follower still votes for
// whoever has the longer log.
func TestCandidate_ForgetsItsLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone(t)
		l.beat()
		poll.Until(t, "it gives its leader up", 10*time.Second, func() bool { return l.Raft.State() == raft.Candidate })
		if err := l.other.InstallSnapshot("x", "x", snapshotOf("old"), &raft.InstallSnapshotResponse{}, strings.NewReader("cut")); err == nil {
			t.Fatal("half a snapshot was taken for a whole one")
		}
		settle(5 * time.Second)
		if l.Raft.State() != raft.Candidate {
			t.Fatalf("the replica is a %s", l.Raft.State())
		}
		if !l.granted() {
			t.Errorf("a candidate keeps %q as its leader and refuses the better candidate", l.Raft.Leader())
		}
	})
}

// TestCandidate_Rival: two voters that stand at the same moment do not both get that far. One
// whose own calls do not arrive refuses nobody for long, nor one with a longer log.
func TestCandidate_Rival(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone(t)
		l.beat()
		asked := make(chan *raft.RequestPreVoteRequest, 1)
		go func() {
			rpc := <-l.other.Consumer()
			if c, ok := rpc.Command.(*raft.RequestPreVoteRequest); ok {
				asked <- c
			}
		}()
		own := <-asked
		for _, c := range []struct {
			name    string
			wait    time.Duration
			longer  uint64
			granted bool
		}{{"at the same moment", 0, 0, false}, {"with a longer log", 0, 1, true}, {"later", 500 * time.Millisecond, 0, true}} {
			settle(c.wait)
			rival := *own
			rival.RPCHeader, rival.LastLogIndex = header("other"), own.LastLogIndex+c.longer
			var answer raft.RequestPreVoteResponse
			if err := l.other.RequestPreVote("x", "x", &rival, &answer); err != nil || answer.Granted != c.granted || answer.Term > own.Term {
				t.Errorf("a rival %s: %+v, %v", c.name, answer, err)
			}
		}
	})
}

// TestCandidate_RivalThatRefused: a voter asks while the other one still has its leader, or
// does not take part yet. It cannot win by that one, and lets it stand a moment later.
func TestCandidate_RivalThatRefused(t *testing.T) {
	for name, tc := range map[string]struct {
		grants bool
		err    error
	}{"refused": {}, "failed": {err: errors.New("it does not take part yet")}, "granted": {grants: true}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLone(t)
				l.beat()
				rpc := <-l.other.Consumer()
				rival := *rpc.Command.(*raft.RequestPreVoteRequest)
				rival.RPCHeader = header("other")
				rpc.Respond(&raft.RequestPreVoteResponse{Term: rival.Term - 1, Granted: tc.grants}, tc.err)
				synctest.Wait()
				var answer raft.RequestPreVoteResponse
				if err := l.other.RequestPreVote("x", "x", &rival, &answer); err != nil || answer.Granted == tc.grants {
					t.Errorf("the rival's pre-vote is granted: %v, %v", answer.Granted, err)
				}
			})
		})
	}
}

// slowVotes is a stable store that takes a while to store the candidate of a vote.
type slowVotes struct{ *raft.InmemStore }

func (s slowVotes) Set(key, value []byte) error {
	if bytes.Equal(key, []byte("LastVoteCand")) {
		settle(20 * time.Millisecond)
	}
	return s.InmemStore.Set(key, value)
}

// TestCandidate_WinsWhileAsked: a candidate that remembers a leader it has given up is
// asked for its own vote while it is being elected. It leads all the same, and goes on to.
func TestCandidate_WinsWhileAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := loneOn(t, raft.NewInmemStore(), slowVotes{raft.NewInmemStore()}, &raft.MockFSM{})
		defer l.stop()
		l.beat()
		poll.Until(t, "it gives its leader up", 10*time.Second, func() bool { return l.Raft.State() == raft.Candidate })
		if err := l.other.InstallSnapshot("x", "x", snapshotOf("old"), &raft.InstallSnapshotResponse{}, strings.NewReader("cut")); err == nil {
			t.Fatal("half a snapshot was taken for a whole one")
		}
		done, asked := make(chan struct{}), make(chan struct{})
		defer func() { close(done); <-asked }()
		go func() {
			defer close(asked)
			for {
				select {
				case rpc := <-l.other.Consumer():
					switch c := rpc.Command.(type) {
					case *raft.RequestPreVoteRequest:
						rpc.Respond(&raft.RequestPreVoteResponse{Term: c.Term, Granted: true}, nil)
					case *raft.RequestVoteRequest:
						rpc.Respond(&raft.RequestVoteResponse{Term: c.Term, Granted: true}, nil)
						settle(10 * time.Millisecond)
						go l.granted()
					case *raft.AppendEntriesRequest:
						rpc.Respond(&raft.AppendEntriesResponse{Term: c.Term, Success: true}, nil)
					}
				case <-done:
					return
				}
			}
		}()
		poll.Until(t, "it leads", 10*time.Second, func() bool { return l.Raft.State() == raft.Leader })
		if term := l.Raft.CurrentTerm(); term != 8 {
			t.Errorf("it leads in term %d: it lost the elections before", term)
		}
		settle(5 * time.Second)
		if l.Raft.State() != raft.Leader || l.Raft.CurrentTerm() != 8 {
			t.Errorf("it is a %s in term %d", l.Raft.State(), l.Raft.CurrentTerm())
		}
	})
}
