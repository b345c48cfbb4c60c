package leader

import (
	"context"

	"github.com/edgereel/edgereel/wallet"
)

// commitWithRoom commits the opening of a session. If the wallet has too many, it first
// closes the least recently used one that has no open round.
func (s *Service) commitWithRoom(ctx context.Context, call *Call, id wallet.ID,
	decide func(*wallet.Shard) (*wallet.Result, error), build func() (wallet.Op, error),
) (wallet.Result, error) {
	const maxClosed = 3 // concurrent requests can take the room
	for closed := 0; ; closed++ {
		res, err := s.commit(ctx, call, id, decide, build)
		idlest := wallet.Ref{Wallet: id}
		if closed < maxClosed && isCode(err, wallet.CodeTooManySessions) {
			s.cfg.Group.View(func(sh *wallet.Shard) { idlest.Number = sh.IdlestSession(id) })
		}
		if idlest.Number == 0 {
			return res, err
		}
		if _, err := s.expireSession(ctx, call, idlest, "the wallet needed room for another session"); err != nil && !isCode(err, wallet.CodeRoundOpen) {
			return wallet.Result{}, err
		}
	}
}

// expireSession closes a session and reveals its seed, although nobody has asked for that.
func (s *Service) expireSession(ctx context.Context, call *Call, sess wallet.Ref, reason string) (wallet.Result, error) {
	var closing wallet.ClosingSession
	var epoch uint32
	return s.commit(ctx, call, sess.Wallet, func(sh *wallet.Shard) (repeat *wallet.Result, err error) {
		epoch = sh.Head().Epoch
		closing, repeat, err = sh.PrepareClose(sess.Wallet, sess.Number)
		return repeat, err
	}, func() (wallet.Op, error) {
		seed, err := s.openSeed(closing.Sealed, closing.KeyID, sess.Wallet, sess.Number, epoch)
		if err != nil {
			return nil, err
		}
		return &wallet.CloseSession{Meta: wallet.Meta{Actor: wallet.ExpiryActor, Reason: reason}, Wallet: sess.Wallet, Session: sess.Number, Seed: seed}, nil
	})
}

// closedByExpiry reports whether the journal shows that expireSession recently closed a
// session. Its client did not close it, and so expects session_expired.
func (s *Service) closedByExpiry(ctx context.Context, sess wallet.Ref) bool {
	var closed *wallet.Result
	s.cfg.Group.View(func(sh *wallet.Shard) { _, closed, _ = sh.PrepareClose(sess.Wallet, sess.Number) })
	if closed == nil {
		return false
	}
	op, err := s.decidedOp(ctx, closed.Seq)
	return err == nil && wallet.MetaOf(op).Actor == wallet.ExpiryActor
}

// playOutStep plays the next step of an abandoned round by the game's declared strategy.
func (s *Service) playOutStep(ctx context.Context, call *Call, round wallet.Ref) (wallet.Result, error) {
	var step wallet.PlayRequest
	var ev wallet.Evaluation
	res, err := s.commit(ctx, call, round.Wallet, func(sh *wallet.Shard) (repeat *wallet.Result, err error) {
		step, ev, repeat, err = sh.PreparePlayOut(round)
		return repeat, err
	}, func() (wallet.Op, error) {
		return s.evaluate(ctx, wallet.Meta{Actor: wallet.ExpiryActor, Reason: "the round was abandoned"}, step, ev)
	})
	if err == nil && !res.Repeat {
		s.countStep(&res, "", 0)
	}
	return res, err
}
