package check

import (
	"fmt"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/wallet"
)

// A rule tells the checker how to interpret one kind of ledger operation. The zero
// rule is for operations that move no money and do not advance a wallet's sequence
// number.
type rule struct {
	// delta returns the expected change in the wallet's net balance (balance - debt).
	delta func(f *Fact) int64
	// describe copies the idempotency key and the requested amounts from op into f. It
	// is nil if this kind of operation has no key or amounts to check.
	describe func(f *Fact, op wallet.Op)
	// history is the history.Record.Kind that clients use for this operation, or "" if
	// they do not record it.
	history string
}

// rules has an entry for each kind of operation that a journal may hold. Any other
// kind fails the check. The rules are written independently of package wallet, so that
// the checker does not inherit a bug from the code that it checks.
var rules = map[wallet.Kind]rule{
	wallet.KindGenesis:    {},
	wallet.KindClock:      {},
	wallet.KindActivate:   {},
	wallet.KindOperator:   {},
	wallet.KindCatalogue:  {},
	wallet.KindClaim:      {},
	wallet.KindErase:      {},
	wallet.KindRelease:    {},
	wallet.KindNewEpoch:   {},
	wallet.KindCommitSeed: {},
	wallet.KindSyncLimits: {},
	wallet.KindRedeem:     {},

	wallet.KindRequireTokens: {},
	wallet.KindUndonePayment: {},
	wallet.KindDeclareEpoch:  {},
	wallet.KindQuarantine:    {},
	wallet.KindEraseReasons:  {},
	wallet.KindOffloadKeys:   {},
	wallet.KindReadPots:      {},
	wallet.KindCasinoBalance: {},

	// See bets for these.
	wallet.KindCasinoToken: {},
	wallet.KindIntent:      {},
	wallet.KindDelivery:    {},
	wallet.KindSettleItem:  {},

	wallet.KindOpenWallet: {
		history: history.KindOpenWallet,
		delta:   noMoney,
		describe: from(func(f *Fact, _ *wallet.OpenWallet) {
			f.Class, f.Key = classWallet, f.Wallet
		}),
	},
	wallet.KindDeposit: {
		history: history.KindDeposit,
		delta:   func(f *Fact) int64 { return f.AmountMinor },
		describe: from(func(f *Fact, o *wallet.Deposit) {
			f.Class, f.Key, f.Operator, f.AmountMinor = classCash, o.TransactionID, o.Operator, o.AmountMinor
		}),
	},
	wallet.KindWithdraw: {
		history: history.KindWithdraw,
		delta:   func(f *Fact) int64 { return -f.AmountMinor },
		describe: from(func(f *Fact, o *wallet.Withdraw) {
			f.Class, f.Key, f.Operator, f.AmountMinor = classCash, o.TransactionID, o.Operator, o.AmountMinor
		}),
	},
	wallet.KindReverse: {
		history: history.KindReverse,
		delta:   reversalDelta,
		describe: from(func(f *Fact, o *wallet.Reverse) {
			f.Class, f.Key, f.Operator = classCash, o.TransactionID, o.Operator
		}),
	},
	wallet.KindChargeback: {
		history: history.KindChargeback,
		delta:   func(f *Fact) int64 { return -f.AmountMinor },
		describe: from(func(f *Fact, o *wallet.Chargeback) {
			f.Class, f.Key, f.Operator, f.AmountMinor = classCash, o.TransactionID, o.Operator, o.AmountMinor
		}),
	},
	wallet.KindCorrection: {
		history: history.KindCorrection,
		delta:   func(f *Fact) int64 { return f.AmountMinor },
		describe: from(func(f *Fact, o *wallet.Correction) {
			f.Class, f.Key, f.Operator, f.AmountMinor = classCash, o.TransactionID, o.Operator, o.AmountMinor
		}),
	},
	wallet.KindGrantFreeRounds: {
		history: history.KindGrantFreeRounds,
		delta:   noMoney,
		describe: from(func(f *Fact, o *wallet.GrantFreeRounds) {
			f.Class, f.Key = classGrant, o.GrantID
		}),
	},
	wallet.KindCancelFreeRounds: {
		history: history.KindCancelFreeRounds,
		delta:   noMoney,
		describe: from(func(f *Fact, o *wallet.CancelFreeRounds) {
			f.Class, f.Key = classCancel, o.GrantID
		}),
	},
	wallet.KindOpenSession: {
		history: history.KindOpenSession,
		delta:   noMoney,
		describe: from(func(f *Fact, o *wallet.OpenSession) {
			f.Class, f.Key = classOpen, o.Key
		}),
	},
	wallet.KindPlay: {
		history: history.KindPlay,
		delta:   playDelta,
		describe: from(func(f *Fact, o *wallet.Play) {
			f.Class, f.Key, f.StakeMinor = classStep, stepKey(f.Session, o.Step), o.StakeMinor
		}),
	},
	wallet.KindIncident: {
		history: history.KindPlay,
		delta:   noMoney,
		describe: from(func(f *Fact, o *wallet.Incident) {
			f.Class, f.Key, f.StakeMinor = classStep, stepKey(f.Session, o.Step), o.StakeMinor
		}),
	},
	wallet.KindCloseSession: {
		history: history.KindCloseSession,
		delta:   noMoney,
		describe: from(func(f *Fact, _ *wallet.CloseSession) {
			f.Class, f.Key = classClose, f.Session
		}),
	},
	wallet.KindPayJackpot: {delta: playDelta},
	wallet.KindResolve:    {delta: func(f *Fact) int64 { return f.WinMinor }},
	wallet.KindSetLimits: {
		history: history.KindSetLimits,
		delta:   noMoney,
		describe: from(func(f *Fact, o *wallet.SetLimits) {
			f.Class, f.Key = classLimits, o.Key
		}),
	},
	wallet.KindSignOut: {
		history: classSignOut,
		delta:   noMoney,
		describe: from(func(f *Fact, o *wallet.SignOut) {
			f.Class, f.Key = classSignOut, o.Key
		}),
	},
	wallet.KindBlock:       {delta: noMoney},
	wallet.KindCloseWallet: {delta: noMoney},
}

// inWallet reports whether this kind of operation advances a wallet's sequence number.
func (r rule) inWallet() bool { return r.delta != nil }

// from converts a function that takes one concrete operation type into a function that
// takes a wallet.Op, as rule.describe requires.
func from[O wallet.Op](describe func(*Fact, O)) func(*Fact, wallet.Op) {
	return func(f *Fact, op wallet.Op) { describe(f, op.(O)) }
}

func noMoney(*Fact) int64 { return 0 }

func reversalDelta(f *Fact) int64 {
	if f.DebtMinor > 0 { // from ledger version 5 on, the amount that the balance cannot cover becomes a debt
		return f.WinMinor - f.CostMinor - f.ShortfallMinor
	}
	return f.WinMinor - f.CostMinor
}

func playDelta(f *Fact) int64 {
	if f.RoundOpen {
		return -f.CostMinor
	}
	return f.RoundWinMinor - f.CostMinor
}

func noRule(k wallet.Kind) error {
	return fmt.Errorf("the checker has no rule for operation %s and cannot verify it", k)
}
