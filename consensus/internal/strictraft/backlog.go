package strictraft

import (
	"cmp"
	"slices"

	"github.com/hashicorp/raft"
)

// Batch sizes for replicating to a lagging follower.
const (
	// MessageEntries is the most entries that the library puts into one AppendEntries
	// request.
	MessageEntries = 16
	// fullEntries and fullBytes limit how far fill extends a request. They bound its
	// memory, and what has to be sent again if its connection fails.
	fullEntries = 1024
	fullBytes   = 1 << 20
	// NearEntries is the largest lag at which a follower counts as caught up and gets
	// pipelined replication.
	NearEntries = 4 * MessageEntries
)

// backlog speeds up replication to lagging followers.
//
// hashicorp/raft sends at most MessageEntries per request. It sends requests back to
// back only up to where the log ended when the follower began to catch up. After that
// it sends one request for each new entry, or one per Timers.Commit. If the quorum
// depends on that follower, nothing commits and so no new entries are proposed. The
// shard then stalls for seconds.
//
// To avoid this, backlog adds more entries to each request, and pipelining starts only
// once the follower has nearly caught up.
type backlog struct {
	logs raft.LogStore
	// last returns the index up to which the library would send.
	last func() uint64
}

// fill appends further log entries to a request that already has MessageEntries.
// hashicorp/raft does not resend them, because after a success it reads the follower's
// new position from the last entry of this same request.
func (b *backlog) fill(args *raft.AppendEntriesRequest) {
	if len(args.Entries) < MessageEntries {
		return
	}
	size := 0
	for _, entry := range args.Entries {
		size += len(entry.Data)
	}
	last := b.last()
	for next := args.Entries[len(args.Entries)-1].Index + 1; next <= last && len(args.Entries) < fullEntries; next++ {
		entry := new(raft.Log)
		if b.logs.GetLog(next, entry) != nil {
			return // the library will hit the same error and handle it
		}
		if size += len(entry.Data); size > fullBytes {
			return
		}
		args.Entries = append(args.Entries, entry)
	}
}

// Nearest returns the voters with the most up-to-date one first. The parameter but
// names a voter to leave out.
func (t *Transport) Nearest(voters []string, but string) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	others := slices.DeleteFunc(slices.Clone(voters), func(v string) bool { return v == but })
	slices.SortStableFunc(others, func(a, b string) int {
		x, y := t.acked[raft.ServerID(a)], t.acked[raft.ServerID(b)]
		return cmp.Or(cmp.Compare(y.term, x.term), cmp.Compare(y.index, x.index))
	})
	return others
}

// near reports whether a follower is within NearEntries of the end of the log.
func (t *Transport) near(id raft.ServerID) bool {
	b := t.backlog.Load()
	if b == nil {
		return true
	}
	last := b.last()
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.acked[id].index+NearEntries >= last
}
