package consensus

import (
	"errors"
	"time"
)

// Causes of CodeOverloaded.
var (
	errQueueFull     = errors.New("its queue is full")
	errWaitedTooLong = errors.New("the request waited too long in its queue")
)

// Backlogged reports whether so many tasks are waiting that their priorities matter.
func (g *Group) Backlogged() bool { return g.inbox.backlogged.Load() }

// overloaded returns the error for a task that is shed. It suggests a retry after the time
// that tasks currently spend in the queue, plus twice the typical commit latency.
func (g *Group) overloaded(cause error) *Error {
	e := g.retryable(CodeOverloaded, cause)
	e.RetryAfter = min(max(time.Duration(g.queueDelay.Load()+2*g.typical.Load()), minRetryAfter), maxRetryAfter)
	return e
}

// shedExcess drops tasks until the queue is within its limit.
func (p *proposer) shedExcess() {
	for p.queues.count > p.cfg.QueueSize && p.queues.all.count > 0 {
		t := p.queues.all.victim()
		p.queues.drop(t)
		failAll([]*pending{t}, p.group.overloaded(errQueueFull))
	}
}

// shedStale drops the stale tasks that the proposer has not reached, because the pipeline is
// stalled or tasks of a higher priority keep arriving.
func (p *proposer) shedStale() {
	now := p.cfg.Now()
	for _, t := range p.queues.all.oldestWhile(func(t *pending) bool { return t.stale(now) }) {
		p.queues.drop(t)
		p.expire(t)
	}
}

// stale reports whether the caller has given up or the task has exceeded Task.MaxWait.
func (p *pending) stale(now time.Time) bool {
	return p.ctx.Err() != nil || p.task.MaxWait > 0 && !p.held && now.Sub(p.queued) > p.task.MaxWait
}

// expire fails a stale task without evaluating it.
func (p *proposer) expire(t *pending) {
	switch {
	case !t.hold(): // Submit has abandoned it
	case t.ctx.Err() != nil:
		t.fail(p.group.retryable(CodeDeadline, t.ctx.Err()))
	default:
		t.fail(p.group.overloaded(errWaitedTooLong))
	}
}
