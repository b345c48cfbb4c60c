package strictraft

import "github.com/hashicorp/raft"

// capCommitIndex limits a request's commit index to the last entry that the request
// proves to match in both logs, as the Raft algorithm requires. The library (v1.8.0)
// limits it to the end of the follower's log instead, and so could apply uncommitted
// entries from an earlier term.
func capCommitIndex(req *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	last := req.PrevLogEntry
	if n := len(req.Entries); n > 0 {
		last = req.Entries[n-1].Index
	}
	if req.LeaderCommitIndex <= last {
		return req
	}
	held := *req // copy, because a simulated network shares req with the leader
	held.LeaderCommitIndex = last
	return &held
}
