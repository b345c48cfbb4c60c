package consensus

import "github.com/edgereel/edgereel/wallet"

// walletQueues orders the proposer's tasks by arrival and serializes them per wallet.
// A wallet is busy from the moment one of its tasks is ready until the entry with that
// task has been applied. Its later tasks wait until then.
//
// At most one task per wallet is therefore ready or in flight. The zero wallet is
// treated like any other. The proposer owns the queues.
type walletQueues struct {
	// first holds the tasks that are being retried. They go before ready.
	first []*pending
	ready []*pending
	// head is the index of the next task in ready.
	head int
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
		q.push(t)
	case len(waiting) >= maxHeldPerWallet:
		return false
	default:
		q.behind[id] = append(waiting, t)
	}
	q.count++
	return true
}

func (q *walletQueues) push(t *pending) {
	if q.head == len(q.ready) {
		q.ready, q.head = q.ready[:0], 0
	}
	q.ready = append(q.ready, t)
}

// peek returns the next task, or nil.
func (q *walletQueues) peek() *pending {
	switch {
	case len(q.first) > 0:
		return q.first[0]
	case q.head < len(q.ready):
		return q.ready[q.head]
	}
	return nil
}

// pop removes the next task. Later tasks of the same wallet stay blocked until free is
// called.
func (q *walletQueues) pop() {
	q.count--
	if len(q.first) > 0 {
		q.first = q.first[1:]
		return
	}
	q.ready[q.head] = nil
	q.head++
	// Compact the slice once most of it has been consumed.
	if q.head > 1024 && 2*q.head > len(q.ready) {
		n := copy(q.ready, q.ready[q.head:])
		clear(q.ready[n:])
		q.ready, q.head = q.ready[:n], 0
	}
}

// free is called when a wallet's task has completed, and makes its next task ready.
func (q *walletQueues) free(id wallet.ID) {
	waiting := q.behind[id]
	if len(waiting) == 0 {
		delete(q.behind, id)
		return
	}
	q.push(waiting[0])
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

// readyCount returns how many tasks could go into an entry now.
func (q *walletQueues) readyCount() int { return len(q.first) + len(q.ready) - q.head }

// clear removes and returns all tasks, in order within each wallet. Wallets with a
// task in flight stay busy.
func (q *walletQueues) clear() []*pending {
	all := append(q.first, q.ready[q.head:]...)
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
	q.first, q.ready, q.head, q.count = nil, nil, 0, 0
	return all
}
