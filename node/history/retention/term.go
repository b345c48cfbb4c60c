package retention

import (
	"time"

	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/wallet"
)

const (
	dayMS = int64(24 * time.Hour / time.Millisecond)
	// minTermDays keeps the record of a payment for as long as a retry must return it.
	minTermDays = uint32(wallet.TransactionsKeptMS / dayMS)
	maxTermDays = 36500
	// marginMS keeps the records that a round within the term depends on: its session can open a
	// day earlier, and the session's seed can be committed a day before that.
	marginMS = 2 * dayMS
)

// keptFrom returns the time from which records are needed for the operations from atMS on. It is a
// midnight in UTC, so that a boundary moves once a day.
func keptFrom(atMS int64) int64 { return max(atMS-marginMS, 0) / dayMS * dayMS }

// termCutoff returns the time before which records are past the term, or 0 without a term.
func termCutoff(termDays uint32, nowMS int64) int64 {
	if termDays == 0 {
		return 0
	}
	return keptFrom(nowMS - int64(termDays)*dayMS)
}

// cutoff returns the time before which a shard's records may be pruned, and the holds that keep it
// from being later.
func cutoff(r keystore.Retention, shard uint32, nowMS int64) (cutoffMS int64, holds []keystore.Hold) {
	termMS := termCutoff(r.TermDays, nowMS)
	cutoffMS = termMS
	for _, h := range r.Holds {
		if h.Applies(shard) && keptFrom(h.FromMS) < termMS {
			cutoffMS, holds = min(cutoffMS, keptFrom(h.FromMS)), append(holds, h)
		}
	}
	return cutoffMS, holds
}

// Expiry returns when the operations of some wallets up to now will be due for pruning. It returns
// 0 if there is no term, or if a hold keeps one of their shards.
func (s *Service) Expiry(wallets []wallet.ID) (atMS int64) {
	r, nowMS := s.cfg.Record.Retention(), s.cfg.Now().UnixMilli()
	for _, h := range r.Holds {
		held := h.Shard == 0
		for _, id := range wallets {
			held = held || h.Applies(s.cfg.ShardOf(id))
		}
		if held && keptFrom(h.FromMS) <= nowMS {
			return 0
		}
	}
	if r.TermDays == 0 {
		return 0
	}
	// Even an idle shard, which records its clock once a minute, seals a segment within sealDays.
	const sealDays = 3
	return (nowMS/dayMS+sealDays+1+int64(r.TermDays))*dayMS + marginMS
}
