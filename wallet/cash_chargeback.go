package wallet

import "crypto/sha256"

// Refusal codes of chargebacks.
const (
	CodeUnknownDeposit Code = "unknown_deposit"
	CodeChargedBack    Code = "charged_back"
)

// Chargeback debits an amount that the payment provider has taken back. That has already
// happened, so neither a block nor a low balance prevents it: the shortfall becomes a debt.
type Chargeback struct {
	Cash
	// Original is the transaction id of the disputed deposit, or "".
	Original string
}

// Kind implements Op.
func (*Chargeback) Kind() Kind { return KindChargeback }

func (o *Chargeback) encode(w *writer) {
	w.string(o.Original) // first, because Cash ends with an optional field
	o.Cash.encode(w)
}

func (o *Chargeback) decode(r *reader) {
	o.Original = r.uniqueString()
	o.Cash.decode(r)
}

func (o *Chargeback) requestDigest() Hash {
	cash := o.digest(KindChargeback)
	return sha256.Sum256(appendString(cash[:], o.Original))
}

func (o *Chargeback) decided(s *Shard) (*Result, error) {
	return s.decidedCash(s.cashKey(o.Operator, o.Wallet, o.TransactionID), o.requestDigest)
}

func (o *Chargeback) apply(s *Shard) (*Result, error) {
	if res, err := o.decided(s); res != nil || err != nil {
		return res, err
	}
	a, err := s.checkCash(&o.Cash)
	if err != nil {
		return nil, err
	}
	key := s.cashKey(o.Operator, o.Wallet, o.TransactionID)
	if err := s.needsSecond(key, o.Meta, o.Approver, o.ApproverVerified); err != nil {
		return nil, err
	}
	if err := o.checkOriginal(s, a); err != nil {
		return nil, err
	}
	rec := &cashRecord{request: s.cashDigest(o.requestDigest()), kind: KindChargeback, amount: o.AmountMinor}
	res, err := s.forceDebit(a, o.AmountMinor, key, rec)
	if err != nil {
		return nil, err
	}
	if o.Original != "" && !s.chargedBack(a.id, o.Original) {
		s.keepCash(purposeKey(a.id, o.Original, purposeChargedBack), &cashRecord{})
	}
	return res, nil
}

// checkOriginal catches a mistyped id, and a deposit that a reversal has already taken back.
// Of an expired id, the shard knows only that it was used.
func (o *Chargeback) checkOriginal(s *Shard, a *account) error {
	if o.Original == "" {
		return nil
	}
	key := s.cashKey(o.Operator, o.Wallet, o.Original)
	switch original, found, expired := s.cashOf(key); {
	case s.isUndone(key):
		return refuse(CodeUnknownDeposit, "a restore has undone transaction %q: repeat it first", o.Original)
	case expired:
		return nil
	case !found || original.kind != KindDeposit || !s.cashFrom(&original, a):
		return refuse(CodeUnknownDeposit, "the wallet has no deposit %q", o.Original)
	case s.isReversed(key, &original):
		return refuse(CodeAlreadyReversed, "deposit %q has already been reversed", o.Original)
	}
	return nil
}

// chargedBack reports whether a chargeback has ever named the deposit.
func (s *Shard) chargedBack(wallet ID, deposit string) bool {
	return s.version >= versionPromotions && s.keyUsed(purposeKey(wallet, deposit, purposeChargedBack))
}
