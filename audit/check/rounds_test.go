package check

import (
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// TestLedger_FindsWrongRounds plants faults that chain and arithmetic hide.
func TestLedger_FindsWrongRounds(t *testing.T) {
	w := newWorld(t, 5, 2).run(300)
	tests := map[string]struct {
		opens, goesOn bool
		mutate        func(op *wallet.Play, res *wallet.Result)
	}{
		"a number twice":          {opens: true, mutate: func(op *wallet.Play, res *wallet.Result) { op.Round--; res.Round-- }},
		"a number left out":       {opens: true, mutate: func(op *wallet.Play, res *wallet.Result) { op.Round += 7; res.Round += 7 }},
		"another module":          {goesOn: true, mutate: func(op *wallet.Play, res *wallet.Result) { op.Digest[0]++; res.Digest[0]++ }},
		"evaluated before":        {mutate: func(op *wallet.Play, _ *wallet.Result) { op.Nonce-- }},
		"evaluated elsewhere":     {mutate: func(op *wallet.Play, _ *wallet.Result) { op.Digest[0]++ }},
		"a price a minor unit up": {opens: true, mutate: func(_ *wallet.Play, res *wallet.Result) { res.CostMinor++ }},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			ledger, planted := NewLedger(nil), false
			prices := prices{}
			for i := range w.journal {
				record := &w.journal[i]
				op, err := wallet.DecodeOp(record.Input)
				if err != nil {
					t.Fatal(err)
				}
				res, err := wallet.DecodeResult(record.Result)
				if err != nil {
					t.Fatal(err)
				}
				if play, ok := op.(*wallet.Play); ok && !planted && i > 100 && (!test.opens || play.StakeMinor > 0) && (!test.goesOn || play.StakeMinor == 0) {
					test.mutate(play, res)
					planted = true
				}
				prices.learn(op)
				if fact := newFact(3, record, op, res, wallet.Hash{}); fact != nil {
					fact.fault = prices.judge(op, res)
					ledger.Add(fact)
				}
			}
			if !planted {
				t.Fatal("no step fits")
			}
			if problems := ledger.Problems(); Count(problems, Round) == 0 {
				t.Errorf("not found; %v", problems)
			}
		})
	}
}

// TestLedger_RoundsFromTheMiddle begins to read where a round is open.
func TestLedger_RoundsFromTheMiddle(t *testing.T) {
	w := newWorld(t, 6, 2).run(300)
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
	at := slices.IndexFunc(facts[100:], func(f *Fact) bool { return f.RoundOpen })
	ledger := NewLedger(nil)
	for _, f := range facts[100+at+1:] {
		ledger.Add(f)
	}
	if n := Count(ledger.Problems(), Round); n != 0 {
		t.Errorf("%d problems, first %s", n, ledger.Problems()[0])
	}
}

// TestLedger_WordsOfPersons: what persons say of a player and his rounds stands among the
// operations of his wallet and leaves no gap there.
func TestLedger_WordsOfPersons(t *testing.T) {
	w := newWorld(t, 7, 1)
	id, why := w.seats[0].id, wallet.Meta{Reason: "ticket 7"}
	w.apply(&wallet.Activate{Version: wallet.Version})
	w.apply(&wallet.CommitSeed{Wallet: id, Session: 2, Epoch: 1, Commitment: wallet.Hash{1}, Sealed: []byte{1}, KeyID: "k"})
	step := func(person string, closed bool) {
		req := wallet.PlayRequest{Wallet: id, Session: 1, Step: 1, Mode: "base", StakeMinor: 10}
		ev, _, err := w.shard.PreparePlay(req)
		if person != "" {
			req, ev, _, err = w.shard.PreparePlayOn(wallet.Ref{Wallet: id, Number: 1}, person)
		}
		if err != nil {
			t.Fatal(err)
		}
		op := &wallet.Play{Meta: why, PlayRequest: req, Basis: ev.Basis, WinMinor: 5, Closed: closed}
		if !closed {
			op.NextActions, op.State = 1, []byte{1}
		}
		w.apply(op)
	}
	step("", false)
	w.apply(&wallet.Block{Meta: why, Wallet: id, Key: "on", Person: "ann", Blocked: wallet.BlockedPlay})
	step("ann", false)
	step("ann", true)
	w.apply(&wallet.Block{Meta: why, Wallet: id, Key: "off", Person: "ann"})
	w.deposit(w.seats[0], 5)

	ledger, reader := NewLedger(nil), NewChainReader(3, 1)
	for i := range w.journal {
		fact, err := reader.Read(&w.journal[i])
		if err != nil {
			t.Fatal(err)
		}
		if fact != nil {
			ledger.Add(fact)
		}
	}
	if problems := ledger.Problems(); len(problems) != 0 {
		t.Errorf("%d problems: %v", len(problems), problems)
	}
}
