package consensus

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// Bounds on Error.RetryAfter for an overloaded shard.
const (
	minRetryAfter = 20 * time.Millisecond
	maxRetryAfter = time.Second
)

// Task builds an operation from a request, using exactly the state that the operation
// will be applied to.
type Task struct {
	// Wallet is the wallet that the task affects. Tasks of one wallet run in sequence,
	// each prepared on the result of the previous one. The zero ID marks a shard-wide
	// task, which runs with nothing else in flight.
	Wallet wallet.ID
	// Prepare runs on the leader's proposer goroutine while no operation of its wallet
	// is in flight, or none at all for a shard-wide task. It reads the state through
	// view. It returns the operation to propose, the stored result of an earlier
	// identical request, or a *wallet.Refusal.
	//
	// Prepare may use CPU, for example to evaluate a game module, but must not block
	// or do I/O. After a retryable rejection, or if its operation was stale when
	// applied, it is called once more on the newer state.
	Prepare func(ctx context.Context, view func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error)
	// Concurrent lets Prepare run on another goroutine, at the same time as the concurrent
	// tasks of other wallets. It is called again if its operation did not fit into the entry.
	Concurrent bool
	// Tenant names whom the task is for. Tenants are served in turn, and a full queue drops
	// tasks of the tenant that has the most. Priority orders the tasks of one tenant, except
	// that those of one wallet always keep their order.
	Tenant   string
	Priority Priority
	// Expedite gives high priority to the earlier tasks of the wallet, which this task has to
	// wait for, and lets it join a wallet's queue that other tasks have filled.
	Expedite bool
	// MaxWait, if positive, is how long the task may wait before it fails with CodeOverloaded.
	// A task whose wallet is busy gets the time of two commits in addition.
	MaxWait time.Duration
}

// Propose returns the Task of an operation that needs no evaluation.
func Propose(id wallet.ID, op wallet.Op) Task {
	return Task{Wallet: id, Prepare: func(context.Context, func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
		return op, nil, nil
	}}
}

// Answer is a result with the time of each processing stage on this node's clock. For
// the stored result of an earlier request, only Queued is set.
type Answer struct {
	wallet.Result
	Queued    time.Time
	Prepared  time.Time
	Proposed  time.Time
	Applying  time.Time
	Applied   time.Time
	Committed time.Time
}

// pending is a submitted task. The proposer and Submit race to claim it. If the
// proposer wins, it completes the task exactly once. Submit claims a task only to
// abandon it, and the task then never runs. Only Submit returns a completed task to
// the pool.
type pending struct {
	ctx     context.Context
	task    Task
	queued  time.Time
	claimed atomic.Bool
	// done signals that reply is set.
	done  chan struct{}
	reply reply
	// again is set when the task is queued for its second and last attempt, and held once
	// the proposer has claimed it. The proposer owns both.
	again, held bool
	// inReady and inAll link the task into the proposer's walletQueues.
	inReady, inAll queueLink
}

type reply struct {
	answer Answer
	err    error
}

// Submit prepares and commits a task, and returns its result, a *wallet.Refusal or an
// *Error. A refusal is linearizable, because it is returned only after this leader has
// committed a later entry in the same term.
//
// If ctx ends while the task is still queued, it is not applied. If ctx ends later,
// the effect is unknown.
func (g *Group) Submit(ctx context.Context, task Task) (Answer, error) {
	// Poll each channel separately. Unlike a select on two channels, that takes no
	// lock.
	select {
	case <-g.draining:
		return Answer{}, g.retryable(CodeDraining, nil)
	default:
	}
	if g.machine.fuse.isBlown() {
		return Answer{}, g.retryable(CodeUnavailable, g.machine.fuse.err)
	}
	if !g.elected() && !mutantStaleRead {
		return Answer{}, g.retryable(CodeNotLeader, nil)
	}
	p := g.pending(ctx, task)
	if full, closed := g.inbox.put(p); full {
		return Answer{}, g.overloaded(errQueueFull)
	} else if closed {
		return Answer{}, g.retryable(CodeDraining, nil)
	}
	select {
	case <-p.done:
		return g.done(p)
	case <-ctx.Done():
	}
	if p.claim() {
		return Answer{}, g.retryable(CodeDeadline, ctx.Err())
	}
	select {
	case <-p.done:
		return g.done(p)
	default:
	}
	return Answer{}, &Error{Effect: wallet.Unknown, Code: CodeDeadline, Err: ctx.Err()}
}

// pending wraps a task in a pooled *pending.
func (g *Group) pending(ctx context.Context, task Task) *pending {
	p, ok := g.spare.Get().(*pending)
	if !ok {
		p = &pending{done: make(chan struct{}, 1)}
	}
	p.ctx, p.task, p.queued = ctx, task, g.cfg.Now()
	return p
}

// done returns a completed task's result and puts p back into the pool.
func (g *Group) done(p *pending) (answer Answer, err error) {
	answer, err = p.reply.answer, p.reply.err
	p.ctx, p.task, p.reply, p.again, p.held = nil, Task{}, reply{}, false, false
	p.claimed.Store(false)
	g.spare.Put(p)
	return answer, err
}

// retryable returns the error for a task that was definitely not applied.
func (g *Group) retryable(code wallet.Code, cause error) *Error {
	return &Error{Effect: wallet.NotAppliedRetryable, Code: code, Leader: g.Leader(), Err: cause}
}

func (p *pending) claim() bool { return p.claimed.CompareAndSwap(false, true) }

// hold claims the task for the proposer. It returns false if Submit has abandoned it.
func (p *pending) hold() bool {
	p.held = p.held || p.claim()
	return p.held
}

func (p *pending) shardWide() bool { return p.task.Wallet.IsZero() }

func (p *pending) fail(err error) {
	p.reply.err = err
	p.answered()
}

// answered signals that reply is set. It never blocks, because done is buffered.
func (p *pending) answered() { p.done <- struct{}{} }
