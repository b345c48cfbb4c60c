package wallet

import (
	"crypto/sha256"
	"fmt"
	"math"
)

func (s *Shard) openWallet(o *OpenWallet) (*Result, error) {
	profile := s.operators[o.Operator]
	if profile == nil {
		return nil, refuse(CodeUnknownOperator, "operator %q is not set up", o.Operator)
	}
	if a := s.account(o.Wallet); a != nil {
		if a.operator != o.Operator || a.currency.Code != o.Currency {
			return nil, refuse(CodeWalletMismatch, "the wallet belongs to another operator or currency")
		}
		res := s.about(a)
		res.Kind, res.Effect, res.Seq, res.Repeat = KindOpenWallet, Applied, s.seq, true
		res.Epoch, res.Hash, res.TimeMS = s.epoch, s.chain, s.nowMS
		return res, nil
	}
	currency, ok := s.currency(o.Currency)
	if !ok {
		return nil, refuse(CodeUnknownCurrency, "currency %q is not in the table", o.Currency)
	}
	if o.Wallet.IsZero() {
		return nil, refuse(CodeInvalid, "a wallet needs a surrogate")
	}
	a := &account{id: o.Wallet, operator: o.Operator, currency: currency, seq: 1}
	s.add(a)
	return s.about(a), nil
}

// about fills a result with the present state of a wallet.
func (s *Shard) about(a *account) *Result {
	res := s.blank()
	res.Wallet, res.WalletSeq, res.Currency = a.id, a.seq, a.currency.Code
	res.BalanceBeforeMinor, res.BalanceMinor, res.HeldMinor, res.DebtMinor = a.balance, a.balance, a.held, a.debt
	if profile := s.operators[a.operator]; profile != nil {
		res.Jurisdiction = profile.Jurisdiction
	}
	return res
}

// decidedCash looks up a transaction id: first of all checks, so that a retry
// is never told "refused" while its first copy is in the ledger. request gives the
// digest of the body, which only a key that is there is asked for.
func (s *Shard) decidedCash(key cashKey, request func() Hash) (*Result, error) {
	rec, found, old := s.cashOf(key)
	if found && !mutantNoDedupe {
		switch {
		case rec.tombstone:
			return nil, refuse(CodeReversed, "transaction %q was reversed before it arrived", key.id)
		case rec.request != s.cashDigest(request()):
			return nil, refuse(CodeKeyReused, "transaction %q was used with another body", key.id)
		}
		return s.again(rec.answer), nil
	}
	if old {
		// It was applied or reversed then: "not applied" would have it paid twice.
		return nil, &Refusal{
			Effect: Unknown, Code: CodeKeyExpired,
			Detail: fmt.Sprintf("transaction %q was decided longer ago than keys are kept: look it up in the ledger", key.id),
		}
	}
	return nil, nil
}

func expiredKey(key cashKey) Hash {
	b := appendString(make([]byte, 0, 160), key.operator)
	return sha256.Sum256(appendString(b, key.id))
}

// cashAccount checks what deposits, withdrawals and reversals have in common.
func (s *Shard) cashAccount(operator string, wallet ID, id string) (*account, error) {
	if id == "" || len(id) > maxKeyBytes {
		return nil, refuse(CodeInvalid, "a transaction id has 1 to %d bytes", maxKeyBytes)
	}
	a := s.account(wallet)
	if a == nil {
		return nil, refuse(CodeUnknownWallet, "no wallet %s", wallet)
	}
	if a.operator != operator {
		return nil, refuse(CodeWrongOperator, "the wallet belongs to another operator")
	}
	return a, nil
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
		return nil, refuse(CodeInvalid, "an approver has at most %d bytes", maxOriginBytes)
	}
	if o.AmountMinor <= 0 {
		return nil, refuse(CodeInvalid, "the amount is %d; it must be at least 1", o.AmountMinor)
	}
	if s.version >= versionFair && o.AmountMinor > maxCashMinor {
		return nil, refuse(CodeInvalid, "the amount is %d; one operation moves at most %d", o.AmountMinor, int64(maxCashMinor))
	}
	if a.currency.Code != o.Currency {
		return nil, refuse(CodeWrongCurrency, "the wallet holds %s, not %q", a.currency.Code, o.Currency)
	}
	return a, nil
}

// needsSecond reports a missing second person where the operator demands one.
func (s *Shard) needsSecond(operator, actor, approver string) error {
	if p := s.operators[operator]; p != nil && p.SecondApprover && (actor == "" || approver == "" || approver == actor) {
		return refuse(CodeSecondApprover, "the operator's profile demands a second person")
	}
	return nil
}

// digest names the body of a cash request; who asked and why is not part of it.
func (o *Cash) digest(k Kind) Hash {
	b := append(make([]byte, 0, 64), domainRequest, byte(k))
	b = appendInt(append(b, o.Wallet[:]...), o.AmountMinor)
	return sha256.Sum256(appendString(b, o.Currency))
}

func (o *Reverse) digest() Hash {
	b := append(make([]byte, 0, 96), domainRequest, byte(KindReverse))
	return sha256.Sum256(appendString(append(b, o.Wallet[:]...), o.Original))
}

func (s *Shard) deposit(o *Deposit) (*Result, error) {
	key := s.cashKey(o.Operator, o.Wallet, o.TransactionID)
	if res, err := s.decidedCash(key, func() Hash { return o.digest(KindDeposit) }); res != nil || err != nil {
		return res, err
	}
	a, err := s.checkCash(&o.Cash)
	if err != nil {
		return nil, err
	}
	if err := a.blocked(BlockedDeposit); err != nil {
		return nil, err
	}
	if o.AmountMinor > math.MaxInt64-a.balance-a.exposure() {
		return nil, refuse(CodeOverflow, "balance and open rounds would leave the 64-bit range")
	}
	return s.moveCash(a, o.AmountMinor, key, &cashRecord{request: s.cashDigest(o.digest(KindDeposit)), kind: KindDeposit, amount: o.AmountMinor})
}

