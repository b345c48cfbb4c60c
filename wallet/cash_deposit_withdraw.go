package wallet

import (
	"crypto/sha256"
	"math"
)

// Cash is the body of a deposit or a withdrawal.
type Cash struct {
	Meta
	Operator      string
	Wallet        ID
	TransactionID string
	AmountMinor   int64
	Currency      string
	// Approver is the second approver, if the operator's profile requires one.
	Approver string
	// ApproverVerified is true if Approver is the subject of a personal token that
	// approved this payment. It requires version 6.
	ApproverVerified bool
}

func (o *Cash) encode(w *writer) {
	o.Meta.encode(w)
	w.string(o.Operator)
	w.id(o.Wallet)
	w.string(o.TransactionID)
	w.int(o.AmountMinor)
	w.string(o.Currency)
	w.string(o.Approver)
	encodeVerified(w, o.ApproverVerified)
}

func (o *Cash) decode(r *reader) {
	o.Meta.decode(r)
	o.Operator, o.Wallet, o.TransactionID = r.string(), r.id(), r.uniqueString()
	o.AmountMinor, o.Currency, o.Approver = r.int(), r.string(), r.string()
	o.ApproverVerified = decodeVerified(r)
}

func (o *Cash) fieldsVersion() uint8 { return versionActorsIf(o.ApproverVerified) }

// digest hashes the fields that a retry must repeat. The actor, approver and reason
// are not included.
func (o *Cash) digest(k Kind) Hash {
	b := append(make([]byte, 0, 64), domainRequest, byte(k))
	b = appendInt(append(b, o.Wallet[:]...), o.AmountMinor)
	return sha256.Sum256(appendString(b, o.Currency))
}

func (o *Cash) remember(s *Shard, res *Result) {
	s.saveCashResult(o.Operator, o.TransactionID, res)
}

func (s *Shard) checkCash(o *Cash) (*account, error) {
	a, err := s.cashAccount(o.Operator, o.Wallet, o.TransactionID)
	if err != nil {
		return nil, err
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	if len(o.Approver) > maxOriginBytes {
		return nil, refuse(CodeInvalid, "an approver's name may have at most %d bytes", maxOriginBytes)
	}
	if o.AmountMinor <= 0 {
		return nil, refuse(CodeInvalid, "the amount is %s; it must be positive", a.currency.Text(o.AmountMinor))
	}
	if s.version >= versionFair && o.AmountMinor > maxCashMinor {
		return nil, refuse(CodeInvalid, "the amount is %s; one operation moves at most %s", a.currency.Text(o.AmountMinor), a.currency.Text(maxCashMinor))
	}
	if a.currency.Code != o.Currency {
		return nil, refuse(CodeWrongCurrency, "the wallet holds %s, not %q", a.currency.Code, o.Currency)
	}
	return a, nil
}

// Deposit credits a wallet from the operator's cash account.
type Deposit struct{ Cash }

// Kind implements Op.
func (*Deposit) Kind() Kind { return KindDeposit }

func (o *Deposit) apply(s *Shard) (*Result, error) {
	key := s.cashKey(o.Operator, o.Wallet, o.TransactionID)
	if res, err := s.decidedCash(key, func() Hash { return o.digest(KindDeposit) }); res != nil || err != nil {
		return res, err
	}
	a, err := s.checkCash(&o.Cash)
	if err != nil {
		return nil, err
	}
	if err := a.blocked(BlockedDeposit, s.ClockMS()); err != nil && !s.isUndone(key) {
		return nil, err
	}
	if o.AmountMinor > math.MaxInt64-a.balance-a.exposure() {
		return nil, refuse(CodeOverflow, "balance and open rounds would overflow 64 bits")
	}
	return s.moveCash(a, o.AmountMinor, key, &cashRecord{request: s.cashDigest(o.digest(KindDeposit)), kind: KindDeposit, amount: o.AmountMinor})
}

func (o *Deposit) decided(s *Shard) (*Result, error) {
	return s.decidedCash(s.cashKey(o.Operator, o.Wallet, o.TransactionID), func() Hash { return o.digest(KindDeposit) })
}

// Withdraw debits a wallet to the operator's cash account.
type Withdraw struct{ Cash }

// Kind implements Op.
func (*Withdraw) Kind() Kind { return KindWithdraw }

func (o *Withdraw) apply(s *Shard) (*Result, error) {
	key := s.cashKey(o.Operator, o.Wallet, o.TransactionID)
	if res, err := s.decidedCash(key, func() Hash { return o.digest(KindWithdraw) }); res != nil || err != nil {
		return res, err
	}
	a, err := s.checkCash(&o.Cash)
	if err != nil {
		return nil, err
	}
	rec := &cashRecord{request: s.cashDigest(o.digest(KindWithdraw)), kind: KindWithdraw, amount: o.AmountMinor}
	if s.isUndone(key) {
		return s.forceDebit(a, o.AmountMinor, key, rec)
	}
	if err := a.blocked(BlockedWithdraw, s.ClockMS()); err != nil {
		return nil, err
	}
	if err := s.needsSecond(key, o.Meta, o.Approver, o.ApproverVerified); err != nil {
		return nil, err
	}
	if a.balance < o.AmountMinor {
		return nil, refuse(CodeInsufficientFunds, "the balance is %s", a.currency.Text(a.balance))
	}
	if err := s.checkUnreserved(a, o.AmountMinor); err != nil {
		return nil, err
	}
	return s.moveCash(a, -o.AmountMinor, key, rec)
}

func (o *Withdraw) decided(s *Shard) (*Result, error) {
	return s.decidedCash(s.cashKey(o.Operator, o.Wallet, o.TransactionID), func() Hash { return o.digest(KindWithdraw) })
}
