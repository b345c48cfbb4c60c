package wallet

import (
	"crypto/sha256"
	"fmt"
)

// walletResult returns a result filled with the wallet's current state.
func (s *Shard) walletResult(a *account) *Result {
	res := s.blank()
	res.Wallet, res.WalletSeq, res.Currency = a.id, a.seq, a.currency.Code
	res.BalanceBeforeMinor, res.BalanceMinor, res.HeldMinor, res.DebtMinor = a.balance, a.balance, a.held, a.debt
	if profile := s.operators[a.operator]; profile != nil {
		res.Jurisdiction = profile.Jurisdiction
	}
	return res
}

// decidedCash looks up a transaction id. It must run before all other checks, so that
// a retry is never refused when the first attempt is in the ledger. request computes
// the digest of the request body, and is called only if the id is found.
func (s *Shard) decidedCash(key cashKey, request func() Hash) (*Result, error) {
	rec, found, old := s.cashOf(key)
	if found && !mutantNoDedupe {
		switch {
		case rec.tombstone:
			return nil, refuse(CodeReversed, "transaction %q was reversed before it arrived", key.id)
		case rec.request != s.cashDigest(request()):
			return nil, refuse(CodeKeyReused, "transaction %q was used with another body", key.id)
		}
		return s.repeatResult(rec.saved), nil
	}
	if old {
		// The transaction was applied or cancelled long ago. Reporting "not applied"
		// could make the caller pay it twice.
		return nil, &Refusal{
			Effect: Unknown, Code: CodeKeyExpired,
			Detail: fmt.Sprintf("transaction %q was decided longer ago than keys are kept: look it up in the ledger", key.id),
		}
	}
	if undone := s.undoneAt(key.packed); undone != nil && undone.Payment.requestDigest() != request() {
		return nil, refuse(CodeKeyReused, "transaction %q was used with another body before the restore: repeat it as it was, or use a new id", key.id)
	}
	return nil, nil
}

func keyDigest(key cashKey) Hash {
	b := appendString(make([]byte, 0, 160), key.operator)
	return sha256.Sum256(appendString(b, key.id))
}

// cashAccount runs the checks that deposits, withdrawals and reversals share, and
// returns the wallet.
func (s *Shard) cashAccount(operator string, wallet ID, id string) (*account, error) {
	if id == "" || len(id) > maxKeyBytes {
		return nil, refuse(CodeInvalid, "a transaction id must have 1 to %d bytes", maxKeyBytes)
	}
	a := s.account(wallet)
	if a == nil {
		return nil, refuse(CodeUnknownWallet, "no wallet %s", wallet)
	}
	if a.operator != operator {
		return nil, refuse(CodeWrongOperator, "the wallet belongs to another operator")
	}
	if a.seamless() {
		return nil, refuse(CodeSeamless, "the casino keeps this player's balance")
	}
	return a, nil
}

// needsSecond returns a refusal if the operator requires dual approval and the request
// does not name two different people. An undone payment was approved when it was first booked.
func (s *Shard) needsSecond(key cashKey, from Meta, approver string, verified bool) error {
	if p := s.operators[key.operator]; p == nil || !p.SecondApprover || s.isUndone(key) {
		return nil
	}
	return s.checkTwoPeople("the operator's profile", from, approver, verified)
}

// checkTwoPeople refuses a request without a second approver. cause names what requires one.
func (s *Shard) checkTwoPeople(cause string, from Meta, approver string, verified bool) error {
	switch {
	case s.RequiresTokens() && (!verified || !from.isPersonal()):
		return refuse(CodeSecondApprover, "%s requires a second approver: the request and its approval each need a personal token", cause)
	case from.Actor == "" || approver == "" || approver == from.Actor, s.version >= versionActors && from.RequestedBy(approver):
		return refuse(CodeSecondApprover, "%s requires a second approver", cause)
	}
	return nil
}

// forceDebit is like moveCash for money that has already left. What the balance does not cover
// becomes a debt.
func (s *Shard) forceDebit(a *account, amountMinor int64, key cashKey, rec *cashRecord) (*Result, error) {
	taken := min(amountMinor, a.balance)
	debt, err := Add(a.debt, amountMinor-taken)
	if err != nil {
		return nil, refuse(CodeOverflow, "the wallet's debt would overflow 64 bits")
	}
	res, err := s.moveCash(a, -taken, key, rec)
	if err != nil {
		return nil, err
	}
	a.debt, res.DebtMinor, res.ShortfallMinor = debt, debt, amountMinor-taken
	return res, nil
}

// moveCash posts delta between a wallet and its operator's cash account, and stores
// the idempotency key. If the wallet has a debt from a reversed deposit, a credit
// repays that debt first. The repaid part is not posted, because it already left the
// cash account with the original deposit.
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
	res := s.walletResult(a)
	res.BalanceBeforeMinor = before
	if delta < 0 {
		res.CostMinor = -delta
	} else {
		res.WinMinor = delta
	}
	return res, nil
}

// keepCash stores the record of an idempotency key.
func (s *Shard) keepCash(key cashKey, rec *cashRecord) {
	rec.timeMS = s.nowMS
	s.keysAdded++
	if s.version >= versionPacked {
		if !rec.tombstone {
			rec.saved.seq = s.seq + 1
		}
		s.cashKeys.add(key.packed, s.packCash(rec))
		s.dropUndone(key.packed)
		return
	}
	kept := *rec
	s.cash[key] = &kept
	s.cashOrder = append(s.cashOrder, key)
}

// credit splits an incoming amount into the part that is added to the balance (moved)
// and the part that repays the wallet's debt (owed). The debt is repaid first. A
// negative amount repays nothing.
func (a *account) credit(amount int64) (moved, owed int64) {
	if a.debt != 0 && amount > 0 {
		owed = min(amount, a.debt)
	}
	return amount - owed, owed
}

// DecidedCash looks up the idempotency key of a payment, a grant or its cancellation. It returns the
// committed result, or the refusal that the id causes, or neither if the id is new.
func (s *Shard) DecidedCash(op Op) (*Result, error) {
	if c, ok := op.(cashOp); ok {
		return c.decided(s)
	}
	return nil, nil
}