func (s *Shard) withdraw(o *Withdraw) (*Result, error) {
	key := s.cashKey(o.Operator, o.Wallet, o.TransactionID)
	if res, err := s.decidedCash(key, func() Hash { return o.digest(KindWithdraw) }); res != nil || err != nil {
		return res, err
	}
	a, err := s.checkCash(&o.Cash)
	if err != nil {
		return nil, err
	}
	if err := a.blocked(BlockedWithdraw); err != nil {
		return nil, err
	}
	if err := s.needsSecond(o.Operator, o.Actor, o.Approver); err != nil {
		return nil, err
	}
	if a.balance < o.AmountMinor {
		return nil, refuse(CodeInsufficientFunds, "the balance is %d", a.balance)
	}
	return s.moveCash(a, -o.AmountMinor, key, &cashRecord{request: s.cashDigest(o.digest(KindWithdraw)), kind: KindWithdraw, amount: o.AmountMinor})
}

// moveCash posts between a wallet and its operator's cash account and keeps
// the key. What pays a debt stays with the operator, who gave it out already.
func (s *Shard) moveCash(a *account, delta int64, key cashKey, rec *cashRecord) (*Result, error) {
	before := a.balance
	moved, owed := a.credit(delta)
	if moved != 0 {
		err := s.post(posting{account: a, delta: moved}, posting{house: s.booksOf(a).of(houseCash), delta: -moved})
		if err != nil {
			return nil, err
		}
	}
	a.debt -= owed
	a.seq++
	rec.wallet = a.id
	s.keepCash(key, rec)
	res := s.about(a)
	res.BalanceBeforeMinor = before
	if delta < 0 {
		res.CostMinor = -delta
	} else {
		res.WinMinor = delta
	}
	return res, nil
}

// keepCash stores what a key was used for.
func (s *Shard) keepCash(key cashKey, rec *cashRecord) {
	rec.timeMS = s.nowMS
	s.keysAdded++
	if s.version >= versionPacked {
		if !rec.tombstone {
			rec.answer.seq = s.seq + 1
		}
		s.cashKeys.add(key.packed, s.packCash(rec))
		return
	}
	kept := *rec
	s.cash[key] = &kept
	s.cashOrder = append(s.cashOrder, key)
}

func (s *Shard) reverse(o *Reverse) (*Result, error) {
	key := s.cashKey(o.Operator, o.Wallet, o.TransactionID)
	if res, err := s.decidedCash(key, o.digest); res != nil || err != nil {
		return res, err
	}
	a, err := s.cashAccount(o.Operator, o.Wallet, o.TransactionID)
	if err != nil {
		return nil, err
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	if len(o.Approver) > maxOriginBytes {
		return nil, refuse(CodeInvalid, "an approver has at most %d bytes", maxOriginBytes)
	}
	if o.Original == "" || len(o.Original) > maxKeyBytes || o.Original == o.TransactionID {
		return nil, refuse(CodeInvalid, "a reversal names the transaction it undoes")
	}
	if err := s.needsSecond(o.Operator, o.Actor, o.Approver); err != nil {
		return nil, err
	}
	originalKey := s.cashKey(o.Operator, o.Wallet, o.Original)
	original, found, old := s.cashOf(originalKey)
	if old {
		return nil, refuse(CodeKeyExpired, "transaction %q is older than the retention of keys", o.Original)
	}
	rec := &cashRecord{request: s.cashDigest(o.digest()), kind: KindReverse}
	if !found {
		res, err := s.moveCash(a, 0, key, rec)
		if err != nil {
			return nil, err
		}
		s.keepCash(originalKey, &cashRecord{tombstone: true, wallet: a.id})
		s.keepReversal(originalKey)
		res.Tombstone = true
		return res, nil
	}
	switch {
	case original.tombstone, original.reversed:
		return nil, refuse(CodeAlreadyReversed, "transaction %q is reversed already", o.Original)
	case original.kind == KindReverse:
		return nil, refuse(CodeReversalOfReversal, "transaction %q is itself a reversal", o.Original)
	case !s.cashFrom(&original, a):
		return nil, refuse(CodeWalletMismatch, "transaction %q belongs to another wallet", o.Original)
	}
	delta, short := original.amount, int64(0)
	if original.kind == KindDeposit {
		delta = -min(original.amount, a.balance)
		short = original.amount + delta
	} else if delta > math.MaxInt64-a.balance-a.exposure() {
		return nil, refuse(CodeOverflow, "balance and open rounds would leave the 64-bit range")
	}
	debt, err := Add(a.debt, short)
	if err != nil {
		return nil, refuse(CodeOverflow, "the wallet's debt would leave the 64-bit range")
	}
	res, err := s.moveCash(a, delta, key, rec)
	if err != nil {
		return nil, err
	}
	if short != 0 && s.version >= versionFair {
		a.debt, res.DebtMinor = debt, debt
	}
	s.markReversed(originalKey, &original)
	s.keepReversal(originalKey)
	res.ShortfallMinor = short
	return res, nil
}

// credit parts what comes to a wallet: a debt is paid first. A negative amount leaves
// the wallet and pays none.
func (a *account) credit(amount int64) (moved, owed int64) {
	if a.debt != 0 && amount > 0 {
		owed = min(amount, a.debt)
	}
	return amount - owed, owed
}
