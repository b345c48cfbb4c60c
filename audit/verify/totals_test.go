package verify

import (
	"fmt"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestLedger_TotalsCoverWhatWasRead(t *testing.T) {
	w := newWorld(t)
	w.sitAtVault()
	first := w.head() + 1
	w.deposit("more", 700)
	w.apply(&wallet.Withdraw{Cash: wallet.Cash{Operator: "acme", Wallet: w.id, TransactionID: "out", AmountMinor: 200, Currency: "EUR"}})
	w.apply(w.buy(1))
	open := w.run(Config{Ranges: part(first, 0)}).Totals[0]
	if stake := open.StakesMinor.Int64(); stake <= 0 || open.Rounds != 0 || open.WinsMinor.Sign() != 0 || open.ChangeMinor.Int64() != 500-stake {
		t.Errorf("with an open round, the totals are %+v", open)
	}
	w.block("1", wallet.BlockedPlay)
	w.refund("ann", "ben")
	const want = "[{Currency:EUR Rounds:1 StakesMinor:+0 WinsMinor:+0 Payments:2 PaymentsMinor:+500 ChangeMinor:+500}]"
	if got := fmt.Sprintf("%+v", w.run(Config{Ranges: part(first, 0)}).Totals); got != want {
		t.Errorf("after a refund, the totals are %s, want %s", got, want)
	}
}
