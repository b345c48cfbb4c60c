package check

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

func TestVerdict_HonestHistory(t *testing.T) {
	for seed := range uint64(5) {
		w := newWorld(t, seed, 6).run(1500)
		l := w.ledger()
		if problems := verdict(w.records, l); len(problems) != 0 {
			t.Fatalf("seed %d: %d problems, first %s", seed, len(problems), problems[0])
		}
		// Without the journal the unknown stay open, and the rest must still fit.
		if problems := Linearizable(Compare(w.records, nil).Settle(), LinearConfig{Complete: true}); len(problems) != 0 {
			t.Fatalf("seed %d without a journal: %s", seed, problems[0])
		}
		if Compare(w.records, nil).Acknowledged() < 1200 {
			t.Fatalf("only %d acknowledged: the test would prove little", Compare(w.records, nil).Acknowledged())
		}
	}
}

// pick is the position of a record in the middle of the history.
func pick(t *testing.T, records []history.Record, fits func(*history.Record) bool) int {
	t.Helper()
	for i := len(records) / 2; i < len(records); i++ {
		if fits(&records[i]) {
			return i
		}
	}
	t.Fatal("no record fits")
	return 0
}

func acknowledgedPlay(r *history.Record) bool {
	return r.Kind == history.KindPlay && r.Effect == history.Applied && !r.RoundOpen
}

func acknowledgedOpen(r *history.Record) bool {
	return r.Kind == history.KindPlay && r.Effect == history.Applied && r.RoundOpen
}

// TestVerdict_FindsPlanted changes one thing in an honest history or journal:
// the checker for it, and at least it, must report.
func TestVerdict_FindsPlanted(t *testing.T) {
	tests := map[string]struct {
		want   string
		mutate func(t *testing.T, w *world, l *Ledger)
	}{
		"balance off by a cent": {NotLinear, func(t *testing.T, w *world, _ *Ledger) {
			w.records[pick(t, w.records, acknowledgedPlay)].BalanceMinor++
		}},
		"win off by a cent": {Mismatched, func(t *testing.T, w *world, _ *Ledger) {
			w.records[pick(t, w.records, acknowledgedPlay)].WinMinor++
		}},
		"another hash": {Mismatched, func(t *testing.T, w *world, _ *Ledger) {
			w.records[pick(t, w.records, acknowledgedPlay)].ShardHash = strings.Repeat("0", 64)
		}},
		"another outcome": {Mismatched, func(t *testing.T, w *world, _ *Ledger) {
			w.records[pick(t, w.records, acknowledgedPlay)].DrawsDigest = strings.Repeat("0", 64)
		}},
		"no digest in a closed round": {Mismatched, func(t *testing.T, w *world, _ *Ledger) {
			w.records[pick(t, w.records, acknowledgedPlay)].DrawsDigest = ""
		}},
		"another outcome in an open round": {Mismatched, func(t *testing.T, w *world, _ *Ledger) {
			w.records[pick(t, w.records, acknowledgedOpen)].DrawsDigest = strings.Repeat("0", 64)
		}},
		"another hash without a digest": {Mismatched, func(t *testing.T, w *world, _ *Ledger) {
			r := &w.records[pick(t, w.records, acknowledgedOpen)]
			r.DrawsDigest, r.ShardHash = "", strings.Repeat("0", 64)
		}},
		"lost after the acknowledgement": {Missing, func(t *testing.T, w *world, l *Ledger) {
			delete(l.facts, keyOf(&w.records[pick(t, w.records, acknowledgedPlay)]))
		}},
		"settled twice": {Duplicated, func(t *testing.T, w *world, l *Ledger) {
			at := keyOf(&w.records[pick(t, w.records, acknowledgedPlay)])
			again := *l.facts[at][0]
			again.Seq, again.WalletSeq = again.Seq+1, again.WalletSeq+1
			l.facts[at] = append(l.facts[at], &again)
		}},
		"transaction twice in two wallets": {Duplicated, func(t *testing.T, w *world, l *Ledger) {
			r := &w.records[pick(t, w.records, func(r *history.Record) bool { return r.Kind == history.KindDeposit && r.Effect == history.Applied })]
			again := *l.facts[keyOf(r)][0]
			again.Wallet = "another"
			l.facts[key{"another", classCash, r.Key}] = []*Fact{&again}
		}},
		"refused but applied": {Mismatched, func(t *testing.T, w *world, _ *Ledger) {
			r := &w.records[pick(t, w.records, acknowledgedPlay)]
			r.Effect, r.Code = history.NotApplied, "insufficient_funds"
		}},
		"one key, two answers": {Conflicting, func(t *testing.T, w *world, _ *Ledger) {
			again := w.records[pick(t, w.records, acknowledgedPlay)]
			again.CallNS, again.ReturnNS = again.ReturnNS+1, again.ReturnNS+2
			again.BalanceMinor -= 5
			w.records = append(w.records, again)
		}},
		"nobody asked for it": {Invented, func(t *testing.T, w *world, _ *Ledger) {
			i := pick(t, w.records, acknowledgedPlay)
			w.records = slices.Delete(w.records, i, i+1)
		}},
		"answered out of order": {Order, func(t *testing.T, w *world, _ *Ledger) {
			i := pick(t, w.records, acknowledgedPlay)
			w.records[i].CallNS += 1_000_000_000
			w.records[i].ReturnNS += 1_000_000_000
		}},
		"in effect before it was called": {NotLinear, func(t *testing.T, w *world, _ *Ledger) {
			i := pick(t, w.records, acknowledgedPlay)
			w.records[i].CallNS += 1_000_000_000
			w.records[i].ReturnNS += 1_000_000_000
		}},
		"stale read": {NotLinear, func(t *testing.T, w *world, _ *Ledger) {
			i := pick(t, w.records, func(r *history.Record) bool { return r.Kind == history.KindRead && r.Effect == history.Applied })
			w.records[i].CallNS += 1_000_000_000
			w.records[i].ReturnNS += 1_000_000_000
		}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 7, 4).run(600)
			l := w.ledger()
			test.mutate(t, w, l)
			if problems := verdict(w.records, l); Count(problems, test.want) == 0 {
				t.Errorf("no %s among %v", test.want, problems)
			}
		})
	}
}

