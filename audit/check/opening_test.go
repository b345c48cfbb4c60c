package check

import (
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// A deposit of 10 is the first operation that is read of its wallet.
func TestLedger_ChecksOpeningBalances(t *testing.T) {
	for _, c := range []struct {
		before, after, debt int64
		problems            int
	}{{5, 15, 0, 0}, {5, 16, 0, 1}, {5, 14, 0, 1}, {0, 4, 0, 0}, {0, 0, 3, 0}, {0, 11, 0, 1}} {
		l := NewLedger(nil)
		l.Skip()
		l.Add(&Fact{Kind: wallet.KindDeposit, Wallet: "w", WalletSeq: 9, AmountMinor: 10, BalanceBeforeMinor: c.before, BalanceMinor: c.after, DebtMinor: c.debt})
		if found := l.Problems(); len(found) != c.problems {
			t.Errorf("%+v: %v", c, found)
		}
	}
}
