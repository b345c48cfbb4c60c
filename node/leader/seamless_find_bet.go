package leader

import (
	"bytes"
	"context"
	"errors"

	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// placedBet is what the journal has after the sequence in a bet's id (PROTOCOL 48).
type placedBet struct {
	// intent is nil if the id leads nowhere.
	intent *wallet.Result
	// decision is the next operation on the bet, or nil. playedSeq is its sequence if it is a step.
	decision  wallet.Op
	playedSeq uint64
}

func (b *placedBet) wallet() wallet.ID {
	if b.intent == nil {
		return wallet.ID{}
	}
	return b.intent.Wallet
}

var errBetDecided = errors.New("the bet is decided")

// findBet reads a bet's first two records. It finds nothing in a part of the journal that is missing.
func (s *Service) findBet(ctx context.Context, id wallet.BetID) (bet placedBet, err error) {
	var headSeq uint64
	if s.cfg.Group.View(func(sh *wallet.Shard) { headSeq = sh.Head().Seq }); id.AfterSeq() >= headSeq || id.IsZero() {
		return bet, nil
	}
	if _, err := s.record(ctx, wallet.ID{15: 1}, headSeq); err != nil { // waits for the journal
		return bet, err
	}
	err = s.cfg.Journal.Scan(id.AfterSeq()+1, min(headSeq, id.AfterSeq()+mostRead), func(rec journal.Record) error {
		if !bytes.Contains(rec.Input, id[:]) {
			return ctx.Err()
		}
		res, err := wallet.DecodeResult(rec.Result)
		switch {
		case err != nil || res.Casino.Bet != id:
			return err
		case res.Kind == wallet.KindIntent:
			bet.intent = res
			return nil
		case res.Kind == wallet.KindPlay || res.Kind == wallet.KindIncident:
			bet.playedSeq = rec.Seq
		}
		if bet.decision, err = wallet.DecodeOp(rec.Input); err != nil {
			return err
		}
		return errBetDecided
	})
	switch {
	case ctx.Err() != nil:
		return bet, late()
	case errors.Is(err, errBetDecided) || isGap(err) || journal.IsPruned(err):
		return bet, nil
	}
	return bet, err
}
