package shardsim

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// clientDelay is the one-way latency between a client and a node.
const clientDelay = time.Millisecond

type outcome struct {
	answer consensus.Answer
	err    error
}

// submit sends a task to one node and waits up to limit for the response. A timeout
// does not cancel the request: a frozen node still serves it when it resumes.
func (c *Cluster) submit(m *member, shard uint32, task consensus.Task, limit time.Duration) (consensus.Answer, error) {
	l := c.incarnationOf(m)
	if l == nil {
		pause(clientDelay, nil)
		return consensus.Answer{}, &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeUnavailable}
	}
	done := make(chan outcome, 1)
	c.calls.Go(func() { c.serve(l, shard, task, limit, done) })
	timer := time.NewTimer(limit + 2*clientDelay)
	defer timer.Stop()
	select {
	case o := <-done:
		return o.answer, o.err
	case <-timer.C:
		return consensus.Answer{}, &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeDeadline, Err: context.DeadlineExceeded}
	}
}

// serve handles a request on the node. If the node dies, the outcome is unknown.
func (c *Cluster) serve(l *incarnation, shard uint32, task consensus.Task, limit time.Duration, done chan<- outcome) {
	lost := outcome{err: &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeUnavailable, Err: errUnreachable}}
	pause(clientDelay, nil)
	if !l.gate.pass(l.dead) {
		done <- lost
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	var o outcome
	if takes := c.network.evaluationTime(); takes > 0 {
		prepare := task.Prepare
		task.Prepare = func(ctx context.Context, view func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
			pause(takes, ctx.Done())
			return prepare(ctx, view)
		}
	}
	o.answer, o.err = l.group(shard).Submit(ctx, task)
	if o.err == nil && o.answer.Repeat && o.answer.Seq > 0 && recalls(o.answer.Kind) {
		o.answer.Result, o.err = l.recall(shard, o.answer.Result)
	}
	pause(clientDelay, nil)
	if !l.gate.pass(l.dead) || l.isDead() {
		o = lost
	}
	done <- o
}

// recalls reports whether a retry of this kind of operation gets its original result
// from the journal. That is not so for every kind: a retried OpenWallet, for example,
// returns the wallet's current state.
func recalls(k wallet.Kind) bool { return k != wallet.KindOpenWallet && k != wallet.KindClaim }

// recall reads the original result of a retried operation from the journal.
func (l *incarnation) recall(shard uint32, res wallet.Result) (wallet.Result, error) {
	rec, err := l.journals[shard].Get(res.Seq)
	if err != nil {
		if errors.Is(err, storage.ErrClosed) || l.isDead() {
			return res, &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeUnavailable, Err: err}
		}
		return res, fmt.Errorf("recall %d: %w", res.Seq, err)
	}
	first, err := wallet.DecodeResult(rec.Result)
	if err != nil {
		return res, fmt.Errorf("recall %d: %w", res.Seq, err)
	}
	first.Hash, first.Salt, first.Repeat = wallet.ChainHash(rec.Prev, rec.Leaf), rec.Salt, true
	return *first, nil
}
