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

// flight is an entry on its way: sent by the proposer, watched by the completer,
// decided upon by the proposer.
type flight struct {
	waiting []waiting
	// term is the term that was open when its tasks were prepared, ops how many
	// operations it has.
	term uint64
	ops  int
	// alone is set where it concerns the whole shard.
	alone    bool
	proposed time.Time
	start    time.Time

	future    raft.ApplyFuture
	outcome   *applied
	err       error
	committed time.Time
}

// waiting is a task with its place in an entry; a task that was refused
// while it was prepared waits for the entry's commit too.
//
// told is set once the task was answered before its entry was decided; it is its
// Submit's again then, and only the queue of its wallet stays taken.
type waiting struct {
	task     *pending
	wallet   wallet.ID
	position int
	refused  error
	prepared time.Time
	told     bool
}

// hand gives an entry to raft. anchored is the monotonic time since the last
// clock anchor that this node proposed.
func (p *proposer) hand(draft *wallet.Draft, anchored time.Duration) (raft.ApplyFuture, error) {
	header := wallet.Header{
		Version: p.version(), Proposer: p.cfg.Node, StampMS: p.cfg.Now().UnixMilli(), SinceAnchorMS: anchored.Milliseconds(),
	}
	if _, err := io.ReadFull(p.cfg.Rand, header.Salt[:]); err != nil {
		return nil, p.group.retryable(CodeNotReady, fmt.Errorf("draw a salt: %w", err))
	}
	return p.group.raft.Apply(draft.Encode(header), proposeTimeout), nil
}

// outcome waits for an entry. Its error says what became of it.
func (g *Group) outcome(future raft.ApplyFuture) (*applied, error) {
	if err := future.Error(); err != nil {
		return nil, proposalError(err, g.Leader())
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

// send puts what the draft holds in flight.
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
	p.pace.sent = f.start
	p.sent <- f
}

// complete waits for the entries in flight, in order. Raft answers each of them
// at the latest when its lease ends.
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

// settleWithin is settle for as long as ctx lasts.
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

// land answers the tasks of an entry and opens their queues.
func (p *proposer) land(f *flight) {
	p.flying = slices.Delete(p.flying, 0, 1)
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

// finish answers a task of a committed entry, or says that it is due for its
// second chance. A refusal that was found before the entry counts only where
// the same term committed it: otherwise another leader may have come between.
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
	case err != nil && worthAgain(err) && !w.task.again:
		w.task.again = true
		return false
	case err != nil:
		w.task.fail(err)
	default:
		a := &w.task.reply.answer // in place: a result is a large thing to copy
		a.Result, a.Queued, a.Prepared, a.Proposed = *res, w.task.queued, w.prepared, f.proposed
		a.Applying, a.Applied, a.Committed = f.outcome.start, f.outcome.end, f.committed
		w.task.answered()
	}
	return true
}

// failFlight answers the tasks of an entry that failed. Those that were refused
// before it have nothing in it. Entries behind it fail by themselves: what they
// carry does not rest on this one.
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

// release answers the tasks of entries that are in flight although this replica
// does not lead any more. Raft decides them as soon as it has written the new
// term down, which takes a slow disk seconds; the next leader may know already.
func (p *proposer) release() {
	if len(p.flying) == 0 || p.group.isRaftLeader() {
		return
	}
	err := proposalError(raft.ErrLeadershipLost, p.group.Leader())
	for _, f := range p.flying {
		for i := range f.waiting {
			if w := &f.waiting[i]; !w.told {
				w.told = true
				p.failWaiting(*w, err)
			}
		}
	}
}

// propose commits one entry beside those of requests and returns what it came
// to. It waits until nothing else is in flight, so what concerns the whole shard
// meets no operation that was prepared before it.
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
