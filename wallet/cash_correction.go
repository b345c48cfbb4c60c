package wallet

import "math"

// Correction credits a wallet, or debits it if the amount is negative. It needs a reason and two
// approvers, whatever the operator's profile says. No block prevents it, and what the balance
// does not cover becomes a debt. It requires version 7.
type Correction struct{ Cash }

// Kind implements Op.
func (*Correction) Kind() Kind { return KindCorrection }

func (o *Correction) requestDigest() Hash { return o.digest(KindCorrection) }

func (o *Correction) decided(s *Shard) (*Result, error) {
	return s.decidedCash(s.cashKey(o.Operator, o.Wallet, o.TransactionID), o.requestDigest)
}

func (o *Correction) apply(s *Shard) (*Result, error) {
	key := s.cashKey(o.Operator, o.Wallet, o.TransactionID)
	if res, err := s.decidedCash(key, o.requestDigest); res != nil || err != nil {
		return res, err
	}
	unsigned := o.Cash
	unsigned.AmountMinor = max(o.AmountMinor, -o.AmountMinor)
	a, err := s.checkCash(&unsigned)
	if err != nil {
		return nil, err
	}
	if o.Reason == "" {
		return nil, refuse(CodeInvalid, "a correction needs a reason")
	}
	if !s.isUndone(key) {
		if err := s.checkTwoPeople("a correction", o.Meta, o.Approver, o.ApproverVerified); err != nil {
			return nil, err
		}
	}
	rec := &cashRecord{request: s.cashDigest(o.requestDigest()), kind: KindCorrection, amount: o.AmountMinor}
	switch {
	case o.AmountMinor < 0:
		return s.forceDebit(a, -o.AmountMinor, key, rec)
	case o.AmountMinor > math.MaxInt64-a.balance-a.exposure():
		return nil, refuse(CodeOverflow, "balance and open rounds would overflow 64 bits")
	}
	return s.moveCash(a, o.AmountMinor, key, rec)
}
