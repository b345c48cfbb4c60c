package consensus

import (
	"context"
	"errors"

	"github.com/edgereel/edgereel/wallet"
)

// confirm is a ConfirmClocks request for the proposer goroutine.
type confirm struct {
	ctx  context.Context
	from wallet.Meta
	done chan confirmed
}

type confirmed struct {
	res wallet.Result
	err error
}

// ConfirmClocks makes the shard adopt the voters' clocks, however far they have
// jumped. Shard time that is at most an hour ahead is not set back (PROTOCOL 2).
// An administrator calls it after correcting the clocks, and must give a
// reason. It is idempotent. It works only on the leader, and only if a majority of the
// clocks is close to the leader's.
func (g *Group) ConfirmClocks(ctx context.Context, from wallet.Meta) (wallet.Result, error) {
	if from.Reason == "" {
		return wallet.Result{}, &wallet.Refusal{Effect: wallet.NotApplied, Code: wallet.CodeInvalid, Detail: "a reason is required to confirm the clocks"}
	}
	c := confirm{ctx: ctx, from: from, done: make(chan confirmed, 1)}
	select {
	case g.confirms <- c:
		said := <-c.done
		return said.res, said.err
	case <-g.stopped:
		return wallet.Result{}, g.retryable(CodeUnavailable, nil)
	case <-ctx.Done():
		return wallet.Result{}, g.retryable(CodeDeadline, ctx.Err())
	}
}

func (p *proposer) confirm(c confirm) (wallet.Result, error) {
	if !p.group.elected() {
		return wallet.Result{}, p.group.retryable(CodeNotLeader, nil)
	}
	if err := p.open(c.ctx); err != nil {
		return wallet.Result{}, p.group.retryable(CodeNotReady, err)
	}
	r := p.askClocks(c.ctx).current()
	if err := p.checkClocks(r); err != nil {
		return wallet.Result{}, p.group.retryable(CodeNotReady, err)
	}
	res, err := p.commitClocks(r, c.from)
	if refusal := (*wallet.Refusal)(nil); err == nil || errors.As(err, &refusal) {
		return res, err
	}
	return wallet.Result{}, &Error{Effect: wallet.Unknown, Code: CodeUnresolved, Err: err}
}
