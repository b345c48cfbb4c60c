package shardsim

import (
	"encoding/binary"
	"fmt"

	"github.com/hashicorp/raft"
)

// essence is what tells a message from another one of its kind.
func essence(message any) []byte {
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

// trace is the hash of every message so far and of where each replica's chain
// stands now.
func (c *Cluster) trace() string {
	for m, l := range c.lives() {
		for shard := range c.shards() {
			head := l.head(shard)
			c.wires.course.Head(m.name, shard, head.Seq, head.Hash)
		}
	}
	return c.wires.course.String()
}
