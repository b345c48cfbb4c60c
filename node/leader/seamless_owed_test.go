package leader_test

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/seamless/pam"
)

// expectWallet checks that the player reads the casino's own balance, and what is owed.
func (c *casinoBench) expectWallet(t *testing.T, p *casinoPlayer, owed ...*edgereelv1.OwedPayment) {
	t.Helper()
	read := served[*edgereelv1.GetWalletResponse](t, &p.bench, &edgereelv1.GetWalletRequest{Wallet: p.wallet.String()})
	got := &edgereelv1.Wallet{BalanceMinor: read.GetWallet().GetBalanceMinor(), Owed: read.GetWallet().GetOwed()}
	want := &edgereelv1.Wallet{BalanceMinor: c.books.BalanceMinor(p.token), Owed: owed}
	if !proto.Equal(got, want) {
		t.Errorf("the player reads {%v}, want {%v}", got, want)
	}
}

func TestOwed_WinIsApartFromTheBalanceUntilItIsPaid(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		c.on(func(w http.ResponseWriter, _ *http.Request, transactionType string) bool {
			refusal := pam.Response{Status: pam.StatusError, Error: &pam.ErrorDetail{Code: pam.BetNotAllowed}}
			return transactionType == pam.TypeDeposit && json.NewEncoder(w).Encode(refusal) == nil
		})
		won, next := p.playUntilWin(t)
		owed := &edgereelv1.OwedPayment{
			Kind: "win", AmountMinor: won.GetRoundWinMinor(), Round: won.GetRound(), Delivery: "refused",
		}
		c.expectWallet(t, p, owed)
		_, err := p.play(p.session, next, "")
		refused(t, err, notApplied, "casino_unavailable")
		if !api.DetailOf(err).GetOwed() {
			t.Errorf("the refusal does not say that a win is owed: %v", err)
		}

		// The last known balance replaces one that the casino does not give.
		c.books.SetExpired(p.token, true)
		c.expectWallet(t, p, owed)

		c.books.SetExpired(p.token, false)
		c.intercept.Store(nil)
		<-time.After(time.Minute)
		c.expectWallet(t, p)
	})
}

func TestOwed_OmitsASlowWinAndADeclinedBet(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		c.on(func(w http.ResponseWriter, _ *http.Request, transactionType string) bool {
			<-time.After(time.Second)
			if transactionType == pam.TypeCancel {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
			return transactionType == pam.TypeCancel
		})
		p.playUntilWin(t)
		c.expectWallet(t, p)

		poor := c.player(t, 99)
		_, err := poor.play(poor.session, 1, "")
		refused(t, err, notApplied, "insufficient_funds")
		c.expectWallet(t, poor)
	})
}

func TestOwed_ListsACancelledBetUntilTheCasinoResponds(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		c.on(func(w http.ResponseWriter, _ *http.Request, _ string) bool {
			w.WriteHeader(http.StatusServiceUnavailable)
			return true
		})
		_, err := p.play(p.session, 1, "")
		refused(t, err, notApplied, "casino_unavailable")
		if api.DetailOf(err).GetOwed() {
			t.Errorf("the refusal says that the bet was not sent: %v", err)
		}
		c.expectWallet(t, p, &edgereelv1.OwedPayment{Kind: "cancel", AmountMinor: 100, Delivery: "pending"})

		// The cancellation is still repeated, although the casino has no such bet.
		c.intercept.Store(nil)
		<-time.After(time.Minute)
		c.expectWallet(t, p)
	})
}
