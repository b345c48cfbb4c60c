package strictraft

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// If two voters time out at the same moment, the library (v1.8.0) lets each grant the
// other's pre-vote. Both then vote for themselves. Without a third live voter the vote
// is split, and the next attempt may collide too.
//
// To break the tie between equal logs, the voter with the greater name rejects the
// other's pre-vote. It does so only shortly after sending its own, so it cannot block
// elections for long if its requests are lost. It never rejects a voter that has
// denied its own pre-vote, because then neither would start an election.

// campaign records this replica's latest round of pre-vote requests.
type campaign struct {
	at                              time.Time
	term, lastLogTerm, lastLogIndex uint64
	// lost has the raft.ServerID of each voter that refused, or was not reached.
	lost sync.Map
}

// campaigns returns the current pre-vote round, starting a new one if needed. It is
// called concurrently, once per voter.
func (t *Transport) campaigns(args *raft.RequestPreVoteRequest) *campaign {
	if c := t.campaign.Load(); c == nil || c.term != args.Term || c.age() > t.rivalTime() {
		t.campaign.CompareAndSwap(c, &campaign{at: time.Now(), term: args.Term, lastLogTerm: args.LastLogTerm, lastLogIndex: args.LastLogIndex})
	}
	return t.campaign.Load()
}

func (c *campaign) age() time.Duration { return time.Since(c.at) }

// rivalTime returns for how long after sending its own pre-vote requests this replica
// may reject a competing voter's. The time is much longer than a request takes, and
// shorter than the interval between two election attempts.
func (t *Transport) rivalTime() time.Duration {
	r := t.raft.Load()
	if r == nil {
		return 0
	}
	return r.ReloadableConfig().HeartbeatTimeout / 2
}

// outranks reports whether this replica is campaigning for the same term as rival and
// wins the tie-break.
func (t *Transport) outranks(rival *raft.RequestPreVoteRequest) bool {
	c := t.campaign.Load()
	if c == nil {
		return false
	}
	_, lost := c.lost.Load(raft.ServerID(rival.ID))
	return !lost && c.term == rival.Term && c.lastLogTerm == rival.LastLogTerm && c.lastLogIndex == rival.LastLogIndex &&
		string(t.header.ID) > string(rival.ID) && c.age() < t.rivalTime()
}

// refusePreVote rejects a pre-vote directly, because the library would grant it.
func (t *Transport) refusePreVote(rpc raft.RPC, rival *raft.RequestPreVoteRequest) {
	rpc.Respond(&raft.RequestPreVoteResponse{RPCHeader: t.header, Term: rival.Term - 1}, nil)
}
