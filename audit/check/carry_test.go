package check

import (
	"bytes"
	"encoding/gob"
	"errors"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/wallet"
)

// fractionalJournal has rounds of an ante in steps 1, 2 to 3, and 4. The last one is refunded.
func fractionalJournal(t *testing.T) []wallet.Record {
	w := newWorld(t, 1, 1)
	id := w.seats[0].id
	w.apply(&wallet.Activate{Version: wallet.Version})
	w.apply(&wallet.Catalogue{
		Game: "g", Version: "2", Digest: wallet.Hash{2}, Enabled: true, MinStakeMinor: 1, MaxStakeMinor: 1000,
		Modes: []wallet.Mode{{Name: "ante", CostX100: 125, MaxWinX: 50}},
	})
	for i, stakeMinor := range []int64{10, 10, 0, 10} {
		req := wallet.PlayRequest{Wallet: id, Session: 1, Step: uint64(i + 1), Mode: "ante", StakeMinor: stakeMinor}
		ev, _, err := w.shard.PreparePlay(req)
		if err != nil {
			t.Fatal(err)
		}
		w.apply(&wallet.Play{
			PlayRequest: req, Basis: ev.Basis, UnitStake: 9, WinMinor: 7, WinFraction: wallet.FractionsPerMinor / 9 * 7, Closed: i%2 == 0, NextActions: uint32(i % 2),
		})
	}
	w.apply(&wallet.NewEpoch{Cluster: "d", Epoch: 2})
	for _, approver := range []string{"ann", "bob"} {
		w.apply(&wallet.Resolve{Wallet: id, Round: 3, Approver: approver, Resolution: wallet.Refund})
	}
	return w.journal
}

func TestLedger_FindsWrongFractions(t *testing.T) {
	journal := fractionalJournal(t)
	for want, fault := range map[string]struct {
		step   uint64 // 0 is the refund
		mutate func(*wallet.CarryResult)
	}{
		"":                    {1, func(*wallet.CarryResult) {}},
		"was debited as":      {1, func(c *wallet.CarryResult) { c.Fraction++ }},
		"the wallet carries":  {2, func(c *wallet.CarryResult) { c.BeforeFraction++; c.Fraction++ }},
		"a step won":          {2, func(c *wallet.CarryResult) { c.RoundWinFraction-- }},
		"opens no round":      {3, func(c *wallet.CarryResult) { c.Fraction-- }},
		"the resolution paid": {0, func(c *wallet.CarryResult) { c.Fraction++ }},
	} {
		ledger, prices := NewLedger(nil), prices{}
		var found []string
		for _, record := range journal {
			op, opErr := wallet.DecodeOp(record.Input)
			res, resErr := wallet.DecodeResult(record.Result)
			var checkpoint bytes.Buffer
			resumed := NewLedger(nil)
			if err := errors.Join(opErr, resErr, ledger.Save(gob.NewEncoder(&checkpoint)), resumed.Load(gob.NewDecoder(&checkpoint))); err != nil {
				t.Fatal(err)
			}
			if ledger = resumed; res.Step == fault.step && (res.Step != 0 || res.Resolved) {
				fault.mutate(&res.Carry)
			}
			prices.learn(op)
			if fact := newFact(3, &record, op, res, wallet.Hash{}); fact != nil {
				fact.fault = prices.judge(op, res)
				ledger.Add(fact)
			}
			for _, p := range ledger.Problems() {
				found = append(found, p.Detail)
			}
		}
		if got := strings.Join(found, "; "); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestRecordedBalancesAreCompared(t *testing.T) {
	before := account{known: true, exact: true, seq: 1, balance: 50}
	for _, kind := range []string{history.KindGrantFreeRounds, history.KindCancelFreeRounds, history.KindSetLimits, history.KindOpenSession} {
		for _, recorded := range []bool{false, true} {
			r := &history.Record{Kind: kind, Effect: history.Applied, WalletSeq: 2, HasBalance: recorded}
			impossible, differs := before.step(r, true) == nil, numbersDiffer(r, &Fact{WalletSeq: 2, BalanceMinor: 50}) != ""
			if impossible != recorded || differs != recorded {
				t.Errorf("%+v: impossible %t, differs from the journal %t", r, impossible, differs)
			}
		}
	}
}