// TestVerdict_RefusalBesideUnknown: a refusal speaks for its own attempt only. A
// player without money is refused, pays in, bets the same step again, and the
// answer is lost for good.
func TestVerdict_RefusalBesideUnknown(t *testing.T) {
	for _, refusal := range []string{history.NotApplied, history.NotAppliedRetryable} {
		for _, refusedFirst := range []bool{true, false} {
			w := newWorld(t, 3, 2).run(200)
			i := pick(t, w.records, acknowledgedPlay)
			r := w.records[i]
			attempt := history.Record{
				Schema: history.Schema, Wallet: r.Wallet, Kind: r.Kind, Key: r.Key, StakeMinor: r.StakeMinor,
				CallNS: r.CallNS - 2, ReturnNS: r.CallNS - 1, Effect: refusal, Code: "insufficient_funds", Attempts: 1,
			}
			lost := attempt
			lost.CallNS, lost.ReturnNS, lost.Effect, lost.Code = r.CallNS, r.ReturnNS, history.Unknown, "timeout"
			if !refusedFirst {
				attempt.CallNS, attempt.ReturnNS = r.ReturnNS+1, r.ReturnNS+2
			}
			w.records = append(slices.Delete(w.records, i, i+1), attempt, lost)
			if problems := verdict(w.records, w.ledger()); len(problems) != 0 {
				t.Errorf("%s, refused first %t: %v", refusal, refusedFirst, problems)
			}
		}
	}
}

// TestLinearizable_Debt: what a reversal could not take back is owed, and the next
// payment goes there first, which no answer names.
func TestLinearizable_Debt(t *testing.T) {
	at := int64(0)
	op := func(kind string, amount, balance int64) *history.Record {
		at += 10
		return &history.Record{
			Kind: kind, Wallet: "w", Key: fmt.Sprint(at), Effect: history.Applied, AmountMinor: amount, BalanceMinor: balance,
			WalletSeq: uint64(at / 10), CallNS: at, ReturnNS: at + 5,
		}
	}
	records := []*history.Record{
		op(history.KindDeposit, 100, 100), op(history.KindWithdraw, 70, 30), op(history.KindReverse, 0, 0),
		op(history.KindDeposit, 50, 0), op(history.KindDeposit, 50, 30), op(history.KindDeposit, 5, 35),
	}
	if problems := Linearizable(records, LinearConfig{Complete: true}); len(problems) != 0 {
		t.Errorf("a debt is paid: %v", problems)
	}
	records[5].BalanceMinor = 40
	if problems := Linearizable(records, LinearConfig{Complete: true}); len(problems) != 1 {
		t.Errorf("more than was paid in, and nothing owed: %v", problems)
	}
}

