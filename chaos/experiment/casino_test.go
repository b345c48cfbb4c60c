package experiment

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/chaos/testcasino"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
)

func TestSeamless_Verdict(t *testing.T) {
	s, _, err := scenario.Ready("seamless-wallet")
	if err != nil {
		t.Fatal(err)
	}
	ledger := testcasino.Ledger{Rounds: map[string]sandbox.Round{"played": {CostMinor: 100, PaidMinor: 250}}}
	entries := []sandbox.Entry{
		{Type: pam.TypeWithdraw, RoundID: "played", AmountMinor: 100},
		{Type: pam.TypeDeposit, RoundID: "played", AmountMinor: 250},
		{Type: pam.TypeWithdraw, RoundID: "lost", AmountMinor: 100},
		{Type: pam.TypeCancel, RoundID: "lost", AmountMinor: 100},
	}
	for name, tc := range map[string]struct {
		entries []sandbox.Entry
		change  func(*Seamless)
		verdict Verdict
		text    string
	}{
		"equal books":       {entries: entries},
		"no refund":         {entries: entries[:3], verdict: MoneyBroken, text: "by -100 minor units"},
		"no win":            {entries: entries[:1], verdict: MoneyBroken, text: "by -250 minor units"},
		"no debit":          {entries: entries[1:], verdict: MoneyBroken, text: "by 100 minor units"},
		"nothing cancelled": {entries: entries[:2], verdict: Aborted, text: "no debited bet"},
		"an item is left":   {entries, func(c *Seamless) { c.OutboxItems = 1 }, MoneyBroken, "never left the outbox"},
		"no round":          {entries, func(c *Seamless) { c.Rounds = 0 }, Aborted, "no round"},
		"a fault is unused": {entries, func(c *Seamless) { delete(c.WalletFaults, "garble") }, Aborted, "garble"},
	} {
		c := newSeamless(&ledger, &casinoBooks{Entries: tc.entries, Faults: map[string]int{}})
		for _, fault := range sandbox.AllFaults() {
			c.WalletFaults[string(fault)] = 1
		}
		if tc.change != nil {
			tc.change(c)
		}
		first := append(c.doubts(s), doubt{})[0]
		if first.verdict != tc.verdict || !strings.Contains(first.text, tc.text) {
			t.Errorf("%s: got %+v, want %s with %q", name, first, tc.verdict, tc.text)
		}
	}
	if found := (*Seamless)(nil).doubts(s); len(found) != 1 || found[0].verdict != Aborted {
		t.Errorf("without the casino's books: %+v", found)
	}
}
