package leader

import (
	"context"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// A proposal turns a request into an operation in two phases, so that the shard is not locked
// while a module runs. Either method may be called more than once.
type proposal interface {
	// lookUp reads the shard. It returns the result of a committed idempotency key, or a
	// refusal, or neither after it has copied what evaluate needs.
	lookUp(sh *wallet.Shard) (*wallet.Result, error)
	// evaluate builds the operation. It runs on the proposer goroutine.
	evaluate(ctx context.Context) (wallet.Op, error)
}

// proposalFuncs adapts two functions to a proposal.
type proposalFuncs struct {
	decide func(*wallet.Shard) (*wallet.Result, error)
	build  func() (wallet.Op, error)
}

func (p proposalFuncs) lookUp(sh *wallet.Shard) (*wallet.Result, error) { return p.decide(sh) }
func (p proposalFuncs) evaluate(context.Context) (wallet.Op, error)     { return p.build() }

// commit is propose for requests that are too simple to need a type of their own.
func (s *Service) commit(ctx context.Context, call *Call, id wallet.ID, decide func(*wallet.Shard) (*wallet.Result, error), build func() (wallet.Op, error)) (wallet.Result, error) {
	return s.propose(ctx, call, id, proposalFuncs{decide, build})
}

// commitShardWide commits an operation that concerns the whole shard. All other requests wait
// while it is in flight.
func (s *Service) commitShardWide(ctx context.Context, call *Call, decide func(*wallet.Shard) (*wallet.Result, error), build func() (wallet.Op, error)) (wallet.Result, error) {
	return s.submit(ctx, call, wallet.ID{}, proposalFuncs{decide, build})
}

// propose commits an operation on one wallet.
func (s *Service) propose(ctx context.Context, call *Call, id wallet.ID, p proposal) (wallet.Result, error) {
	// The zero id marks a shard-wide task, so a caller who named it would pause the shard. No
	// wallet ever has that id, so the refusal cannot be stale.
	if id.IsZero() {
		return wallet.Result{}, refuse(wallet.CodeUnknownWallet, "no wallet %s", id)
	}
	return s.submit(ctx, call, id, p)
}

// submit passes a proposal to the group and waits for its result.
//
// A gated call (see Call.UnlessDecided) proposes nothing. It still goes through the proposer,
// so that an earlier copy of its key that is queued or in flight is committed first. Only a
// rate limit and a full disk refuse sooner: those refusals are retryable, and they must cost
// less than the work they prevent.
func (s *Service) submit(ctx context.Context, call *Call, id wallet.ID, p proposal) (wallet.Result, error) {
	t := task{call, p}
	if call.mayRepeat() {
		if err := t.refuseEarly(s.cfg.Group.View); err != nil {
			return wallet.Result{}, err
		}
	}
	ans, err := s.cfg.Group.Submit(ctx, consensus.Task{Wallet: id, Prepare: t.prepare})
	if err != nil {
		return wallet.Result{}, err
	}
	record(ctx, &ans)
	if ans.Recall {
		return s.recall(ctx, id, ans.Seq)
	}
	return ans.Result, nil
}

// task applies the restrictions of a call to its proposal.
type task struct {
	call     *Call
	proposal proposal
}

func (t task) lookUp(view func(func(*wallet.Shard))) (res *wallet.Result, err error) {
	view(func(sh *wallet.Shard) { res, err = t.proposal.lookUp(sh) })
	if res == nil && t.call.ended && !isCode(err, wallet.CodeAlreadyDecided) {
		return nil, endedToken()
	}
	return res, err
}

// refuseEarly returns the refusal for a call that is over the rate limit or meets a full disk,
// or nil if the call must go through the proposer.
//
// Over the rate limit, only the retry of a result that the state still holds may continue. Any
// refusal from the proposer would cost a Raft entry (PROTOCOL 20), and the retry of an older
// result would cost a journal search.
func (t task) refuseEarly(view func(func(*wallet.Shard))) error {
	res, err := t.lookUp(view)
	switch {
	case res != nil:
		return nil
	case err == nil:
		return t.call.gated()
	case t.call.UnlessDecided != string(CodeRateLimited):
		return nil
	case isCode(err, wallet.CodeKeyExpired):
		// The caller must learn that the payment may have been made. A key stays expired
		// forever, so this cannot be stale.
		return err
	}
	return &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: CodeRateLimited, Detail: "too many requests with this token"}
}

func (t task) prepare(ctx context.Context, view func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
	res, err := t.lookUp(view)
	switch {
	case res != nil || err != nil:
		return nil, res, err
	case t.call.UnlessDecided != "":
		return nil, nil, t.call.gated()
	}
	if err := checkFieldSizes(t.call.Request); err != nil {
		return nil, nil, err
	}
	op, err := t.proposal.evaluate(ctx)
	return op, nil, err
}
