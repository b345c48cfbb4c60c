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
	if err := s.needsSecond(o.Operator, o.Meta, o.Approver, o.ApproverVerified); err != nil {
		return nil, err
	}
	if err := o.checkOriginal(s, a); err != nil {
		return nil, err
	}
	taken := min(o.AmountMinor, a.balance)
	debt, err := Add(a.debt, o.AmountMinor-taken)
	if err != nil {
		return nil, refuse(CodeOverflow, "the wallet's debt would overflow 64 bits")
	}
	rec := &cashRecord{request: s.cashDigest(o.requestDigest()), kind: KindChargeback, amount: o.AmountMinor}
	res, err := s.moveCash(a, -taken, s.cashKey(o.Operator, o.Wallet, o.TransactionID), rec)
	if err != nil {
		return nil, err
	}
	a.debt, res.DebtMinor, res.ShortfallMinor = debt, debt, o.AmountMinor-taken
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
	switch original, found, expired := s.cashOf(s.cashKey(o.Operator, o.Wallet, o.Original)); {
	case expired:
		return nil
	case !found || original.kind != KindDeposit || !s.cashFrom(&original, a):
		return refuse(CodeUnknownDeposit, "the wallet has no deposit %q", o.Original)
	case original.reversed:
		return refuse(CodeAlreadyReversed, "deposit %q has already been reversed", o.Original)
	}
	return nil
}

// chargedBack reports whether a chargeback has ever named the deposit.
func (s *Shard) chargedBack(wallet ID, deposit string) bool {
	return s.version >= versionPromotions && s.keyUsed(purposeKey(wallet, deposit, purposeChargedBack))
}