// TestNoInventionSinceOpening: money that nobody asked for shows also where it was
// there before a wallet's first record, or where no record names the wallet.
func TestNoInventionSinceOpening(t *testing.T) {
	w := newWorld(t, 3, 2).run(100)
	if problems := Compare(w.records, w.ledger()).NoInventionSinceOpening(); len(problems) != 0 {
		t.Fatalf("an honest history: %v", problems)
	}
	first := w.seats[0].id.String()
	funding := func(r history.Record) bool {
		return r.Wallet == first && r.Kind == history.KindDeposit && r.Key == "t1"
	}
	unfunded := slices.DeleteFunc(slices.Clone(w.records), funding)
	if problems := Compare(unfunded, w.ledger()).NoInventionSinceOpening(); len(problems) != 1 || problems[0].Key != "t1" {
		t.Errorf("paid in without anybody's order: %v", problems)
	}
	silent := slices.DeleteFunc(slices.Clone(w.records), func(r history.Record) bool { return r.Wallet == first })
	if problems := Compare(silent, w.ledger()).NoInventionSinceOpening(); Count(problems, Invented) < 10 {
		t.Errorf("a wallet that nobody plays on: %v", problems)
	}
}

// TestLinearizable_WithoutJournal must find the faults from the clients' side
// alone, also where others used the wallets.
func TestLinearizable_WithoutJournal(t *testing.T) {
	w := newWorld(t, 11, 4).run(tier.Size(200, 600))
	lost := slices.Clone(w.records)
	i := pick(t, lost, acknowledgedPlay)
	lost = slices.Delete(lost, i, i+1)
	if problems := Linearizable(Compare(lost, nil).Settle(), LinearConfig{Complete: true}); len(problems) != 1 {
		t.Errorf("an operation is missing: %v", problems)
	}
	if problems := Linearizable(Compare(lost, nil).Settle(), LinearConfig{}); len(problems) != 0 {
		t.Errorf("somebody else's operation is allowed: %v", problems)
	}
	twice := slices.Clone(w.records)
	i = pick(t, twice, acknowledgedPlay)
	double := twice[i]
	for j := range twice {
		if twice[j].Wallet == double.Wallet && twice[j].WalletSeq > double.WalletSeq {
			twice[j].BalanceMinor -= double.CostMinor
		}
	}
	if problems := Linearizable(Compare(twice, nil).Settle(), LinearConfig{}); len(problems) != 1 {
		t.Errorf("a stake was taken twice: %v", problems)
	}
}

// TestChainReader_FindsPlanted changes one thing in a journal.
func TestChainReader_FindsPlanted(t *testing.T) {
	honest := newWorld(t, 3, 2).run(100)
	honest.ledger()
	const at = 40
	tests := map[string]func(journal []wallet.Record) []wallet.Record{
		"input": func(j []wallet.Record) []wallet.Record {
			j[at].Input = slices.Clone(j[at].Input)
			j[at].Input[len(j[at].Input)-1] ^= 1
			return j
		},
		"result": func(j []wallet.Record) []wallet.Record {
			j[at].Result = slices.Clone(j[at].Result)
			j[at].Result[20] ^= 1
			return j
		},
		"leaf":    func(j []wallet.Record) []wallet.Record { j[at].Leaf[0] ^= 1; return j },
		"salt":    func(j []wallet.Record) []wallet.Record { j[at].Salt[0] ^= 1; return j },
		"prev":    func(j []wallet.Record) []wallet.Record { j[at].Prev[0] ^= 1; return j },
		"epoch":   func(j []wallet.Record) []wallet.Record { j[at].Epoch++; return j },
		"gap":     func(j []wallet.Record) []wallet.Record { return slices.Delete(j, at, at+1) },
		"twice":   func(j []wallet.Record) []wallet.Record { return slices.Insert(j, at, j[at]) },
		"swapped": func(j []wallet.Record) []wallet.Record { j[at], j[at+1] = j[at+1], j[at]; return j },
		"forged with its leaf": func(j []wallet.Record) []wallet.Record {
			r := &j[at]
			r.Salt[5] ^= 1
			r.Leaf = wallet.Leaf(1, r.Epoch, r.Seq, wallet.Commitment(r.Salt, r.Input, r.Result))
			return j
		},
		"another origin": func(j []wallet.Record) []wallet.Record { j[0].Prev[0] ^= 1; return j },
		"no genesis":     func(j []wallet.Record) []wallet.Record { return j[1:] },
	}
	for name, mutate := range tests {
		t.Run(name, func(t *testing.T) {
			journal := mutate(slices.Clone(honest.journal))
			reader := NewChainReader(3, 1)
			for i := range journal {
				if _, err := reader.Read(&journal[i]); err != nil {
					return
				}
			}
			if _, hash := reader.Head(); hash == honest.shard.Head().Hash {
				t.Error("a changed journal was accepted")
			} else {
				t.Error("the change was only seen by the head's hash")
			}
		})
	}
}

