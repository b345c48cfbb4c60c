package shardsim

import (
	"slices"

	"github.com/hashicorp/raft"
)

// changeTrap waits for a configuration entry on the network, and keeps it from some nodes.
// network.mu guards it.
type changeTrap struct {
	shard uint32
	// skip is the number of new configurations that pass first.
	skip     int
	missedBy []*member
	// sentBy receives the name of the leader that first sends the entry.
	sentBy chan string
	// index is the entry's log index, or 0 until it is sent.
	index uint64
}

func (w *network) setTrap(t *changeTrap) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.trap = t
}

// trappedLocked reports whether the trap drops a request.
func (w *network) trappedLocked(shard uint32, from, to string, request *raft.AppendEntriesRequest) (dropped bool) {
	for _, e := range request.Entries {
		if e.Type != raft.LogConfiguration {
			continue
		}
		isNew := e.Index > max(w.lastChange[shard], request.LeaderCommitIndex)
		w.lastChange[shard] = max(w.lastChange[shard], e.Index)
		t := w.trap
		if t == nil || t.shard != shard {
			continue
		}
		if isNew {
			if t.skip == 0 {
				t.index = e.Index
				t.sentBy <- from
			}
			t.skip--
		}
		dropped = dropped || e.Index == t.index && slices.ContainsFunc(t.missedBy, func(m *member) bool { return m.name == to })
	}
	return dropped
}
