package shardsim

import (
	"math/rand/v2"
	"time"

	"github.com/hashicorp/raft"
)

// sort is what a message is for in Raft.
type sort int

// Sorts of messages. An answer is of none of the others.
const (
	answer sort = iota
	vote
	preVote
	entries
	heartbeat
	snapshot
	stand // for election, whoever leads
	sorts
)

func sortOf(message any) sort {
	switch message.(type) {
	case *raft.RequestVoteRequest:
		return vote
	case *raft.RequestPreVoteRequest:
		return preVote
	case *raft.AppendEntriesRequest:
		if isHeartbeat(message) {
			return heartbeat
		}
		return entries
	case *raft.InstallSnapshotRequest:
		return snapshot
	case *raft.TimeoutNowRequest:
		return stand
	}
	return answer
}

// late is how much longer than their way single calls of a sort take: a share of
// them, up to a time.
type late struct {
	share       float64
	least, most time.Duration
}

// lateness lets calls of one sort overtake those of the others, also between the
// same two nodes.
type lateness [sorts]late

// drawLateness makes some sorts late now and then, others nearly always, and others
// never; up to longer than an election.
func drawLateness(rng *rand.Rand) lateness {
	var all lateness
	for i := range all {
		all[i] = late{share: []float64{0, 0, 0.2, 0.95}[rng.IntN(4)], most: 20 * time.Millisecond << rng.IntN(6)}
	}
	return all
}

// of gives what two draws between 0 and 1 come to for a message.
func (l *lateness) of(message any, whether, how float64) time.Duration {
	at := l[sortOf(message)]
	if whether >= at.share {
		return 0
	}
	return at.least + time.Duration(how*float64(at.most-at.least))
}

// delay lets calls be late from now on, until the links are healed: all of them, or those
// to the named nodes alone.
func (w *wires) delay(l lateness, to ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.late, w.lateTo, w.sent = l, to, [sorts]int{}
}

// lateFor is how long the last late call is still on its way.
func (w *wires) lateFor() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Until(w.overdue)
}

// sends says that a call of a sort set out to whom such are late.
func (w *wires) sends(s sort) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.sent[s] > 0
}

// thinkingTakes is how long an evaluation may take on a busy processor.
const thinkingTakes = 200 * time.Millisecond

// thinking draws how long a node needs to evaluate a request, 0 while calls are not late.
func (w *wires) thinking() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.late == (lateness{}) || w.rng.IntN(4) > 0 {
		return 0
	}
	return time.Duration(w.rng.Int64N(int64(thinkingTakes)))
}
