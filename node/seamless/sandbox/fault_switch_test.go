package sandbox

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
)

func postFaults(t *testing.T, s *FaultSwitch, key, form string) *httptest.ResponseRecorder {
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, faultsPath, strings.NewReader(form))
	r.Header.Set("Authorization", "Bearer "+key)
	res := httptest.NewRecorder()
	s.ServeHTTP(res, r)
	return res
}

func TestFaultSwitch(t *testing.T) {
	for _, c := range []struct {
		form      string
		kind      wallet.ItemKind
		amount    int64
		succeeds  bool
		code      pam.Code
		wantMinor int64
	}{
		{"", wallet.ItemWin, 250, true, "", 1150},
		{"win=refuse", wallet.ItemWin, 250, false, pam.BetNotAllowed, 900},
		{"win=refuse", wallet.ItemWin, 0, true, "", 900},
		{"win=refuse", wallet.ItemCancel, 100, true, "", 1000},
		{"win=delay", wallet.ItemWin, 250, true, "", 1150},
		{"win=delay&delay_ms=30000", wallet.ItemWin, 250, false, "", 1150},
		{"win=hang", wallet.ItemWin, 250, false, "", 900},
		{"cancel=book-and-hang", wallet.ItemCancel, 100, false, "", 1000},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := New("key")
			player := pam.Player{ID: "anna", Token: w.Deposit("anna", Euro(), 1000), Currency: Euro()}
			s := NewFaultSwitch(w, "key")
			cfg := pam.Config{URL: "http://localhost", Key: "key", Transport: InProcess{s}, Timeout: 2 * time.Second}
			client, err := pam.NewClient(cfg)
			if err != nil {
				t.Fatal(err)
			}
			book := func(kind wallet.ItemKind, amountMinor int64) error {
				id := wallet.ItemID{Bet: wallet.BetID{1}, Kind: kind}
				_, err := client.Book(t.Context(), player, pam.Transaction{ItemID: id, AmountMinor: amountMinor})
				return err
			}
			postFaults(t, s, "key", "bet=refuse")
			postFaults(t, s, "key", c.form)
			if err := book(wallet.ItemBet, 100); err != nil {
				t.Fatalf("%q has not ended the earlier fault: %v", c.form, err)
			}
			err = book(c.kind, c.amount)
			<-time.After(2 * longestDelay)
			got := w.BalanceMinor(player.Token)
			if (err == nil) != c.succeeds || pam.CodeOf(err) != c.code || got != c.wantMinor {
				t.Errorf("with %q, a %s of %d gives %v and the balance %d", c.form, c.kind, c.amount, err, got)
			}
		})
	}
}

func TestFaultSwitch_KeepsItsFaultsAfterABadRequest(t *testing.T) {
	s := NewFaultSwitch(New("key"), "key")
	const want = "balance=ok bet=ok cancel=ok win=hang delay_ms=1500\n"
	if got := postFaults(t, s, "key", "win=hang\n").Body.String(); got != want {
		t.Errorf("the response is %q", got)
	}
	before := s.current.Load()
	bad := []string{"wins=hang", "win=slow", "win", "win=ok&win=hang", "delay_ms=60001", "%", `{"win":"hang"}`}
	for _, form := range bad {
		if res := postFaults(t, s, "key", form); res.Code != http.StatusBadRequest {
			t.Errorf("%q gives %d: %s", form, res.Code, res.Body)
		}
	}
	if res := postFaults(t, s, "other", "win=ok"); res.Code != http.StatusUnauthorized {
		t.Errorf("a wrong key gives %d", res.Code)
	}
	if s.current.Load() != before {
		t.Error("a bad request has changed the faults")
	}
}
