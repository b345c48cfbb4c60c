package pam_test

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

var euro = wallet.Currency{Code: "EUR", Exponent: 2}

func TestAmounts(t *testing.T) {
	for _, c := range []struct {
		text     json.Number
		exponent uint8
		minor    int64
		exact    bool
	}{
		{"1002.6999999999999", 2, 100270, true},
		{"0.019", 2, 1, false},
		{"1e3", 0, 1000, true},
		{"-0.05", 2, -5, true},
		{"92233720368547758.07", 2, math.MaxInt64, true},
		{"0.000001", 6, 1, true},
		{"1e-8", 8, 1, true},
		{"1.2345678899999999", 8, 123456789, true},
		{"92233720368.54775807", 8, math.MaxInt64, true},
	} {
		if minor, exact, err := pam.ParseAmount(c.text, c.exponent); minor != c.minor || exact != c.exact || err != nil {
			t.Errorf("%s is read as %d, %t, %v", c.text, minor, exact, err)
		}
		if back, exact, _ := pam.ParseAmount(moneytext.Decimal(c.minor, c.exponent), c.exponent); back != c.minor || !exact {
			t.Errorf("%d is written as %s", c.minor, moneytext.Decimal(c.minor, c.exponent))
		}
	}
	for _, text := range []json.Number{"", "1/3", "1e999999999", "92233720368547758.08", "NaN"} {
		if minor, _, err := pam.ParseAmount(text, 2); err == nil {
			t.Errorf("%q is read as %d", text, minor)
		}
	}
}

func TestChecks(t *testing.T) {
	for name, err := range map[string]error{
		"plain http": config.CheckWalletURL("http://wallet.example"), "a password": config.CheckWalletURL("https://a:b@wallet.example"),
		"a query": config.CheckWalletURL("https://wallet.example?x"), "dots": pam.CheckLogin("..", "t", "g"),
		"a line break": pam.CheckLogin("p", "t\r\nX: y", "g"), "a long player": pam.CheckLogin(strings.Repeat("p", 41), "t", "g"),
	} {
		if err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func open(t *testing.T, cfg pam.Config) *pam.Client {
	t.Helper()
	cfg.Key = "key"
	c, err := pam.NewClient(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func transaction(bet byte, kind wallet.ItemKind, amountMinor int64) pam.Transaction {
	return pam.Transaction{ItemID: wallet.ItemID{Bet: wallet.BetID{bet}, Kind: kind}, Game: "lines", AmountMinor: amountMinor}
}

// The sandbox's five habits, over TLS with a private CA.
func TestClient_Sandbox(t *testing.T) {
	books := sandbox.New("key")
	server := httptest.NewUnstartedServer(books)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	p := pam.Player{ID: "a/b?c#d é", Currency: euro}
	p.Token = books.Deposit(p.ID, euro, 106)
	if _, err := open(t, pam.Config{URL: server.URL}).Book(t.Context(), p, transaction(1, wallet.ItemBet, 1)); !errors.Is(err, pam.ErrNotSent) {
		t.Fatalf("an unknown CA gives %v", err)
	}
	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	c := open(t, pam.Config{URL: server.URL + "/", CAFile: ca})
	for i, step := range []struct {
		pam.Transaction
		code         pam.Code
		balanceMinor int64
	}{
		{transaction(1, wallet.ItemCancel, 50), pam.CancelNotFound, 106},
		{transaction(1, wallet.ItemBet, 50), "", 56},
		{transaction(1, wallet.ItemCancel, 50), "", 106},
		{transaction(1, wallet.ItemBet, 50), "", 106},
		{transaction(1, wallet.ItemWin, 9), pam.AlreadyCancelled, 106},
		{transaction(2, wallet.ItemBet, 106), "", 0},
		{transaction(2, wallet.ItemBet, 106), pam.CashOverdraft, 0},
		{transaction(2, wallet.ItemWin, 8), "", 8},
		{transaction(2, wallet.ItemWin, 900), "", 8},
	} {
		receipt, err := c.Book(t.Context(), p, step.Transaction)
		balanceMinor, balanceErr := c.Balance(t.Context(), p)
		if pam.CodeOf(err) != step.code || balanceErr != nil || balanceMinor != step.balanceMinor || step.code == "" && receipt != (pam.Receipt{BalanceMinor: balanceMinor, HasBalance: true}) {
			t.Errorf("step %d gives %+v, %v, and then the balance %d, %v", i, receipt, err, balanceMinor, balanceErr)
		}
	}
	rounds := map[string]sandbox.Round{wallet.BetID{2}.String(): {CostMinor: 106, PaidMinor: 8}}
	if found := sandbox.Differences(books.Entries(), rounds); len(found) != 0 || len(sandbox.Differences(books.Entries(), nil)) != 1 {
		t.Errorf("the differences are %q", found)
	}
}

// No response but a definite one may count as a confirmation or a refusal.
func TestClient_LeavesTheOutcomeOpen(t *testing.T) {
	respond := func(status int, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body)
		}
	}
	for name, handler := range map[string]http.HandlerFunc{
		"a redirect":      respond(307, `{"status":"OK"}`),
		"a server error":  respond(500, `{"status":"ERROR","error":{"code":"PAM_ERR_CASH_OVERDRAFT"}}`),
		"an unknown code": respond(200, `{"status":"ERROR","error":{"code":"PAM_ERR_TIMEOUT"}}`),
		"a contradiction": respond(200, `{"status":"OK","error":{"code":"PAM_ERR_CASH_OVERDRAFT"}}`),
		"no status":       respond(200, `{}`),
		"a huge body":     respond(200, `{"status":"OK"}`+strings.Repeat(" ", 1<<20)),
		"no response":     func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
	} {
		synctest.Test(t, func(t *testing.T) {
			var calls atomic.Int32
			counted := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { calls.Add(1); handler(w, r) })
			c := open(t, pam.Config{URL: "https://casino.invalid", Transport: sandbox.InProcess{Handler: counted}})
			_, err := c.Book(context.Background(), pam.Player{ID: "anna", Token: "secret", Currency: euro}, transaction(1, wallet.ItemBet, 1))
			if err == nil || pam.CodeOf(err) != "" || errors.Is(err, pam.ErrNotSent) || calls.Load() != 1 || strings.Contains(err.Error(), "anna") {
				t.Errorf("%s gives %v after %d calls", name, err, calls.Load())
			}
		})
	}
}
