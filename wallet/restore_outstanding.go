package wallet

import "maps"

// versionReplay is the first ledger version that is safe after a restore, whatever the operator
// repeats or omits (PROTOCOL 47 and 63).
const versionReplay = 12

// Outstanding counts what waits for an operator's staff in one shard.
type Outstanding struct {
	// UndonePayments have been neither repeated nor cancelled since a restore.
	UndonePayments int
	FrozenRounds   int
}

// outstandingIndex is derived from the undone payments and the wallets.
type outstandingIndex struct {
	// undoneDebits has the key of each of a wallet's undone payments, with the amount that left
	// the wallet. That is 0 for a credit.
	undoneDebits map[ID]map[ID]int64
	frozenRounds map[ID]int
	outstanding  map[string]Outstanding
}

func (x *outstandingIndex) init() {
	x.undoneDebits, x.frozenRounds, x.outstanding = map[ID]map[ID]int64{}, map[ID]int{}, map[string]Outstanding{}
}

// Outstanding returns the counts of the operators that have any.
func (s *Shard) Outstanding() map[string]Outstanding { return maps.Clone(s.outstanding) }

func (x *outstandingIndex) count(operator string, undonePayments, frozenRounds int) {
	n := x.outstanding[operator]
	n.UndonePayments += undonePayments
	n.FrozenRounds += frozenRounds
	if x.outstanding[operator] = n; n == (Outstanding{}) {
		delete(x.outstanding, operator)
	}
}

func (x *outstandingIndex) indexUndone(key ID, o *UndonePayment) {
	p := &o.Payment
	if x.undoneDebits[p.Wallet] == nil {
		x.undoneDebits[p.Wallet] = map[ID]int64{}
	}
	x.undoneDebits[p.Wallet][key] = max(-o.MovedMinor, 0)
	x.count(p.Operator, 1, 0)
}

// dropUndone forgets the undone payment, if any, whose key has just been booked or cancelled.
func (s *Shard) dropUndone(key ID) {
	undone := s.undoneAt(key)
	if undone == nil {
		return
	}
	s.undone.drop(key)
	p := &undone.Payment
	if delete(s.undoneDebits[p.Wallet], key); len(s.undoneDebits[p.Wallet]) == 0 {
		delete(s.undoneDebits, p.Wallet)
	}
	s.count(p.Operator, -1, 0)
}

// indexFrozen records how many of a wallet's rounds are frozen.
func (x *outstandingIndex) indexFrozen(a *account, rounds int) {
	before := x.frozenRounds[a.id]
	if rounds == before {
		return
	}
	if x.frozenRounds[a.id] = rounds; rounds == 0 {
		delete(x.frozenRounds, a.id)
	}
	x.count(a.operator, 0, rounds-before)
}

// reservedMinor returns the sum of a wallet's undone debits. Undone credits do not count against
// it, because they may be what the restore was meant to remove.
func (s *Shard) reservedMinor(a *account) (sum int64) {
	if s.version < versionReplay || mutantUnreservedPayout {
		return 0
	}
	for _, debit := range s.undoneDebits[a.id] {
		sum = saturatingAdd(sum, debit)
	}
	return sum
}

// checkUnreserved refuses a stake or a withdrawal that needs money which has already left.
func (s *Shard) checkUnreserved(a *account, amountMinor int64) error {
	if reserved := s.reservedMinor(a); reserved != 0 && amountMinor > max(a.balance-reserved, 0) {
		return refuse(CodeInsufficientFunds, "the balance is %s, and %s is reserved until the operator repeats or cancels the payments that a restore has undone",
			a.currency.Text(a.balance), a.currency.Text(reserved))
	}
	return nil
}
