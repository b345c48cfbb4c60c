package strictraft

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// If the leader fails during a membership change, the replicas are left with different
// configurations. Raft then relies on the replica with the longest log to win an election.
// The library (v1.8.0) prevents that in two ways, and either one leaves a connected quorum
// without a leader until the old leader returns:
//
//   - A voter rejects a candidate that has no vote in the voter's own configuration, even
//     if the voter has only missed the candidate's promotion.
//   - A replica stops campaigning as soon as it stores its own demotion or removal. If no
//     other survivor has that entry, they still need its vote, and their logs are too short
//     to get it.

// commitCheckEvery is how often a withheld configuration is checked for its commit.
const commitCheckEvery = 5 * time.Millisecond

// screenCandidate prepares a vote or pre-vote request for the library. If it returns false,
// it has rejected the request.
func (t *Transport) screenCandidate(rpc *raft.RPC) bool {
	r := t.raft.Load()
	if r == nil {
		return true
	}
	var header *raft.RPCHeader
	var last logPosition
	switch req := rpc.Command.(type) {
	case *raft.RequestVoteRequest:
		c := *req
		rpc.Command, header, last = &c, &c.RPCHeader, logPosition{c.LastLogTerm, c.LastLogIndex}
	case *raft.RequestPreVoteRequest:
		c := *req
		rpc.Command, header, last = &c, &c.RPCHeader, logPosition{c.LastLogTerm, c.LastLogIndex}
	default:
		return true
	}
	if !t.Guard.mayVoteFor(last) {
		rpc.Respond(nil, errBeforeFloor)
		return false
	}
	if voters := VotersOf(r); len(voters) > 0 && !slices.Contains(voters, string(header.ID)) && !UnknownVoter {
		if _, own := positionOf(r); own.before(last) {
			// The library uses the ID only for its membership check. It grants and stores
			// the vote by the candidate's address.
			header.ID = []byte(voters[0])
		}
	}
	return true
}

// withholdDemotion blocks a request while it has an uncommitted configuration in which the
// receiver has no vote. That cannot delay the commit, which does not count the receiver.
func (t *Transport) withholdDemotion(id raft.ServerID, args *raft.AppendEntriesRequest) error {
	r := t.raft.Load()
	for _, e := range args.Entries {
		if e.Type != raft.LogConfiguration || r == nil || e.Index <= r.CommitIndex() || hasVote(raft.DecodeConfiguration(e.Data), id) || EarlyDemotion {
			continue
		}
		// A new leader does not know the commit index yet, so the entry may be outdated.
		if e.Term < args.Term && hasVote(r.GetConfiguration().Configuration(), id) {
			continue
		}
		for e.Index > r.CommitIndex() {
			if err := t.checkLeads(args.Term); err != nil {
				return err
			}
			select {
			case <-time.After(commitCheckEvery):
			case <-t.stopped:
				return errDeposed
			}
		}
	}
	return nil
}

func hasVote(c raft.Configuration, id raft.ServerID) bool {
	return slices.ContainsFunc(c.Servers, func(s raft.Server) bool { return s.ID == id && s.Suffrage == raft.Voter })
}
