package strictraft

import "github.com/hashicorp/raft"

// DecodePeer decodes a caller's address. The library calls it just before it rejects a
// vote request from anyone other than its known leader.
//
// A candidate should have no known leader. The library (v1.8.0) can give it one
// without making it a follower: through a snapshot from the leader of its term, or
// through entries during an election started by TimeoutNow. If that leader then dies,
// the candidate rejects all vote requests forever. If the only other live voter has
// the longer log, no leader can be elected. As a workaround, a candidate decodes every
// caller as that leader.
func (t *Transport) DecodePeer(caller []byte) raft.ServerAddress {
	if r := t.raft.Load(); r != nil && r.State() == raft.Candidate && !KeptLeader {
		if leader, _ := r.LeaderWithID(); leader != "" {
			return leader
		}
	}
	return t.Transport.DecodePeer(caller)
}
