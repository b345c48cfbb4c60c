package leader

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/amounts"
)

// recountTimeout bounds the journal reads of one recount.
const recountTimeout = 2 * time.Second

// recountLosses adds the losses from before ledger version 7, which only the journal has. If it
// cannot read all of them, it counts the most recent ones.
func (s *Service) recountLosses(ctx context.Context, call *Call, id wallet.ID) error {
	var count *wallet.Recount
	var view wallet.View
	s.cfg.Group.View(func(sh *wallet.Shard) {
		count = sh.NewRecount(id)
		view, _ = sh.View(id)
	})
	if count == nil {
		return nil
	}
	if err := s.addRounds(ctx, id, view.LastSeq, count); ctx.Err() != nil {
		return late()
	} else if err != nil {
		s.cfg.Logger.WarnContext(ctx, "a limit omits some losses from before the upgrade", "wallet", id.String(), "error", err)
	}
	return s.syncLimits(ctx, call, &wallet.SyncLimits{Wallet: id, Recounted: &count.Losses})
}

// addRounds reads a wallet's records backwards from seq, until they precede the current periods.
func (s *Service) addRounds(ctx context.Context, id wallet.ID, seq uint64, count *wallet.Recount) error {
	ctx, cancel := context.WithTimeout(ctx, recountTimeout)
	defer cancel()
	type ending struct{ timeMS, paidMinor int64 }
	// ended holds the paid rounds whose first step has not been reached yet.
	ended := map[uint64]ending{}
	for seq != 0 && ctx.Err() == nil {
		res, money, err := s.amountsAt(ctx, id, seq)
		if err != nil {
			return err
		}
		current := count.Add(res.TimeMS, 0)
		if current && money.EndsRound && !money.Refunded && money.GrantID == "" {
			ended[res.Round] = ending{res.TimeMS, money.PaidMinor}
		}
		if end, ok := ended[res.Round]; ok && money.OpensRound {
			count.Add(end.timeMS, money.StakeMinor-end.paidMinor)
			delete(ended, res.Round)
		}
		if res.Back == 0 || !current && len(ended) == 0 {
			return nil
		}
		seq -= res.Back
	}
	return ctx.Err()
}

func (s *Service) amountsAt(ctx context.Context, id wallet.ID, seq uint64) (_ *wallet.Result, none amounts.Amounts, _ error) {
	rec, err := s.record(ctx, id, seq)
	if err != nil {
		return nil, none, err
	}
	res, err := wallet.DecodeResult(rec.Result)
	if err != nil {
		return nil, none, err
	}
	op, err := wallet.DecodeOp(rec.Input)
	if err != nil {
		return nil, none, err
	}
	return res, amounts.Of(op, res), nil
}
