package consensus

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/wallet"
)

// maxInFlight bounds the entries of a shard that are in flight.
const maxInFlight = 8

// flight is a proposed log entry whose outcome is pending. The goroutine that runs
// proposer.complete waits for the outcome and then returns the flight to the proposer.
type flight struct {
	waiting []waiting
	// term is the term in which the tasks were prepared. ops is the number of
	// operations.
	term uint64
	ops  int
	// alone is true if the entry holds a shard-wide operation.
	alone    bool
	proposed time.Time
	start    time.Time
	// queueDelay is the longest time that one of the tasks was queued.
	queueDelay time.Duration

	future    raft.ApplyFuture
	outcome   *applied
	err       error
	committed time.Time
}

// waiting is a task that waits for a log entry to commit, with the position of its
// operation in that entry. A task that Prepare rejected waits too, because the commit
// proves that the rejection came from the current leader.
//
// told is set if the caller was given an error before the entry's outcome was known.
// The task then belongs to Submit again and must not be touched. Later tasks of the
// same wallet still wait for the entry.
type waiting struct {
	task     *pending
	wallet   wallet.ID
	position int
	refused  error
	prepared time.Time
	told     bool
}

// hand submits an entry to Raft. The anchored parameter is the monotonic time elapsed
// since the clock anchor, which is the last set of voters' clock readings that this
// node committed.
func (p *proposer) hand(draft *wallet.Draft, anchored time.Duration) (raft.ApplyFuture, error) {
	header := wallet.Header{
		Version: p.version(), Proposer: p.cfg.Node, StampMS: p.stampMS(anchored), SinceAnchorMS: anchored.Milliseconds(),
	}
	if _, err := io.ReadFull(p.cfg.Rand, header.Salt[:]); err != nil {
		return nil, p.group.retryable(CodeNotReady, fmt.Errorf("draw a salt: %w", err))
	}
	return p.group.raft.Apply(draft.Encode(header), proposeTimeout), nil
}

// outcome waits for an entry to be applied. On failure, the error says whether the
// entry may still have been applied.
func (g *Group) outcome(future raft.ApplyFuture) (*applied, error) {
	if err := future.Error(); err != nil {
		return nil, ProposalError(err, g.Leader())
	}
	a, ok := future.Response().(*applied)
	if !ok {
		return nil, &Error{Effect: wallet.Unknown, Code: CodeUnresolved, Err: fmt.Errorf("unexpected answer %T", future.Response())}
	}
	if a.err != nil {
		return nil, &Error{Effect: wallet.Unknown, Code: CodeUnresolved, Err: a.err}
	}
	return a, nil
}

// send proposes the entry that was built in p.draft and records it as in flight.
func (p *proposer) send(f *flight) {
	f.ops, f.proposed, f.start = p.draft.Ops(), p.cfg.Now(), time.Now()
	future, err := p.hand(&p.draft, time.Since(p.term.anchoredAt))
	p.draft.Reset()
	if err != nil {
		p.failFlight(f, err)
		return
	}
	f.future = future
	p.flying = append(p.flying, f)
	p.alone = f.alone
	p.pace.sent(f.ops)
	p.sent <- f
}

// complete waits for the entries in flight, in order. Raft resolves each one no later
// than when the leader's lease expires.
func (p *proposer) complete() {
	for f := range p.sent {
		f.outcome, f.err = p.group.outcome(f.future)
		f.committed = p.cfg.Now()
		p.landed <- f
	}
}

// settle waits until nothing is in flight.
func (p *proposer) settle() {
	for len(p.flying) > 0 {
		p.land(<-p.landed)
	}
}

// settleWithin is like settle, but fails when ctx is done.
func (p *proposer) settleWithin(ctx context.Context) error {
	for len(p.flying) > 0 {
		select {
		case f := <-p.landed:
			p.land(f)
		case <-ctx.Done():
			return fmt.Errorf("wait for %d entries in flight: %w", len(p.flying), ctx.Err())
		}
	}
	return nil
}

