package shardsim

import (
	"fmt"
	"hash/maphash"

	"github.com/hashicorp/raft"
)

// logMatching checks Raft's log matching property: entries with the same index and
// term are identical, and so are all entries before them. It inspects every
// AppendEntries as it is sent, so it finds a violation even if no replica accepts the
// entries. network.mu guards it.
type logMatching struct {
	seed  maphash.Seed
	known map[entryAt]entry
	wrong []string
}

type entryAt struct {
	shard       uint32
	index, term uint64
}

// entry holds the hash of a log entry and the term of its predecessor.
type entry struct {
	content, before uint64
}

// read checks and records the entries of a request.
func (l *logMatching) read(shard uint32, from string, request *raft.AppendEntriesRequest) {
	before := request.PrevLogTerm
	for _, e := range request.Entries {
		at := entryAt{shard, e.Index, e.Term}
		is := entry{maphash.Bytes(l.seed, e.Data) ^ uint64(e.Type), before}
		known, seen := l.known[at]
		switch {
		case e.Term > request.Term || e.Term < before:
			l.tell("%s sends entry %d of term %d after one of term %d, in a call of term %d of shard %d", from, e.Index, e.Term, before, request.Term, shard)
		case seen && known != is:
			l.tell("%s sends another entry %d of term %d of shard %d than was sent before", from, e.Index, e.Term, shard)
		}
		l.known[at], before = is, e.Term
	}
}

// tell records a violation, unless the list already has shownViolations elements.
func (l *logMatching) tell(format string, args ...any) {
	if len(l.wrong) < shownViolations {
		l.wrong = append(l.wrong, "raft: "+fmt.Sprintf(format, args...))
	}
}

// broken returns and clears the recorded log matching violations.
func (w *network) broken() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	wrong := w.logMatching.wrong
	w.logMatching.wrong = nil
	return wrong
}

// renew forgets all entries, because a restored cluster starts a new log.
func (w *network) renew() {
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.logMatching.known)
}
