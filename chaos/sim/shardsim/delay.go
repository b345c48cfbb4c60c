package shardsim

import (
	"math/rand/v2"
	"time"

	"github.com/hashicorp/raft"
)

// messageType classifies Raft messages.
type messageType int

// Message types. Each kind of request has its own type, while all responses share one
// type (answer).
const (
	answer messageType = iota
	vote
	preVote
	entries
	heartbeat
	snapshot
	timeoutNow // TimeoutNow, which starts an election immediately
	messageTypes
)

func typeOf(message any) messageType {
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
		return timeoutNow
	}
	return answer
}

// late is a rule that adds a delay to some messages, on top of the network's latency.
// share is the fraction of messages to delay, and the delay is in the range [least,
// most].
type late struct {
	share       float64
	least, most time.Duration
}

// delayRules holds a rule per message type, so that one type can overtake another even
// on the same link.
type delayRules [messageTypes]late

// drawDelayRules randomly chooses, for each message type, whether to delay it never,
// sometimes or almost always. The longest delays exceed an election timeout.
func drawDelayRules(rng *rand.Rand) delayRules {
	var all delayRules
	for i := range all {
		all[i] = late{share: []float64{0, 0, 0.2, 0.95}[rng.IntN(4)], most: 20 * time.Millisecond << rng.IntN(6)}
	}
	return all
}

// of returns a message's extra delay. The last two arguments are random numbers in [0,
// 1). The first decides if the message is delayed, and the second by how much.
func (l *delayRules) of(message any, whether, how float64) time.Duration {
	at := l[typeOf(message)]
	if whether >= at.share {
		return 0
	}
	return at.least + time.Duration(how*float64(at.most-at.least))
}

// delay applies the rules until heal is called. If nodes are given, only messages to
// those nodes are delayed.
func (w *network) delay(l delayRules, to ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.late, w.lateTo, w.sent = l, to, [messageTypes]int{}
}

// lateFor returns the time until the last delayed message arrives.
func (w *network) lateFor() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Until(w.overdue)
}

// sends reports whether a message of type s has been sent since the last call to
// w.delay. If that call named destination nodes, messages to other nodes are ignored.
func (w *network) sends(s messageType) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.sent[s] > 0
}

// maxEvaluationTime is how long evaluating a request may take on a busy CPU.
const maxEvaluationTime = 200 * time.Millisecond

// evaluationTime returns a random duration for the evaluation of one request. It
// always returns 0 while no message delay rules are active.
func (w *network) evaluationTime() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.late == (delayRules{}) || w.rng.IntN(4) > 0 {
		return 0
	}
	return time.Duration(w.rng.Int64N(int64(maxEvaluationTime)))
}
