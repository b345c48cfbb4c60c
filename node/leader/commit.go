package leader

import (
	"context"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// A proposal turns a request into an operation in two phases, so that the shard is not locked
// while a module runs. Either method may be called more than once.
type proposal interface {
	// lookUp reads the shard. If the idempotency key is already committed, it returns
	// the stored result. If the request is not allowed, it returns a refusal.
	// Otherwise it copies the state that evaluate needs and returns nil, nil.
	lookUp(sh *wallet.Shard) (*wallet.Result, error)
	// evaluate builds the operation. The proposer waits for it.
	evaluate(ctx context.Context) (wallet.Op, error)
}

// proposalFuncs adapts two functions to a proposal.
type proposalFuncs struct {
	decide func(*wallet.Shard) (*wallet.Result, error)
	build  func() (wallet.Op, error)
}

func (p proposalFuncs) lookUp(sh *wallet.Shard) (*wallet.Result, error) { return p.decide(sh) }
func (p proposalFuncs) evaluate(context.Context) (wallet.Op, error)     { return p.build() }

// commit commits an operation on one wallet. It is like propose, but takes two
// functions, so that a simple request needs no proposal type of its own.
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
	// Reject the zero wallet ID here. The proposer treats it as a shard-wide task, so
	// a client could use it to pause all other requests. No wallet ever has that ID,
	// so the refusal is correct without consulting the Raft log.
	if id.IsZero() {
		return wallet.Result{}, refuse(wallet.CodeUnknownWallet, "no wallet %s", id)
	}
	return s.submit(ctx, call, id, p)
}

// submit passes a proposal to the shard's Raft group and waits for its result.
//
// If call.UnlessDecided is set, the call may fetch the result of an earlier attempt
// but may not start a new operation. The call still queues at the proposer, because
// the earlier attempt may be waiting there.
//
// As an exception, a call that hits the rate limit or a full disk may be refused
// without queueing. Such refusals must be cheap, and they are safe because they tell
// the client to retry.
func (s *Service) submit(ctx context.Context, call *Call, id wallet.ID, p proposal) (wallet.Result, error) {
	t := task{call: call, proposal: p, fenced: s.awaitFence(ctx)}
	if call.mayRepeat() {
		if err := t.refuseEarly(s.cfg.Group.View); err != nil {
			return wallet.Result{}, err
		}
	}
	ans, err := s.cfg.Group.Submit(ctx, s.schedule(t, id))
	if err != nil {
		committed := s.resultIfShed(t, err)
		if committed == nil {
			return wallet.Result{}, err
		}
		ans = consensus.Answer{Result: *committed}
	}
	record(ctx, s.cfg.Shard, &ans)
	if ans.FillsOutbox() {
		s.sender.start(ctx, id, afterCommit)
	}
	if ans.Recall {
		return s.recallFor(ctx, call, id, ans.Seq)
	}
	return ans.Result, nil
}

// task pairs a proposal with the call that it serves. Its methods enforce the
// restrictions on the call, such as Call.UnlessDecided, before the proposal is
// evaluated.
type task struct {
	call     *Call
	proposal proposal
	// fenced, if not nil, refuses all but reads and retries of committed operations.
	fenced error
}

func (t task) lookUp(view func(func(*wallet.Shard))) (res *wallet.Result, err error) {
	view(func(sh *wallet.Shard) { res, err = t.proposal.lookUp(sh) })
	if res == nil && t.call.ended && !isCode(err, wallet.CodeAlreadyDecided) {
		return nil, endedToken()
	}
	return res, err
}

// refuseEarly handles a call that is over the rate limit or that arrives while the
// disk is full. It returns a refusal, or nil if the call must go through the proposer.
//
// A rate-limited call continues only if it retries an operation that the shard still
// remembers in memory. Other calls are too expensive to let through: a refusal from
// the proposer costs a Raft entry (PROTOCOL 20), and finding an older operation costs
// a journal search.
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
		// Report the expired idempotency key instead of the rate limit, because the
		// caller must learn that the payment may have been made. A key stays expired
		// forever, so this error is correct even if the local state is stale.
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
	if _, isSpin := t.proposal.(*spin); isSpin && t.fenced != nil {
		return nil, nil, t.fenced // before an outcome is computed
	}
	op, err := t.proposal.evaluate(ctx)
	if err == nil && t.fenced != nil && !onlyReads(op) {
		return nil, nil, t.fenced
	}
	return op, nil, err
}
