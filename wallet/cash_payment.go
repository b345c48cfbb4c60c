package wallet

// Payment holds the fields of a deposit, withdrawal, reversal, chargeback or correction.
type Payment struct {
	Kind Kind
	// Cash has no amount and no currency if the payment is a reversal.
	Cash
	// Original is the transaction that a reversal or chargeback names.
	Original string
}

// PaymentOf returns the fields of op, and reports whether it is a payment.
func PaymentOf(op Op) (Payment, bool) {
	p := Payment{Kind: op.Kind()}
	switch o := op.(type) {
	case *Deposit:
		p.Cash = o.Cash
	case *Withdraw:
		p.Cash = o.Cash
	case *Correction:
		p.Cash = o.Cash
	case *Chargeback:
		p.Cash, p.Original = o.Cash, o.Original
	case *Reverse:
		p.Cash = Cash{Meta: o.Meta, Operator: o.Operator, Wallet: o.Wallet, TransactionID: o.TransactionID, Approver: o.Approver, ApproverVerified: o.ApproverVerified}
		p.Original = o.Original
	default:
		return Payment{}, false
	}
	return p, true
}

func (p *Payment) key(s *Shard) cashKey { return s.cashKey(p.Operator, p.Wallet, p.TransactionID) }

// requestDigest returns the digest of the operation that p came from, or zero if p.Kind is no
// payment.
func (p *Payment) requestDigest() Hash {
	switch p.Kind {
	case KindDeposit, KindWithdraw, KindCorrection:
		return p.digest(p.Kind)
	case KindChargeback:
		return (&Chargeback{Cash: p.Cash, Original: p.Original}).requestDigest()
	case KindReverse:
		return (&Reverse{Wallet: p.Wallet, Original: p.Original}).digest()
	default:
		return Hash{}
	}
}
