package strictraft

import "github.com/hashicorp/raft"

// DecodePeer decodes the address of a request's sender. It also works around an
// election bug in hashicorp/raft v1.8.0, which rejects a vote request if it knows a
// leader and the decoded sender is not that leader.
//
// A candidate should have no known leader. But the library can record one without
// making the candidate a follower: when a snapshot arrives from the leader of its
// term, or when entries arrive during an election started by TimeoutNow. If that
// leader then dies, the candidate rejects all vote requests forever. If the only other
// live voter has the longer log, neither can be elected.
//
// On such a candidate, DecodePeer therefore returns the leader's address for every
// sender, so that vote requests pass the check.
func (t *Transport) DecodePeer(caller []byte) raft.ServerAddress {
	if r := t.raft.Load(); r != nil && r.State() == raft.Candidate && !KeptLeader {
		if leader, _ := r.LeaderWithID(); leader != "" {
			return leader
		}
	}
	return t.Transport.DecodePeer(caller)
}
