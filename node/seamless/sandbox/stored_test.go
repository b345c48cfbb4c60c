package sandbox

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
)

func TestStore_SurvivesRestartsAndATornLine(t *testing.T) {
	dir, euro := t.TempDir(), wallet.Currency{Code: "EUR", Exponent: 2}
	// Each transaction is sent to a new process, and the win twice.
	for _, step := range []struct {
		kind              wallet.ItemKind
		amount, wantMinor int64
	}{{wallet.ItemBet, 100, 900}, {wallet.ItemWin, 250, 1150}, {wallet.ItemWin, 250, 1150}} {
		w := New("key")
		player := pam.Player{ID: "anna", Token: w.Deposit("anna", euro, 1000), Currency: euro}
		stored, err := Store(w, dir)
		if err != nil {
			t.Fatal(err)
		}
		c, err := pam.NewClient(pam.Config{URL: "http://localhost", Key: "key", Transport: InProcess{stored}})
		if err != nil {
			t.Fatal(err)
		}
		receipt, err := c.Book(t.Context(), player, pam.Transaction{ItemID: wallet.ItemID{Bet: wallet.BetID{1}, Kind: step.kind}, AmountMinor: step.amount})
		if err != nil || receipt.BalanceMinor != step.wantMinor {
			t.Fatalf("%s: %+v, %v, want the balance %d", step.kind, receipt, err, step.wantMinor)
		}
		if _, err := stored.journal.WriteString(`{"Type":"DEP`); err != nil || stored.Close() != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(filepath.Join(dir, TransactionFile))
	if err != nil || strings.Count(string(text), "\n") != 3 || !strings.HasSuffix(string(text), ",DEPOSIT,anna,,EUR,2.50\n") {
		t.Errorf("the transaction file is %q, %v", text, err)
	}
}