// land completes the tasks of a resolved entry and unblocks their wallets' queues.
func (p *proposer) land(f *flight) {
	p.flying = slices.Delete(p.flying, 0, 1)
	p.pace.resolved(f.ops)
	if f.err != nil {
		p.failFlight(f, f.err)
		return
	}
	took := time.Since(f.start)
	p.pace.learn(took)
	p.group.typical.Store(int64(p.pace.typical))
	if p.cfg.Observer != nil {
		p.cfg.Observer.Committed(p.cfg.Shard, f.ops, took)
	}
	for _, w := range f.waiting {
		if w.told || p.finish(f, w) {
			p.queues.free(w.wallet)
		} else {
			p.queues.again(w.task)
		}
	}
}

// finish completes a task of a committed entry. It returns false if the task should be
// prepared once more instead. A rejection from Prepare is valid only if the entry
// committed in the same term, because otherwise another leader may have changed the
// state in between.
func (p *proposer) finish(f *flight, w waiting) bool {
	err := w.refused
	if err != nil && f.outcome.term != f.term {
		err = p.group.retryable(CodeNotLeader, nil)
	}
	var res *wallet.Result
	if err == nil {
		res = &f.outcome.results[w.position]
		if r := res.Refusal(); r != nil {
			err = r
		}
	}
	switch {
	case err != nil && mayPassOnRetry(err) && !w.task.again:
		w.task.again = true
		return false
	case err != nil:
		w.task.fail(err)
	default:
		a := &w.task.reply.answer // fill in place, because a result is large
		a.Result, a.Queued, a.Prepared, a.Proposed = *res, w.task.queued, w.prepared, f.proposed
		a.Applying, a.Applied, a.Committed = f.outcome.start, f.outcome.end, f.committed
		w.task.answered()
	}
	return true
}

// failFlight fails the tasks of a failed entry. Tasks that Prepare rejected added no
// operation to the entry, so they get a retryable error instead of err. Later entries
// do not depend on this entry and are resolved separately.
func (p *proposer) failFlight(f *flight, err error) {
	for _, w := range f.waiting {
		if !w.told {
			p.failWaiting(w, err)
		}
		p.queues.free(w.wallet)
	}
}

func (p *proposer) failWaiting(w waiting, err error) {
	if w.refused != nil {
		err = p.group.retryable(CodeNotLeader, err)
	}
	w.task.fail(err)
}

// release fails the tasks in flight as soon as this replica is no longer the leader,
// so that clients can retry on the new leader, which may already know the outcome.
// Raft would fail them only after persisting the new term, which can take seconds on a
// slow disk.
func (p *proposer) release() {
	if len(p.flying) == 0 || p.group.isRaftLeader() {
		return
	}
	err := ProposalError(raft.ErrLeadershipLost, p.group.Leader())
	for _, f := range p.flying {
		for i := range f.waiting {
			if w := &f.waiting[i]; !w.told {
				w.told = true
				p.failWaiting(*w, err)
			}
		}
	}
}

// propose commits one internal entry and returns its outcome. It first waits until
// nothing is in flight, so that a shard-wide change cannot invalidate an operation
// that was prepared earlier.
func (p *proposer) propose(ops []wallet.Op, anchored time.Duration) (*applied, error) {
	p.settle()
	start := time.Now()
	var draft wallet.Draft
	for _, op := range ops {
		if err := draft.Add(op); err != nil {
			return nil, fmt.Errorf("draft %s: %w", op.Kind(), err)
		}
	}
	future, err := p.hand(&draft, anchored)
	if err != nil {
		return nil, err
	}
	a, err := p.group.outcome(future)
	if err == nil && p.cfg.Observer != nil {
		p.cfg.Observer.Committed(p.cfg.Shard, len(ops), time.Since(start))
	}
	return a, err
}
