package checks

import (
	"slices"
	"sync"
	"time"
)

const (
	// slots is how many checks a node runs at once. They belong to different studios, so one
	// studio cannot block the others even if its module never reaches a checkpoint.
	slots = 2
	// timeSlice is how long a check runs before it yields to one that has run before.
	timeSlice = 5 * time.Minute
)

// turn is one check's place in the queue.
type turn struct {
	studio  string
	granted chan struct{}
	began   time.Time // zero until the check first runs
}

// turns shares a node among checks. The studio that has waited longest goes first. mu guards
// all fields, and those of each turn.
type turns struct {
	mu               sync.Mutex
	running, waiting []*turn
	// served holds when each studio's last turn ended.
	served map[string]time.Time
}

// join queues a check, and returns a channel that is closed when it may run.
func (q *turns) join(t *turn) <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	t.granted = make(chan struct{})
	q.waiting = append(q.waiting, t)
	q.grant()
	return t.granted
}

// leave ends a check's turn, or its wait for one.
func (q *turns) leave(t *turn) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.served == nil {
		q.served = map[string]time.Time{}
	}
	q.served[t.studio] = time.Now()
	q.running, q.waiting = without(q.running, t), without(q.waiting, t)
	q.grant()
}

// shouldYield reports whether a running check should stop for another one. A new check does
// not wait for the time slice, so that its studio gets an estimate early.
func (q *turns) shouldYield(t *turn) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return slices.ContainsFunc(q.waiting, func(w *turn) bool {
		return (w.studio == t.studio || !q.runs(w.studio)) && (w.began.IsZero() || time.Since(t.began) >= timeSlice)
	})
}

func (q *turns) grant() {
	for len(q.running) < slots {
		var next *turn
		for _, w := range q.waiting {
			if !q.runs(w.studio) && (next == nil || q.precedes(w, next)) {
				next = w
			}
		}
		if next == nil {
			return
		}
		q.running, q.waiting, next.began = append(q.running, next), without(q.waiting, next), time.Now()
		close(next.granted)
	}
}

func (q *turns) precedes(a, b *turn) bool {
	if a.studio == b.studio {
		return a.began.Before(b.began)
	}
	return q.served[a.studio].Before(q.served[b.studio])
}

func (q *turns) runs(studio string) bool {
	return slices.ContainsFunc(q.running, func(t *turn) bool { return t.studio == studio })
}

func without(list []*turn, t *turn) []*turn {
	return slices.DeleteFunc(list, func(other *turn) bool { return other == t })
}
