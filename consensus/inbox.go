package consensus

import (
	"sync"
	"sync/atomic"
)

// inboxOverflow is the number of tasks that the inbox accepts beyond its limit, so that the
// proposer can choose which ones to drop.
const inboxOverflow = 1024

// inbox passes tasks from concurrent Submit calls to the proposer. Its limit covers
// both the tasks in the inbox and those in the proposer's queues.
//
// mu guards the fields and is held only briefly.
type inbox struct {
	limit int
	// wake signals the proposer to check the inbox.
	wake chan struct{}
	// backlogged is true if a full entry or half of the limit is waiting.
	backlogged atomic.Bool

	mu    sync.Mutex
	tasks []*pending
	// taken counts the tasks in the proposer's queues. wakeAt is the number of tasks
	// in the inbox at which to wake the proposer.
	taken  int
	wakeAt int
	closed bool
}

func newInbox(limit int) *inbox {
	return &inbox{limit: limit, wakeAt: 1, wake: make(chan struct{}, 1)}
}

// put adds a task, or reports that the inbox is full or closed.
func (q *inbox) put(t *pending) (full, closed bool) {
	q.mu.Lock()
	if q.closed || len(q.tasks)+q.taken >= q.limit+inboxOverflow {
		closed = q.closed
		q.mu.Unlock()
		return !closed, closed
	}
	q.tasks = append(q.tasks, t)
	wake := len(q.tasks) == q.wakeAt || len(q.tasks)+q.taken > q.limit
	q.noteBacklog()
	q.mu.Unlock()
	if wake {
		select {
		case q.wake <- struct{}{}:
		default:
		}
	}
	return false, false
}

// take returns all waiting tasks and reuses lend as the new buffer. kept is the number
// of tasks that the proposer already holds.
func (q *inbox) take(lend []*pending, kept int) []*pending {
	q.mu.Lock()
	defer q.mu.Unlock()
	tasks := q.tasks
	q.tasks, q.taken = lend[:0], kept+len(tasks)
	return tasks
}

// rest is called before the proposer sleeps. It records how many tasks the proposer
// holds and when to wake it. It returns false if wakeAt tasks are already waiting.
func (q *inbox) rest(kept, wakeAt int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.taken, q.wakeAt = kept, max(wakeAt, 1)
	q.noteBacklog()
	return len(q.tasks) < q.wakeAt
}

// noteBacklog updates backlogged. The caller must hold mu.
func (q *inbox) noteBacklog() {
	if backlogged := len(q.tasks)+q.taken >= min(fillOps, q.limit/2); backlogged != q.backlogged.Load() {
		q.backlogged.Store(backlogged)
	}
}

// close makes all later calls to put fail.
func (q *inbox) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
}

// waiting returns how many tasks wait for the proposer.
func (q *inbox) waiting() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.tasks) + q.taken
}
