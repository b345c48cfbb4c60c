package leader

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// errUndecided means that the registry has returned no award for a claim.
var errUndecided = errors.New("the registry has not decided the claim yet")

// payAttempt pays some consecutive claims. Its report also has the unpaid claims before them, so
// that the registry decides all in order, whichever attempt reaches it first.
type payAttempt struct {
	report wallet.JackpotReport
	claims []wallet.JackpotClaim
	// turn is closed when the earlier payments are in the proposer's hands, and passed when these are too.
	turn, passed chan struct{}
}

// followedBy returns an attempt for the claims that are newer than a's, or nil. a may be nil.
func (a *payAttempt) followedBy(report wallet.JackpotReport) *payAttempt {
	next := &payAttempt{report: report, claims: report.Claims, passed: make(chan struct{})}
	if a == nil {
		return next
	}
	first := slices.IndexFunc(report.Claims, func(c wallet.JackpotClaim) bool { return c.ID.Seq > a.claims[len(a.claims)-1].ID.Seq })
	if first < 0 {
		return nil
	}
	next.claims, next.turn = report.Claims[first:], a.passed
	return next
}

// attemptPayment returns when its payments are committed or have failed. The ledger takes them only
// in order, so each waits until the one before it is prepared, but not until that is committed.
func (s *Service) attemptPayment(ctx context.Context, a *payAttempt) error {
	awards, err := s.award(ctx, a.report)
	if a.turn != nil {
		<-a.turn
	}
	errs := make([]error, len(a.claims))
	var paying sync.WaitGroup
	for i, claim := range a.claims {
		at := slices.IndexFunc(awards, func(award jackpot.Award) bool { return award.Claim == claim.ID })
		if at < 0 {
			errs[i] = errUndecided
			break
		}
		prepared := make(chan struct{})
		pass := sync.OnceFunc(func() { close(prepared) })
		paying.Go(func() {
			defer pass()
			errs[i] = s.commitPayment(ctx, awards[at], pass)
		})
		<-prepared
	}
	close(a.passed)
	paying.Wait()
	return cmp.Or(err, cmp.Or(errs...))
}

func (s *Service) award(ctx context.Context, report wallet.JackpotReport) ([]jackpot.Award, error) {
	if err := s.fenced(); err != nil {
		return nil, err
	}
	s.jackpotStep(ctx, "claimed")
	awards, err := s.cfg.Pots.Awards(ctx, report)
	if err == nil {
		s.jackpotStep(ctx, "awarded")
	}
	return awards, err
}

func (s *Service) commitPayment(ctx context.Context, award jackpot.Award, prepared func()) error {
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	_, err := s.commit(ctx, &Call{Request: &emptypb.Empty{}, urgent: true}, award.Wallet, undecided, func() (wallet.Op, error) {
		prepared()
		return award.Op(wallet.Meta{Actor: s.cfg.Node}), nil
	})
	return err
}
