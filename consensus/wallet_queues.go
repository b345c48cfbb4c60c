package consensus

import "github.com/edgereel/edgereel/wallet"

// walletQueues puts the tasks that the proposer keeps in order: by arrival, and one
// after the other within a wallet. A wallet's queue is taken from the moment a
// task of it is ready until that task is decided, which is when the entry that
// carries it has been applied; what comes meanwhile waits behind.
//
// So no task is ready while another one of its wallet is ready or in flight.
// The zero wallet has a queue like any other. The proposer owns it.
type walletQueues struct {
	// first are tasks that get their second chance; they go before ready.
	first []*pending
	ready []*pending
	// head is the place of the first task in ready that is still there.
	head int
	// behind holds the taken queues.
	behind map[wallet.ID][]*pending
	// count is how many tasks are here.
	count int
}

func newWalletQueues() walletQueues { return walletQueues{behind: map[wallet.ID][]*pending{}} }

// add takes a task in. It is false where too many of its wallet wait already,
// so that one wallet cannot fill the queue of all.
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

// peek gives the task that is next, nil for none.
func (q *walletQueues) peek() *pending {
	switch {
	case len(q.first) > 0:
		return q.first[0]
	case q.head < len(q.ready):
		return q.ready[q.head]
	}
	return nil
}

// pop removes the next task. Its queue stays taken.
func (q *walletQueues) pop() {
	q.count--
	if len(q.first) > 0 {
		q.first = q.first[1:]
		return
	}
	q.ready[q.head] = nil
	q.head++
	// The front is given back once it is most of the slice.
	if q.head > 1024 && 2*q.head > len(q.ready) {
		n := copy(q.ready, q.ready[q.head:])
		clear(q.ready[n:])
		q.ready, q.head = q.ready[:n], 0
	}
}

// free opens the queue of a wallet whose task was decided: the next one of it is
// ready.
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

// again puts a task back whose queue it still holds.
func (q *walletQueues) again(t *pending) {
	q.first = append(q.first, t)
	q.count++
}

// readyCount is how many tasks could go into an entry now.
func (q *walletQueues) readyCount() int { return len(q.first) + len(q.ready) - q.head }

// clear removes all tasks and gives them, in order within a wallet. The queues of
// what is in flight stay taken.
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
