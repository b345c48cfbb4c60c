package wallet

import "slices"

// SyncLimits updates a wallet's limits and losses from other parts of the ledger. Nobody
// requests it, so it is not part of the wallet's statement. It is journaled only if it changes
// something. It requires version 7.
type SyncLimits struct {
	Meta
	Wallet ID
	// Siblings holds the state of other wallets of the same player.
	Siblings []SharedLimits
	// Restored replaces the wallet's state. Only a restore sets it.
	Restored *LimitState
	// Recounted is the result of a [Recount].
	Recounted *Losses
}

// Kind implements Op.
func (*SyncLimits) Kind() Kind { return KindSyncLimits }

func (o *SyncLimits) encode(w *writer) {
	o.Meta.encode(w)
	w.id(o.Wallet)
	encodeEach(w, o.Siblings, encodeSharedLimits)
	encodeRestored(w, o.Restored)
	if w.bool(o.Recounted != nil); o.Recounted != nil {
		for period := range lossPeriods {
			w.int(o.Recounted.LossMinor[period])
			w.int(o.Recounted.EndsMS[period])
		}
	}
}

func (o *SyncLimits) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.Siblings, o.Restored = r.id(), decodeEach(r, (*reader).sharedLimits), decodeRestored(r)
	if r.bool() {
		o.Recounted = &Losses{}
		for period := range lossPeriods {
			o.Recounted.LossMinor[period], o.Recounted.EndsMS[period] = r.int(), r.int()
		}
	}
}

func (o *SyncLimits) apply(s *Shard) (*Result, error) {
	a := s.account(o.Wallet)
	if a == nil {
		return nil, refuse(CodeUnknownWallet, "no wallet %s", o.Wallet)
	}
	for _, theirs := range o.Siblings {
		if theirs.Wallet == a.id || !validName(theirs.Currency) || theirs.Period >= lossPeriods || theirs.StartedMS < 0 || theirs.StartedMS > theirs.PlayedMS {
			return nil, refuse(CodeInvalid, "wallet %s is not a valid sibling", theirs.Wallet)
		}
	}
	limits, played, siblings := a.limits, a.sitting, slices.Clone(a.siblings)
	if o.Restored != nil {
		s.restoreLimits(a, o.Restored)
	}
	if o.Recounted != nil && !a.limits.Complete {
		s.addRecount(a, o.Recounted)
	}
	for i := range o.Siblings {
		s.learn(a, &o.Siblings[i])
	}
	a.hasLimits = a.hasLimits || a.limits != limits
	res := s.walletResult(a)
	if a.limits == limits && a.sitting == played && slices.Equal(a.siblings, siblings) {
		return s.unchanged(o, res), nil
	}
	return res, nil
}

// restoreLimits replaces a wallet's state with one whose sequence may have been undone.
func (s *Shard) restoreLimits(a *account, restored *LimitState) {
	a.limits = *restored
	a.limits.ChangedSeq = min(restored.ChangedSeq, s.seq+1)
}
