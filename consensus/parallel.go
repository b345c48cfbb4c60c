package consensus

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	// minParallelCost is the average evaluation time from which a shard uses several cores.
	// Below it, waking another thread costs too large a share of the work. Evaluation takes
	// no time on a virtual clock, so simulations stay sequential and reproducible.
	minParallelCost = 40 * time.Microsecond
	// maxTasksPerCore limits the tasks that are evaluated before their results are collected.
	maxTasksPerCore = 16
)

// Cores limits parallel evaluation across the shards of a node. Every proposer evaluates on
// its own goroutine without waiting, and adds workers only for the cores that other shards
// are not using. An expensive game therefore cannot block another shard. Followers that replay a
// backlog share all cores but one.
type Cores struct {
	count int
	busy  atomic.Int64
	// replaying has an element for each follower that is applying a backlog (replay.go).
	replaying chan struct{}
}

// NewCores returns the limit for a node with count cores.
func NewCores(count int) *Cores {
	return &Cores{count: count, replaying: make(chan struct{}, max(1, count-1))}
}

// acquire reserves up to wanted cores, and at least one. It returns their number.
func (c *Cores) acquire(wanted int) int {
	for {
		busy := c.busy.Load()
		got := max(1, min(wanted, c.count-int(busy)))
		if c.busy.CompareAndSwap(busy, busy+int64(got)) {
			return got
		}
	}
}

func (c *Cores) release(count int) { c.busy.Add(-int64(count)) }

// worthParallel reports whether the next tasks should be evaluated on several cores.
func (p *proposer) worthParallel() bool {
	return p.cfg.Cores != nil && p.cfg.Cores.count > 1 && p.evaluationCost >= minParallelCost
}

// prepareParallel evaluates the next tasks on several cores, and adds them to the draft in the
// order of the queue. They are independent, because at most one task per wallet is ready.
func (p *proposer) prepareParallel(f *flight, active uint8, now time.Time) {
	cores := p.cfg.Cores.acquire(p.queues.readyCount())
	limit := cores * min(max(int(prepareSpan/p.evaluationCost), 1), maxTasksPerCore)
	tasks := make([]evaluation, 0, min(limit, p.queues.readyCount()))
	for t := p.queues.peek(); t != nil && !t.shardWide() && len(tasks) < limit; t = p.queues.peek() {
		if p.take(f, t, now) {
			tasks = append(tasks, evaluation{task: t})
		}
	}
	p.evaluateAll(tasks, cores)
	p.cfg.Cores.release(cores)
	for len(tasks) > 0 && p.hasRoom(f) {
		p.add(f, &tasks[0], active)
		tasks = tasks[1:]
	}
	// The rest is evaluated again for the next entry, with the same outcomes (PROTOCOL 13).
	// Keeping the results would carry them past a change of term.
	for i := len(tasks) - 1; i >= 0; i-- {
		p.queues.putBack(tasks[i].task)
	}
}

// evaluateAll evaluates the tasks on the proposer's goroutine and up to cores-1 others.
func (p *proposer) evaluateAll(tasks []evaluation, cores int) {
	concurrent := make(chan *evaluation, len(tasks))
	for i := range tasks {
		if e := &tasks[i]; e.task.task.Concurrent {
			concurrent <- e
		} else {
			p.evaluate(e)
		}
	}
	close(concurrent)
	work := func() {
		for e := range concurrent {
			p.evaluate(e)
		}
	}
	var workers sync.WaitGroup
	for range min(cores, len(concurrent)) - 1 {
		workers.Go(work)
	}
	work()
	workers.Wait()
}
