package sandbox

import (
	"errors"
	"math"
	"net/http/httptest"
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

func TestTopUp_IsBookedOnceAndSurvivesARestart(t *testing.T) {
	dir, first := t.TempDir(), TopUp{"bank-1", "anna", "EUR", 500}
	for run := range 2 {
		w := New("key")
		token := w.Deposit("anna", Euro(), 0)
		stored, err := Store(w, dir)
		if err != nil {
			t.Fatal(err)
		}
		server := httptest.NewServer(stored)
		if balanceMinor, repeat, err := first.Send(t.Context(), server.URL, "key"); err != nil || balanceMinor != 500 || repeat != (run > 0) {
			t.Errorf("run %d: the balance is %d, and repeat is %v: %v", run, balanceMinor, repeat, err)
		}
		for _, wrong := range []TopUp{{"bank-1", "anna", "EUR", 1}, {"2", "anna", "USD", 1}, {"3", "anna", "EUR", -1}, {"4", "anna", "EUR", math.MaxInt64}} {
			if _, _, err := wrong.Send(t.Context(), server.URL, "key"); !errors.Is(err, ErrRefused) {
				t.Errorf("%v returned %v", wrong, err)
			}
		}
		if _, _, err := (TopUp{"5", "anna", "EUR", 1}).Send(t.Context(), server.URL, "another"); err == nil || w.BalanceMinor(token) != 500 || len(w.Entries()) != 0 {
			t.Errorf("the balance is %d with the entries %v, and a wrong key returned %v", w.BalanceMinor(token), w.Entries(), err)
		}
		server.Close()
		if err := stored.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
