package proof

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/edgereel/edgereel/gamelogic"
)

// branch is a unit of work: a subset of the draw sequences that an action can produce.
// It covers the sequences that start with prefix and whose next draw is in [from,
// below).
type branch struct {
	a      *action
	prefix []uint32
	from   uint32
	below  uint32 // 0 means no upper limit other than the draw's own bound
}

func (b *branch) end(log []gamelogic.Draw) uint32 {
	if b.below > 0 {
		return b.below
	}
	return log[len(b.prefix)].Bound
}

// advance steps to the next draw sequence in place, like an odometer: it increments
// the last draw that is not at its maximum and resets the later draws. It returns
// false if b has no more sequences.
func (b *branch) advance(values []uint32, log []gamelogic.Draw) bool {
	top := len(b.prefix)
	for i := len(log) - 1; i >= top; i-- {
		end := log[i].Bound
		if i == top {
			end = b.end(log)
		}
		if values[i]+1 < end {
			values[i]++
			return true
		}
		values[i] = 0
	}
	return false
}

// split moves part of b's remaining work to a new branch for another worker. It finds
// the earliest draw that still has untried values and gives away half of those values.
// The current draw sequence stays in b.
func (b *branch) split(values []uint32, log []gamelogic.Draw) (branch, bool) {
	for top := len(b.prefix); top < len(log); top++ {
		end := b.end(log)
		if left := end - values[top] - 1; left > 0 {
			part := branch{a: b.a, prefix: slices.Clone(values[:top]), from: end - (left+1)/2, below: end}
			b.below = part.from
			return part, true
		}
		b.prefix, b.below = slices.Clone(values[:top+1]), 0
	}
	b.below = 0
	return branch{}, false
}

// work is the workers' shared queue of unclaimed branches.
type work struct {
	hungry atomic.Bool // a worker is waiting and the queue is empty

	mu      sync.Mutex // guards what follows
	more    *sync.Cond
	open    []branch
	busy    int
	stopped bool
}

func newWork(open []branch) *work {
	q := &work{open: open}
	q.more = sync.NewCond(&q.mu)
	return q
}

func (q *work) put(b branch) {
	q.mu.Lock()
	q.open = append(q.open, b)
	q.hungry.Store(false)
	q.mu.Unlock()
	q.more.Signal()
}

// take waits for a branch. It returns false once all branches are finished or one has
// failed.
func (q *work) take() (branch, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.open) == 0 && q.busy > 0 && !q.stopped {
		q.hungry.Store(true)
		q.more.Wait()
	}
	if len(q.open) == 0 || q.stopped {
		return branch{}, false
	}
	b := q.open[len(q.open)-1]
	q.open = q.open[:len(q.open)-1]
	q.busy++
	return b, true
}

// done marks a branch as finished. A non-nil err stops all further work.
func (q *work) done(err error) {
	q.mu.Lock()
	q.busy--
	q.stopped = q.stopped || err != nil
	wake := q.busy == 0 || q.stopped
	q.mu.Unlock()
	if wake {
		q.more.Broadcast()
	}
}
