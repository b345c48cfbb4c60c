package leader_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

func refuseWith(w http.ResponseWriter, code pam.Code) bool {
	return json.NewEncoder(w).Encode(pam.Response{Status: pam.StatusError, Error: &pam.ErrorDetail{Code: code}}) == nil
}

func isPayingWin(r *http.Request, transactionType string) bool {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	return transactionType == pam.TypeDeposit && !bytes.Contains(body, []byte(`"cashAmount":0.00`))
}

// failWins makes the casino fail every win above 0, with a refusal or else with a server error.
func (c *casinoBench) failWins(code pam.Code) {
	c.on(func(w http.ResponseWriter, r *http.Request, transactionType string) bool {
		switch {
		case !isPayingWin(r, transactionType):
			return false
		case code != "":
			return refuseWith(w, code)
		}
		w.WriteHeader(http.StatusBadGateway)
		return true
	})
}

// playUntilWin returns the first step that wins, and the number of the next.
func (p *casinoPlayer) playUntilWin(t *testing.T) (*edgereelv1.PlayResponse, uint64) {
	t.Helper()
	for step := uint64(1); ; step++ {
		res, err := p.play(p.session, step, "")
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if res.GetWinMinor() > 0 {
			return res, step + 1
		}
	}
}

func (p *casinoPlayer) wantDebt(t *testing.T, winsMinor, stakesMinor int64, items int) []*edgereelv1.OutboxItem {
	t.Helper()
	synctest.Wait()
	debt := p.checkPlay(t).GetCasinoDebt()
	sumsAgree := debt.GetWinsMinor() == winsMinor && debt.GetStakesMinor() == stakesMinor
	if debt == nil || !sumsAgree || len(debt.GetItems()) != items {
		t.Fatalf("the debt is {%v}, want %d of wins and %d of stakes in %d items", debt, winsMinor, stakesMinor, items)
	}
	return debt.GetItems()
}

func TestCasinoDebt_UnpaidWinStopsPlayUntilItIsPaid(t *testing.T) {
	for _, test := range []struct {
		name, text string
		code       pam.Code
	}{
		{"refused", "The casino has refused a win of %s.", pam.AccountNotFound},
		{"failing", "The casino has not confirmed a win of %s.", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			withCasino(t, func(t *testing.T, c *casinoBench) {
				p := c.player(t, casinoFundsMinor)
				p.wantDebt(t, 0, 0, 0)
				c.failWins(test.code)
				won, next := p.playUntilWin(t)
				if item := p.wantDebt(t, won.GetWinMinor(), 0, 1)[0]; item.GetRound() != won.GetRound() {
					t.Errorf("the item {%v} does not lead to the round %s", item, won.GetRound())
				}
				amount := moneytext.Of(won.GetWinMinor(), wallet.Currency{Code: "EUR", Exponent: 2})
				p.wantPlayCheck(t, "no", "The player cannot play.\n"+fmt.Sprintf(test.text, amount))
				_, err := p.play(p.session, next, "")
				refused(t, err, notApplied, p.checkPlay(t).GetPlayCheck().GetRounds()[0].GetRefusal().GetCode())

				c.intercept.Store(nil)
				<-time.After(time.Minute)
				p.wantDebt(t, 0, 0, 0)
				p.wantPlayCheck(t, "unknown", "The casino was not asked.")
			})
		})
	}
}

func TestCasinoDebt_WinThatMayStillArriveIsNoVerdict(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		slow := c.player(t, casinoFundsMinor)
		c.on(func(_ http.ResponseWriter, r *http.Request, transactionType string) bool {
			if isPayingWin(r, transactionType) {
				<-time.After(time.Second)
			}
			return false
		})
		won, _ := slow.playUntilWin(t)
		slow.wantDebt(t, won.GetWinMinor(), 0, 1)
		slow.wantPlayCheck(t, "unknown", "The casino has not confirmed an earlier win")
		<-time.After(time.Minute)

		loggedOut := c.player(t, casinoFundsMinor)
		c.failWins(pam.SessionExpired)
		won, _ = loggedOut.playUntilWin(t)
		loggedOut.wantDebt(t, won.GetWinMinor(), 0, 1)
		loggedOut.wantPlayCheck(t, "unknown", "A new launch sends it again.")
	})
}

