package strictraft

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Two voters that give their leader up at the same moment ask for each other's pre-vote, and
// the library (v1.8.0) has both grant it. Then each has voted for itself before it hears the
// other. Where no third voter is up nobody wins, and both wait for their next turn, which may
// coincide as well. So one of two with equal logs refuses the other's pre-vote: that with the
// greater name. It does so only shortly after it asked itself. If its own calls do not arrive,
// it keeps nobody from being elected for long. Nor does it refuse one that has not granted
// its own pre-vote, say because that one still had its leader: then neither would stand.

// campaign is what a replica asked the others for last.
type campaign struct {
	at                              time.Time
	term, lastLogTerm, lastLogIndex uint64
	// lost has the raft.ServerID of each voter that refused, or was not reached.
	lost sync.Map
}

// campaigns notes that this replica asks for pre-votes. Each voter is asked by a goroutine of
// its own.
func (t *Transport) campaigns(args *raft.RequestPreVoteRequest) *campaign {
	if c := t.campaign.Load(); c == nil || c.term != args.Term || c.age() > t.rivalTime() {
		t.campaign.CompareAndSwap(c, &campaign{at: time.Now(), term: args.Term, lastLogTerm: args.LastLogTerm, lastLogIndex: args.LastLogIndex})
	}
	return t.campaign.Load()
}

func (c *campaign) age() time.Duration { return time.Since(c.at) }

// rivalTime is far more than a call takes, and less than lies between two campaigns.
func (t *Transport) rivalTime() time.Duration {
	r := t.raft.Load()
	if r == nil {
		return 0
	}
	return r.ReloadableConfig().HeartbeatTimeout / 2
}

// outranks says whether this replica asks for the same office as a rival, and is the one to
// get it.
func (t *Transport) outranks(rival *raft.RequestPreVoteRequest) bool {
	c := t.campaign.Load()
	if c == nil {
		return false
	}
	_, lost := c.lost.Load(raft.ServerID(rival.ID))
	return !lost && c.term == rival.Term && c.lastLogTerm == rival.LastLogTerm && c.lastLogIndex == rival.LastLogIndex &&
		string(t.header.ID) > string(rival.ID) && c.age() < t.rivalTime()
}

// refusePreVote answers a rival. The library may not be asked: it would grant.
func (t *Transport) refusePreVote(rpc raft.RPC, rival *raft.RequestPreVoteRequest) {
	rpc.Respond(&raft.RequestPreVoteResponse{RPCHeader: t.header, Term: rival.Term - 1}, nil)
}