// TestLedger_FindsWrongArithmetic plants faults that a consistent chain hides.
func TestLedger_FindsWrongArithmetic(t *testing.T) {
	w := newWorld(t, 5, 2).run(200)
	facts := func() []*Fact {
		var facts []*Fact
		reader := NewChainReader(3, 1)
		for i := range w.journal {
			fact, err := reader.Read(&w.journal[i])
			if err != nil {
				t.Fatal(err)
			}
			if fact != nil {
				facts = append(facts, fact)
			}
		}
		return facts
	}
	tests := map[string]func(f *Fact){
		"balance":         func(f *Fact) { f.BalanceMinor++ },
		"balance before":  func(f *Fact) { f.BalanceBeforeMinor-- },
		"wallet sequence": func(f *Fact) { f.WalletSeq++ },
		"cost":            func(f *Fact) { f.CostMinor++ },
		"shard":           func(f *Fact) { f.Shard++ },
		"negative":        func(f *Fact) { f.HeldNow = -1 },
	}
	for name, mutate := range tests {
		planted := facts()
		i := slices.IndexFunc(planted[100:], func(f *Fact) bool { return f.Kind == wallet.KindPlay }) + 100
		mutate(planted[i])
		l := NewLedger(nil)
		for _, f := range planted {
			l.Add(f)
		}
		if Count(l.Problems(), Arithmetic) == 0 {
			t.Errorf("%s: not found", name)
		}
	}
}

func BenchmarkLinearizable(b *testing.B) {
	w := newWorld(b, 1, 50).run(20_000)
	settled := Compare(w.records, nil).Settle()
	b.ResetTimer()
	for b.Loop() {
		if problems := Linearizable(settled, LinearConfig{Complete: true}); len(problems) != 0 {
			b.Fatal(problems[0])
		}
	}
	b.ReportMetric(float64(len(settled))*float64(b.N)/b.Elapsed().Seconds(), "ops/s")
}

// TestChainReader_NewEpoch reads across the seam of a new epoch, and refuses an
// epoch that rises without one.
func TestChainReader_NewEpoch(t *testing.T) {
	w := newWorld(t, 4, 2).run(30)
	w.apply(&wallet.Activate{Version: 3})
	w.apply(&wallet.NewEpoch{Cluster: "c2", Epoch: 2})
	w.deposit(w.seats[0], 5)
	reader := NewChainReader(3, 1)
	for i := range w.journal {
		if _, err := reader.Read(&w.journal[i]); err != nil {
			t.Fatal(err)
		}
	}
	if seq, hash := reader.Head(); hash != w.shard.Head().Hash || seq != w.shard.Head().Seq {
		t.Errorf("the journal ends at %d %s", seq, hash)
	}
	seam := len(w.journal) - 2
	forged := func(i int, epoch uint32) *wallet.Record {
		r := w.journal[i]
		r.Epoch = epoch
		r.Leaf = wallet.Leaf(1, r.Epoch, r.Seq, wallet.Commitment(r.Salt, r.Input, r.Result))
		return &r
	}
	for name, r := range map[string]*wallet.Record{
		"a seam of another epoch": forged(seam, 3), "a seam of the old epoch": forged(seam, 1), "no seam": forged(seam-1, 2),
	} {
		reader := NewChainReader(3, 1)
		for i := range w.journal[:r.Seq-1] {
			if _, err := reader.Read(&w.journal[i]); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := reader.Read(r); err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
}

// One transaction id for two wallets names two payments; twice in one wallet it is a fault.
func TestLedger_OneIDInTwoWallets(t *testing.T) {
	w := newWorld(t, 1, 2)
	w.apply(&wallet.Activate{Version: walletKeysVersion})
	for _, s := range w.seats {
		w.apply(&wallet.Deposit{Cash: wallet.Cash{Operator: "acme", Wallet: s.id, TransactionID: "same", AmountMinor: 5, Currency: "EUR"}})
	}
	l := w.ledger()
	if problems := l.Problems(); len(problems) != 0 {
		t.Errorf("two payments: %v", problems)
	}
	at := key{w.seats[0].id.String(), classCash, "same"}
	l.facts[at] = append(l.facts[at], l.facts[at][0])
	if problems := l.Problems(); Count(problems, Duplicated) != 1 {
		t.Errorf("one payment twice: %v", problems)
	}
}