func TestCasinoDebt_CountsOnlyBetsThatMayBeBooked(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		for _, test := range []struct {
			name                   string
			betCode, cancelCode    pam.Code
			stakesMinor, itemCount int
		}{
			{"booked", "", pam.AccountNotFound, 300, 3},
			{"never seen", "", pam.TransactionNotFound, 0, 0},
			{"declined", pam.AlreadySettled, pam.AccountNotFound, 0, 0},
		} {
			t.Log(test.name)
			p := c.player(t, casinoFundsMinor)
			c.on(func(w http.ResponseWriter, r *http.Request, transactionType string) bool {
				switch {
				case transactionType != pam.TypeWithdraw:
					return refuseWith(w, test.cancelCode)
				case test.betCode != "":
					return refuseWith(w, test.betCode)
				}
				c.books.ServeHTTP(httptest.NewRecorder(), r)
				<-r.Context().Done()
				return true
			})
			for range 3 {
				if _, err := p.play(p.session, 1, ""); err == nil {
					t.Fatal("the bet was played")
				}
				synctest.Wait()
			}
			p.wantDebt(t, 0, int64(test.stakesMinor), test.itemCount)
			// None of these cancellations stops the next bet.
			p.wantPlayCheck(t, "unknown", "The casino was not asked.")
			c.intercept.Store(nil)
			if _, err := p.play(p.session, 1, ""); err != nil {
				t.Errorf("the next bet gives %v", err)
			}
			synctest.Wait()
		}
	})
}

func TestSettleOutboxItem_KeepsTheFirstApproval(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		c.failWins(pam.AccountNotFound)
		won, _ := p.playUntilWin(t)
		id := won.GetCasinoRound() + "-win"
		settle := func(approver, reason string) *edgereelv1.SettleOutboxItemResponse {
			return served[*edgereelv1.SettleOutboxItemResponse](t, &p.bench, &edgereelv1.SettleOutboxItemRequest{
				Wallet: p.wallet.String(), TransactionId: id, Settlement: "remove", Approver: approver, Reason: reason,
			})
		}
		first := settle("Ann", "first reason")
		<-time.After(time.Hour)
		again := settle("Ann", "second reason")
		isRepeat := again.GetRepeat() && proto.Equal(first.GetPosition(), again.GetPosition())
		if first.GetRepeat() || !isRepeat || again.GetSettled() {
			t.Errorf("the approval gives {%v}, and its repeat {%v}", first, again)
		}
		owed := p.wantDebt(t, won.GetWinMinor(), 0, 1)
		for _, item := range []*edgereelv1.OutboxItem{again.GetItem(), p.outbox(t)[0], owed[0]} {
			if item.GetApprovalReason() != "first reason" || item.GetApprovedAtMs() != first.GetPosition().GetShardTimeMs() {
				t.Errorf("the item {%v} does not show the approval {%v}", item, first)
			}
		}
		p.wantPlayCheck(t, "no", "until a second approver agrees")
		p.lookUp(t, id, "", "APPLIED", "It is no longer sent, because staff have begun to settle it. Ann approved that")

		if !settle("Bob", "agreed").GetSettled() {
			t.Fatal("the second approver does not settle the item")
		}
		found := p.lookUp(t, id, "", "APPLIED", `"first reason". Bob approved that`)
		if strings.Contains(found.GetMeaning(), "no longer sent") {
			t.Errorf("the settled win is described as %q", found.GetMeaning())
		}
		p.wantDebt(t, 0, 0, 0)
	})
}
