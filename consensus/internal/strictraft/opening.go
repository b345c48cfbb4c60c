package strictraft

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
)

// A new leader sends its no-op entry at once, and the library sends nothing more until that is
// acknowledged. An entry that is proposed a moment later would thus take two round trips.

// openingWait is how long the no-op waits for an entry that has been announced.
const openingWait = 10 * time.Millisecond

// ExpectOpening announces that this replica will propose an entry as soon as it leads in term.
func (t *Transport) ExpectOpening(term uint64) { t.opening.Store(term) }

// addOpening appends the announced entry to a request that ends with its term's no-op. As after
// backlog.fill, the caller must then check that this replica still leads.
func (t *Transport) addOpening(b *backlog, args *raft.AppendEntriesRequest) {
	if len(args.Entries) == 0 || args.Term != t.opening.Load() {
		return
	}
	noop := args.Entries[len(args.Entries)-1]
	if noop.Type != raft.LogNoop || noop.Term != args.Term {
		return
	}
	for began := time.Now(); b.last() <= noop.Index; {
		if time.Since(began) >= openingWait || !wait.For(t.ctx, openingWait/20) {
			return
		}
	}
	if next := new(raft.Log); b.logs.GetLog(noop.Index+1, next) == nil {
		args.Entries = append(args.Entries, next)
	}
}
