package check

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/edgereel/edgereel/audit/history"
)

// LinearConfig configures Linearizable.
type LinearConfig struct {
	// Complete means that the history contains every operation on its wallets, so
	// wallet sequences must be consecutive and each balance must follow from the
	// previous one. Otherwise gaps are allowed, and balances are not compared across a
	// gap.
	Complete bool
	// Timeout limits the search per wallet. The default is 30 s.
	Timeout time.Duration
	// Parallel is the number of wallets checked at once. The default is 2.
	Parallel int
}

// Linearizable checks that each wallet's history is linearizable. It searches for an
// order of the operations that is consistent with their call and return times, and
// with the balances and sequence numbers in the responses. The records must come from
// [Evidence.Settle].
func Linearizable(records []*history.Record, cfg LinearConfig) []Problem {
	cfg.Timeout = cmp.Or(cfg.Timeout, 30*time.Second)
	cfg.Parallel = cmp.Or(cfg.Parallel, 2)
	wallets := map[string][]*history.Record{}
	for _, r := range records {
		if r.Kind == history.KindOpenWallet {
			continue // a retry returns the wallet's current state
		}
		wallets[r.Wallet] = append(wallets[r.Wallet], r)
	}
	names := slices.Sorted(maps.Keys(wallets))
	found := make([]*Problem, len(names))
	work := make(chan int)
	var searchers sync.WaitGroup
	for range min(cfg.Parallel, len(names)) {
		searchers.Go(func() {
			for i := range work {
				found[i] = search(names[i], wallets[names[i]], cfg)
			}
		})
	}
	for i := range names {
		work <- i
	}
	close(work)
	searchers.Wait()
	var problems []Problem
	for _, p := range found {
		if p != nil {
			problems = append(problems, *p)
		}
	}
	return problems
}

func search(wallet string, records []*history.Record, cfg LinearConfig) *Problem {
	operations := make([]porcupine.Operation, len(records))
	for i := range records {
		operations[i] = porcupine.Operation{
			ClientId: i, Input: records[i], Call: records[i].CallNS, Return: records[i].ReturnNS,
		}
	}
	model := (&porcupine.NondeterministicModel{
		Init: func() []any { return []any{account{}} },
		Step: func(state, input, _ any) []any {
			next := state.(account).step(input.(*history.Record), cfg.Complete)
			states := make([]any, len(next))
			for i := range next {
				states[i] = next[i]
			}
			return states
		},
	}).ToModel()
	switch porcupine.CheckOperationsTimeout(model, operations, cfg.Timeout) {
	case porcupine.Ok:
		return nil
	case porcupine.Unknown:
		return &Problem{Check: NotLinear, Wallet: wallet, Detail: fmt.Sprintf("undecided after %s and %d operations", cfg.Timeout, len(records))}
	case porcupine.Illegal:
	}
	return &Problem{Check: NotLinear, Wallet: wallet, Detail: fmt.Sprintf("no order explains its %d operations", len(records))}
}

// account is the model of one wallet.
type account struct {
	// known is false until a response has revealed the wallet's state.
	known bool
	seq   uint64
	// exact is false if the balance is uncertain, as after a play whose win is
	// unknown.
	exact   bool
	balance int64
}

// step returns the states that the wallet can be in after the operation r. It returns
// nil if r is impossible in the current state.
func (a account) step(r *history.Record, complete bool) []account {
	if r.Effect == history.Unknown {
		return a.unknown(r)
	}
	told := account{known: true, seq: r.WalletSeq, exact: r.BalanceMinor > 0 || a.solvent(r), balance: r.BalanceMinor}
	if omitsBalance(r) {
		told.exact, told.balance = a.exact, a.balance
	}
	switch {
	case !a.known:
		return []account{told}
	case !r.Mutating():
		if r.WalletSeq == a.seq && (!a.exact || r.BalanceMinor == a.balance) || !complete && r.WalletSeq > a.seq {
			return []account{told}
		}
	case r.WalletSeq == a.seq+1:
		change, exact := delta(r)
		if !a.exact || !exact || omitsBalance(r) || r.BalanceMinor == a.balance+change {
			return []account{told}
		}
	case !complete && r.WalletSeq > a.seq:
		if omitsBalance(r) {
			told.exact = false
		}
		return []account{told}
	}
	return nil
}

// solvent reports whether a wallet with a reported balance of zero is known to have no
// debt. A zero balance may hide a debt, because the recorded responses do not include
// debts. A debt arises when a reversal exceeds the balance, and the next credit pays
// it off.
func (a account) solvent(r *history.Record) bool {
	_, exact := delta(r)
	return a.known && a.exact && (exact || !r.Mutating()) && r.WalletSeq <= a.seq+1
}

// unknown returns the states after an operation that may or may not have been applied.
func (a account) unknown(r *history.Record) []account {
	if !a.known {
		return []account{a}
	}
	applied := account{known: true, seq: a.seq + 1}
	if change, exact := delta(r); exact && a.exact && r.Kind != history.KindPlay {
		applied.exact, applied.balance = true, a.balance+change
	}
	return []account{a, applied}
}

// omitsBalance reports whether r was recorded without a balance.
func omitsBalance(r *history.Record) bool {
	switch r.Kind {
	case history.KindOpenSession, history.KindCloseSession, history.KindGrantFreeRounds, history.KindCancelFreeRounds, history.KindSetLimits:
		return !r.HasBalance
	}
	return false
}

// delta returns the amount by which the operation changes the balance. The second
// result is false if the amount cannot be computed from the history record.
func delta(r *history.Record) (change int64, exact bool) {
	switch r.Kind {
	case history.KindDeposit, kindKeyless:
		return r.AmountMinor, true
	case history.KindWithdraw:
		return -r.AmountMinor, r.ShortfallMinor == 0 // repeating an undone one may leave a debt
	case history.KindPlay:
		if r.CasinoRound != "" {
			return 0, true
		}
		if r.RoundOpen {
			return -r.CostMinor, true
		}
		if r.Incident != "" {
			return 0, true
		}
		return r.RoundWinMinor - r.CostMinor, true
	case history.KindOpenSession, history.KindCloseSession, history.KindGrantFreeRounds, history.KindCancelFreeRounds, history.KindSetLimits, classSignOut:
		return 0, true
	}
	return 0, false
}
