package strictraft

import (
	"time"

	"github.com/hashicorp/raft"
)

// Besides heartbeats, an idle leader repeats its commit index to each follower after
// every commit timeout. A pipeline is a reliable stream, so a repeat tells the follower
// nothing unless it has restarted or left the term. Such a follower declines a batched
// heartbeat. Repeats are therefore rare as long as all heartbeats succeed in batches.

// repeatCommitEvery is how often an unchanged commit index is sent in any case.
const repeatCommitEvery = 10 * time.Second

// commitNotice is the content of a request without entries.
type commitNotice struct{ prevIndex, prevTerm, commitIndex uint64 }

// redundant reports whether the follower has already got the same request on this
// pipeline. Otherwise it records the request as sent.
func (p *pipeline) redundant(args *raft.AppendEntriesRequest) bool {
	if len(args.Entries) > 0 {
		return false
	}
	p.transport.mu.Lock()
	steadySince := p.transport.nextHeartbeats[p.id].steadySince
	p.transport.mu.Unlock()
	notice := commitNotice{args.PrevLogEntry, args.PrevLogTerm, args.LeaderCommitIndex}
	if notice == p.notice && !steadySince.IsZero() && steadySince.Before(p.noticeSent) && time.Since(p.noticeSent) < repeatCommitEvery {
		return true
	}
	p.notice, p.noticeSent = notice, time.Now()
	return false
}
