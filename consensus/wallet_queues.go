package consensus

import (
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// walletQueues orders the proposer's tasks (see fairQueue) and serializes them per wallet.
// A wallet is busy from the moment one of its tasks is ready until the entry with that
// task has been applied. Its later tasks wait until then.
//
// At most one task per wallet is therefore ready or in flight. The zero wallet is
// treated like any other. The proposer owns the queues.
type walletQueues struct {
	// first holds the tasks that are being retried. They go before ready.
	first []*pending
	ready fairQueue
	// all holds the tasks that may be shed: those in ready and those in behind.
	all fairQueue
	// behind has a key for each wallet with a task that is ready or in flight. The
	// value lists the wallet's later tasks, which wait for that one.
	behind map[wallet.ID][]*pending
	// count is the total number of queued tasks.
	count int
}

func newWalletQueues() walletQueues { return walletQueues{behind: map[wallet.ID][]*pending{}} }

// add queues a task. It returns false if too many tasks of that wallet are waiting, so
// that one wallet cannot fill the shard's queue.
func (q *walletQueues) add(t *pending) bool {
	id := t.task.Wallet
	waiting, taken := q.behind[id]
	switch {
	case !taken:
		q.behind[id] = nil
		q.ready.push(t, &t.inReady, t.task.Priority)
	case len(waiting) >= maxHeldPerWallet && !t.task.Expedite, len(waiting) >= 2*maxHeldPerWallet:
		return false
	default:
		if t.task.Expedite && !anyExpedited(waiting) {
			q.ready.promote(id)
		}
		q.behind[id] = append(waiting, t)
	}
	q.all.push(t, &t.inAll, t.task.Priority)
	q.count++
	return true
}

func anyExpedited(tasks []*pending) bool {
	return slices.ContainsFunc(tasks, func(t *pending) bool { return t.task.Expedite })
}

// peek returns the next task, or nil.
func (q *walletQueues) peek() *pending {
	if len(q.first) > 0 {
		return q.first[0]
	}
	return q.ready.peek()
}

// pop removes the next task. Later tasks of the same wallet stay blocked until free is
// called.
func (q *walletQueues) pop() {
	q.count--
	if len(q.first) > 0 {
		q.first = q.first[1:]
		return
	}
	t := q.ready.peek()
	q.ready.endTurn()
	q.ready.remove(&t.inReady)
	q.all.remove(&t.inAll)
}

// drop removes a task of q.all that will not run.
func (q *walletQueues) drop(t *pending) {
	id := t.task.Wallet
	q.count--
	q.all.remove(&t.inAll)
	if t.inReady.task == nil {
		q.behind[id] = slices.DeleteFunc(q.behind[id], func(other *pending) bool { return other == t })
		return
	}
	q.ready.remove(&t.inReady)
	q.free(id)
}

// free is called when a wallet's task has completed, and makes its next task ready.
func (q *walletQueues) free(id wallet.ID) {
	waiting := q.behind[id]
	if len(waiting) == 0 {
		delete(q.behind, id)
		return
	}
	priority := waiting[0].task.Priority
	if anyExpedited(waiting) {
		priority = PriorityHigh
	}
	q.ready.push(waiting[0], &waiting[0].inReady, priority)
	if waiting = waiting[1:]; len(waiting) == 0 {
		waiting = nil
	}
	q.behind[id] = waiting
}

// again requeues a task for a retry. free must not have been called for it, so that
// later tasks of its wallet are still blocked.
func (q *walletQueues) again(t *pending) {
	q.first = append(q.first, t)
	q.count++
}

// putBack is like again, but makes the task the next one.
func (q *walletQueues) putBack(t *pending) {
	q.first = slices.Insert(q.first, 0, t)
	q.count++
}

// readyCount returns how many tasks could go into an entry now.
func (q *walletQueues) readyCount() int { return len(q.first) + q.ready.count }

// clear removes and returns all tasks, in order within each wallet. Wallets with a
// task in flight stay busy.
func (q *walletQueues) clear() []*pending {
	all := append(q.first, q.ready.oldestWhile(func(*pending) bool { return true })...)
	for _, t := range all {
		if waiting := q.behind[t.task.Wallet]; len(waiting) > 0 {
			all = append(all, waiting...)
		}
		delete(q.behind, t.task.Wallet)
	}
	for id, waiting := range q.behind {
		all = append(all, waiting...)
		q.behind[id] = nil
	}
	for _, t := range all {
		t.inReady, t.inAll = queueLink{}, queueLink{}
	}
	*q = walletQueues{behind: q.behind}
	return all
}
