package check

import (
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/wallet"
)

// key identifies an operation within the cluster.
type key struct{ wallet, class, key string }

func keyOf(r *history.Record) key { return key{r.Wallet, classOf(r.Kind), r.Key} }

// Ledger collects the journaled operations of all shards for comparison with the
// clients' history. It checks each wallet's arithmetic as operations are added. It is
// not safe for concurrent use.
type Ledger struct {
	// Keep reports whether to retain a wallet's operations. If Keep is nil, the
	// operations of all wallets are retained.
	Keep func(wallet string) bool

	facts    map[key][]*Fact
	keyless  []*Fact // operations such as blocks, which no history records
	last     map[string]*walletState
	problems []Problem
	partial  bool // some operations were skipped
	// operations counts all that were added, and steps the game steps among them.
	operations, steps int
}

// walletState is a wallet's state after the most recent operation passed to
// Ledger.Add.
type walletState struct {
	seq     uint64
	balance int64
	debt    int64
	shard   uint32
	rounds  rounds
	grants  grants
	carry   carry
	claims  claims
}

// NewLedger returns an empty Ledger. The filter selects the wallets whose operations
// are retained; see Ledger.Keep.
func NewLedger(keep func(wallet string) bool) *Ledger {
	return &Ledger{Keep: keep, facts: map[key][]*Fact{}, last: map[string]*walletState{}}
}

// Add adds a journaled operation, or does nothing if f is nil. Each shard's operations
// must be added in journal order.
func (l *Ledger) Add(f *Fact) {
	if f == nil {
		return
	}
	l.follow(f)
	if l.operations++; f.Class == classStep {
		l.steps++
	}
	if l.Keep != nil && !l.Keep(f.Wallet) {
		return
	}
	if f.Class == "" {
		l.keyless = append(l.keyless, f)
		l.linkPayment(f)
		return
	}
	at := key{f.Wallet, f.Class, f.Key}
	l.facts[at] = append(l.facts[at], f)
}

// Skip tells the Ledger that operations are missing before the next one. It forgets all
// balances, and takes the balance before each wallet's next operation as its opening balance.
func (l *Ledger) Skip() {
	clear(l.last)
	l.partial = true
}

// Merge adds the operations and problems of another shard's Ledger. No operation may be
// added to either Ledger afterwards.
func (l *Ledger) Merge(other *Ledger) {
	l.problems, l.keyless = append(l.problems, other.problems...), append(l.keyless, other.keyless...)
	l.operations, l.steps = l.operations+other.operations, l.steps+other.steps
	for id, state := range other.last {
		if before := l.last[id]; before != nil {
			l.problems = append(l.problems, Problem{
				Check: Arithmetic, Wallet: id, Shard: state.shard, Detail: fmt.Sprintf("the wallet is in shards %d and %d", before.shard, state.shard),
			})
		}
		l.last[id] = state
	}
	for at, facts := range other.facts {
		l.facts[at] = append(l.facts[at], facts...)
	}
}

// follow checks that f continues its wallet's sequence without a gap and that the
// amounts add up.
func (l *Ledger) follow(f *Fact) {
	report := func(format string, args ...any) {
		l.problems = append(l.problems, Problem{
			Check: Arithmetic, Wallet: f.Wallet, Key: f.Key, Shard: f.Shard, Seq: f.Seq, Detail: fmt.Sprintf(format, args...),
		})
	}
	rule := rules[f.Kind]
	if !rule.inWallet() {
		report("%v", noRule(f.Kind))
		return
	}
	before, known := l.last[f.Wallet]
	if !known {
		before = &walletState{rounds: rounds{partial: l.partial && f.Kind != wallet.KindOpenWallet}}
		l.last[f.Wallet] = before
	}
	if f.Kind == wallet.KindOpenWallet && known {
		report("the wallet is opened a second time")
	}
	var change int64
	if f.CasinoRound == "" {
		change = rule.delta(f)
	}
	if known {
		switch {
		case f.Shard != before.shard:
			report("the wallet was in shard %d before", before.shard)
		case f.WalletSeq != before.seq+1:
			report("wallet sequence %d follows %d", f.WalletSeq, before.seq)
		case f.BalanceBeforeMinor != before.balance:
			report("balance before is %d, the operation before left %d", f.BalanceBeforeMinor, before.balance)
		}
		// A credit pays off any debt before it raises the balance, so compare the
		// balance minus the debt.
		if want := before.balance - before.debt + change; f.BalanceMinor-f.DebtMinor != want {
			report("%s leaves a balance of %d and a debt of %d, want %d together", f.Kind, f.BalanceMinor, f.DebtMinor, want)
		}
	} else if got, want := f.BalanceMinor-f.DebtMinor, f.BalanceBeforeMinor+change; l.partial && (got > want || got < want && f.BalanceBeforeMinor > 0) {
		// Only a wallet without a balance can have had a debt.
		report("%s leaves a balance of %d and a debt of %d, want %d together from an opening balance of %d", f.Kind, f.BalanceMinor, f.DebtMinor, want, f.BalanceBeforeMinor)
	}
	if f.BalanceMinor < 0 || f.HeldNow < 0 || f.DebtMinor < 0 {
		report("balance %d, held %d, debt %d: none may be negative", f.BalanceMinor, f.HeldNow, f.DebtMinor)
	}
	if f.BalanceMinor > 0 && f.DebtMinor > 0 {
		report("balance %d beside a debt of %d", f.BalanceMinor, f.DebtMinor)
	}
	if f.unapproved != "" {
		l.problems = append(l.problems, Problem{Check: Approval, Wallet: f.Wallet, Key: f.Key, Shard: f.Shard, Seq: f.Seq, Detail: f.unapproved})
	}
	for _, wrong := range []string{f.fault, before.rounds.follow(f), before.grants.follow(f), before.carry.follow(f), before.claims.follow(f, l.partial)} {
		if wrong != "" {
			l.problems = append(l.problems, Problem{Check: Round, Wallet: f.Wallet, Key: f.Key, Shard: f.Shard, Seq: f.Seq, Detail: wrong})
		}
	}
	before.seq, before.balance, before.debt, before.shard = f.WalletSeq, f.BalanceMinor, f.DebtMinor, f.Shard
}

// Problems returns the violations that can be found without the clients' history, such
// as an idempotency key that was applied twice.
func (l *Ledger) Problems() []Problem {
	problems := slices.Clone(l.problems)
	type scope struct {
		shard         uint32
		operator, key string
	}
	cash := map[scope][]*Fact{}
	for at, facts := range l.facts {
		if at.class == classCash && facts[0].operatorWide {
			scoped := scope{facts[0].Shard, facts[0].Operator, at.key}
			cash[scoped] = append(cash[scoped], facts...)
			continue
		}
		problems = append(problems, duplicates(facts)...)
	}
	for _, facts := range cash {
		problems = append(problems, duplicates(facts)...)
	}
	slices.SortFunc(problems, compareProblems)
	return problems
}

func duplicates(facts []*Fact) []Problem {
	var problems []Problem
	for _, f := range facts[1:] {
		problems = append(problems, Problem{
			Check: Duplicated, Wallet: f.Wallet, Key: f.Key, Shard: f.Shard, Seq: f.Seq,
			Detail: fmt.Sprintf("the same key is in shard %d at %d", facts[0].Shard, facts[0].Seq),
		})
	}
	return problems
}
