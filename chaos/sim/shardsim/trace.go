package shardsim

import (
	"encoding/binary"
	"fmt"

	"github.com/hashicorp/raft"
)

// fingerprint encodes the fields that identify a message in the trace.
func fingerprint(message any) []byte {
	b := fmt.Appendf(nil, "%T", message)
	number := func(ns ...uint64) {
		for _, n := range ns {
			b = binary.BigEndian.AppendUint64(b, n)
		}
	}
	switch m := message.(type) {
	case *raft.AppendEntriesRequest:
		number(m.Term, m.PrevLogEntry, m.LeaderCommitIndex)
		for _, l := range m.Entries {
			number(l.Index, l.Term)
			b = append(b, l.Data...)
		}
	case *raft.AppendEntriesResponse:
		number(m.Term, m.LastLog)
	case *raft.RequestVoteRequest:
		number(m.Term, m.LastLogIndex, m.LastLogTerm)
	case *raft.RequestPreVoteRequest:
		number(m.Term, m.LastLogIndex, m.LastLogTerm)
	}
	return b
}

// trace returns a hash of all messages so far and of each replica's chain head.
func (c *Cluster) trace() string {
	for m, l := range c.incarnations() {
		for shard := range c.shards() {
			head := l.head(shard)
			c.network.course.Head(m.name, shard, head.Seq, head.Hash)
		}
	}
	return c.network.course.String()
}
