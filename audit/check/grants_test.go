package check

import (
	"bytes"
	"encoding/gob"
	"errors"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestGrants_FindsUncoveredRounds(t *testing.T) {
	fact := func(op wallet.Op, res wallet.Result) Fact {
		res.Wallet, res.Game, res.Round, res.Free.GrantID = wallet.ID{1}, "lines", 1, "g"
		return *newFact(1, &wallet.Record{}, op, &res, wallet.Hash{})
	}
	spin := func(costMinor, winMinor, timeMS int64) Fact {
		return fact(&wallet.Play{PlayRequest: wallet.PlayRequest{GrantID: "g", StakeMinor: 10}, WinMinor: 70}, wallet.Result{
			CostMinor: costMinor, WinMinor: winMinor, RoundWinMinor: winMinor, RoundOpen: true, TimeMS: timeMS, Free: wallet.FreeResult{StakeMinor: 10},
		})
	}
	refund := func(minor int64) Fact {
		return fact(&wallet.Resolve{Resolution: wallet.Refund}, wallet.Result{Resolved: true, WinMinor: minor})
	}
	terms := wallet.GrantTerms{GrantID: "g", Games: []string{"lines"}, StakeMinor: 10, Rounds: 1, ExpiresAtMS: 9, MaxWinMinor: 50}
	granted, fair := fact(&wallet.GrantFreeRounds{GrantTerms: terms}, wallet.Result{}), spin(0, 50, 0)
	for _, test := range []struct {
		facts []Fact
		want  string
	}{
		{[]Fact{granted, fair, refund(0), fair}, ""},
		{[]Fact{fair}, ""}, // the grant may precede the records that were read
		{[]Fact{{Kind: wallet.KindOpenWallet}, fair}, "no grant"},
		{[]Fact{granted, fair, fair}, "does not cover"},
		{[]Fact{granted, spin(0, 50, 9)}, "does not cover"},
		{[]Fact{granted, fact(&wallet.CancelFreeRounds{}, wallet.Result{}), fair}, "does not cover"},
		{[]Fact{granted, spin(0, 70, 0)}, "won 70"},
		{[]Fact{granted, spin(10, 50, 0)}, "10 from the player"},
		{[]Fact{granted, fair, refund(10)}, "paid 10"},
	} {
		ledger := NewLedger(nil)
		ledger.last["w"] = &walletState{}
		var found []string
		for _, f := range test.facts {
			found = append(found, ledger.last["w"].grants.follow(&f))
			var checkpoint bytes.Buffer
			resumed := NewLedger(nil)
			if err := errors.Join(ledger.Save(gob.NewEncoder(&checkpoint)), resumed.Load(gob.NewDecoder(&checkpoint))); err != nil {
				t.Fatal(err)
			}
			ledger = resumed
		}
		if got := strings.Join(found, ""); !strings.Contains(got, test.want) || test.want == "" && got != "" {
			t.Errorf("got %q, want %q", found, test.want)
		}
	}
}
