package leader

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// CodeJackpotPending means that a step is committed, and its response needs a jackpot's decision.
const CodeJackpotPending wallet.Code = "jackpot_pending"

// prizePoll is how long a call waits while claims cannot be paid. It is shorter than a router's
// attempt, so that the caller learns the cause.
const prizePoll = 400 * time.Millisecond

// withPrize returns the result of a step as its player sees it. If the step has claimed a jackpot,
// res is the result of either the Play or the PayJackpot, and withPrize joins the two. It waits
// outside the proposer, so it delays nobody else.
func (s *Service) withPrize(ctx context.Context, res *wallet.Result) (*wallet.Result, error) {
	switch {
	case res.Kind == wallet.KindPayJackpot:
		play, err := s.recorded(ctx, res.Wallet, res.Jackpot.ClaimSeq)
		if err != nil {
			return nil, err
		}
		s.jackpotStep(ctx, "paid")
		return wallet.JoinPrize(play, res), nil
	case res.Jackpot.Pending:
		pay, err := s.awaitPayment(ctx, wallet.Ref{Wallet: res.Wallet, Number: res.Session}, res.Step, res.Seq)
		if err != nil {
			return nil, err
		}
		s.jackpotStep(ctx, "paid")
		return wallet.JoinPrize(res, pay), nil
	}
	return res, nil
}

// awaitPayment returns the result of the PayJackpot for a step, whose Play is at claimSeq. That Play
// is committed, so every error has an unknown effect.
func (s *Service) awaitPayment(ctx context.Context, sess wallet.Ref, step, claimSeq uint64) (*wallet.Result, error) {
	s.payer.wake()
	for waited := false; ; waited = true {
		status := s.payer.get()
		switch at, err := s.search(ctx, sess, step); {
		case err != nil:
			return nil, cutShort(err)
		case at.Seq != claimSeq:
			return s.recorded(ctx, sess.Wallet, at.Seq)
		case status.leads == nil || !status.leads():
			return nil, &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeUnresolved, Err: errors.New("its leader changed during a jackpot's decision")}
		case ctx.Err() != nil, waited && status.failing:
			return nil, &wallet.Refusal{Effect: wallet.Unknown, Code: CodeJackpotPending, Detail: "the step was played, and is waiting for a jackpot's decision"}
		}
		select {
		case <-status.attempted:
		case <-time.After(prizePoll):
		case <-ctx.Done():
		}
	}
}

// awaitClaims waits briefly for a wallet's claims, so that a page that reloads finds the round decided.
func (s *Service) awaitClaims(ctx context.Context, id wallet.ID) {
	for limit := time.After(prizePoll); ; {
		status := s.payer.get()
		if status.failing || !s.hasClaim(id) {
			return
		}
		s.payer.wake()
		select {
		case <-status.attempted:
		case <-limit:
			return
		case <-ctx.Done():
			return
		}
	}
}

func (s *Service) hasClaim(id wallet.ID) bool {
	var view wallet.View
	s.cfg.Group.View(func(sh *wallet.Shard) {
		if sh.PendingClaims() > 0 {
			view, _ = sh.View(id)
		}
	})
	return slices.ContainsFunc(view.Sessions, func(ses wallet.SessionView) bool { return ses.Round != nil && ses.Round.Jackpot.Pending })
}
