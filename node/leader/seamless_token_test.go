package leader_test

import (
	"bytes"
	"encoding/json"
	"math/bits"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
	"github.com/edgereel/edgereel/wallet"
)

// launch returns a page of the player that has its own session at the casino.
func (c *casinoBench) launch(t *testing.T, p *casinoPlayer, device, game string) *casinoPlayer {
	t.Helper()
	page := *p
	page.token, page.who = c.books.Login(p.token, device), proto.CloneOf(p.who)
	res, err := serve[*edgereelv1.SetCasinoTokenResponse](&p.bench, &edgereelv1.SetCasinoTokenRequest{
		Wallet: p.wallet.String(), Player: p.wallet.String(), CasinoToken: page.token, Game: game,
	}, "")
	if err != nil || bytes.Contains(res.GetSealedToken(), []byte(page.token)) {
		t.Fatalf("the launch gives %v, %v", res, err)
	}
	page.who.SealedCasinoToken = res.GetSealedToken()
	synctest.Wait()
	return &page
}

func (p *casinoPlayer) mustPlay(t *testing.T, req *edgereelv1.PlayRequest) *edgereelv1.PlayResponse {
	t.Helper()
	req.Wallet, req.Session = p.wallet.String(), p.session
	res, err := serve[*edgereelv1.PlayResponse](&p.bench, req, "")
	if err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
	return res
}

func baseSpin(step uint64) *edgereelv1.PlayRequest {
	return &edgereelv1.PlayRequest{Step: step, Mode: "base", StakeMinor: 100}
}

func respondWith(w http.ResponseWriter, code pam.Code, message string) bool {
	return json.NewEncoder(w).Encode(pam.Response{Status: pam.StatusError, Error: &pam.ErrorDetail{Code: code, Message: message}}) == nil
}

func TestBet_CarriesItsOwnToken(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		old := c.player(t, casinoFundsMinor) // like a token of v0.4.0, it carries none
		phone, laptop := c.launch(t, old, "phone", "harbor-lines"), c.launch(t, old, "laptop", "harbor-lines")
		var tokens []string
		c.on(func(_ http.ResponseWriter, r *http.Request, _ string) bool {
			tokens = append(tokens, r.Header.Get(pam.TokenHeader))
			return false
		})
		for i, page := range []*casinoPlayer{old, phone, laptop} {
			page.mustPlay(t, baseSpin(uint64(i+1)))
		}
		if want := []string{laptop.token, laptop.token, phone.token, phone.token, laptop.token, laptop.token}; !slices.Equal(tokens, want) {
			t.Errorf("the bets and wins have the tokens %q, want %q", tokens, want)
		}
		c.books.SetExpired(phone.token, true)
		_, err := phone.play(phone.session, 4, "")
		refused(t, err, notApplied, "casino_session_expired")
		old.mustPlay(t, baseSpin(4)) // the rejected token has not replaced the stored one
	})
}

// A page of v0.4.0 relies on the stored token, which a launch can replace at any moment.
func TestBet_StoredTokenDoesNotUndoALaunch(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		old := c.player(t, casinoFundsMinor)
		launched, played := make(chan struct{}), make(chan error, 1)
		c.on(func(http.ResponseWriter, *http.Request, string) bool { <-launched; return false })
		go func() {
			_, err := old.play(old.session, 1, "")
			played <- err
		}()
		synctest.Wait()
		c.launch(t, old, "phone", "harbor-lines")
		close(launched)
		if err := <-played; err != nil {
			t.Fatal(err)
		}
		c.books.SetExpired(old.token, true)
		old.mustPlay(t, baseSpin(2))
	})
}

// leaveWin plays until a win is undelivered, and returns its step.
func (c *casinoBench) leaveWin(t *testing.T, p *casinoPlayer) (won *edgereelv1.PlayResponse) {
	t.Helper()
	for won.GetWinMinor() == 0 {
		<-time.After(2 * time.Second) // the last round's win of zero is delivered
		c.on(func(_ http.ResponseWriter, _ *http.Request, kind string) bool { return kind == pam.TypeDeposit })
		won = p.mustPlay(t, baseSpin(won.GetStep()+1))
		c.intercept.Store(nil)
	}
	return won
}

func TestSender_LateWinUsesATokenThatWorks(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		c.books.SetStrict(true)
		for _, launchesAgain := range []bool{true, false} {
			p := c.player(t, casinoFundsMinor)
			replaced, page := c.launch(t, p, "phone", ""), c.launch(t, p, "laptop", "")
			won := c.leaveWin(t, page)
			c.books.SetExpired(page.token, true)
			_, err := page.play(page.session, won.GetStep()+1, "")
			refused(t, err, notApplied, "casino_session_expired")
			if launchesAgain {
				c.launch(t, p, "tablet", "comet-spins")
			} else {
				won = replaced.mustPlay(t, baseSpin(won.GetStep()+1))
			}
			if left, got := p.outbox(t), c.books.BalanceMinor(p.token); len(left) != 0 || got != won.GetBalanceMinor() {
				t.Errorf("the outbox has %v, and the casino %d instead of %d", left, got, won.GetBalanceMinor())
			}
		}

		// No launch helps if the casino insists on the bet's session.
		p := c.player(t, casinoFundsMinor)
		won := c.leaveWin(t, p)
		c.on(func(w http.ResponseWriter, _ *http.Request, _ string) bool {
			return respondWith(w, pam.SessionExpired, "")
		})
		_, err := p.play(p.session, won.GetStep()+1, "")
		refused(t, err, notApplied, "casino_refused")
	})
}

// The casino books a bet, and then refuses a proxy's copy and every other call for a while.
func TestBet_RefusedCopyIsRefunded(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		for _, code := range []pam.Code{pam.BetNotAllowed, pam.SessionExpired, pam.SessionNotFound, pam.CashOverdraft, pam.AccountNotFound, pam.GameNotFound, pam.NegativeStake, pam.WrongKey} {
			p := c.player(t, casinoFundsMinor)
			c.on(func(w http.ResponseWriter, r *http.Request, kind string) bool {
				if kind == pam.TypeWithdraw {
					c.books.ServeHTTP(httptest.NewRecorder(), r)
				}
				return respondWith(w, code, "")
			})
			if _, err := p.play(p.session, 1, ""); err == nil || len(p.outbox(t)) != 1 || c.books.BalanceMinor(p.token) == casinoFundsMinor {
				t.Fatalf("%s: the bet gives %v, and the outbox has %v", code, err, p.outbox(t))
			}
			c.intercept.Store(nil)
			if <-time.After(2 * time.Second); len(p.outbox(t)) != 0 || c.books.BalanceMinor(p.token) != casinoFundsMinor {
				t.Fatalf("%s: the outbox has %v, the casino %v", code, p.outbox(t), c.books.Entries())
			}
		}
	})
}

func TestBet_RefusalsNeitherPileUpNorStopPlay(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		for _, test := range []struct {
			cancellation   pam.Code
			bets, wantLeft int
		}{{pam.CancelNotFound, 70, 0}, {pam.SessionExpired, 70, 8}, {pam.BetNotAllowed, 70, 8}, {"PAM_ERR_UNDEFINED", 8, 8}} {
			p := c.player(t, casinoFundsMinor)
			c.on(func(w http.ResponseWriter, _ *http.Request, kind string) bool {
				return kind == pam.TypeCancel && respondWith(w, test.cancellation, "")
			})
			c.books.SetExpired(p.token, true)
			for range test.bets {
				_, err := p.play(p.session, 1, "")
				refused(t, err, notApplied, "casino_session_expired")
			}
			c.books.SetExpired(p.token, false)
			if p.mustPlay(t, baseSpin(1)); len(p.outbox(t)) != test.wantLeft {
				t.Errorf("%s leaves %v", test.cancellation, p.outbox(t))
			}
			if test.cancellation == "PAM_ERR_UNDEFINED" {
				c.intercept.Store(nil) // an open outcome never ends a cancellation
			}
			for range 25 {
				c.Advance(t, time.Hour)
			}
			if <-time.After(time.Hour + 2*time.Second); len(p.outbox(t)) != 0 { // so old an item is sent hourly
				t.Fatalf("after a day, %s leaves %v", test.cancellation, p.outbox(t))
			}
		}
	})
}

func TestSender_ShowsTheCasinosMessage(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		c.on(func(w http.ResponseWriter, _ *http.Request, kind string) bool {
			return kind == pam.TypeDeposit && respondWith(w, "PAM_ERR_UNDEFINED", "Anna's session "+p.token+" is locked")
		})
		p.mustPlay(t, baseSpin(1))
		if left := p.outbox(t); len(left) != 1 || !strings.Contains(left[0].GetLastError(), "Anna's session [token] is locked") {
			t.Errorf("the outbox has %v", left)
		}
		if log := c.walletLog.String() + c.log.String(); !strings.Contains(log, "PAM_ERR_UNDEFINED") || strings.Contains(log, "Anna") || strings.Contains(log, p.token) {
			t.Errorf("the log has %s", log)
		}
	})
}

func TestBet_FreeRoundKeepsItsTypes(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		terms := wallet.GrantTerms{GrantID: "spring", Games: []string{"harbor-lines"}, StakeMinor: 100, Rounds: 2}
		c.View(func(sh *wallet.Shard) { terms.ExpiresAtMS = sh.Head().TimeMS + time.Hour.Milliseconds() })
		if _, err := c.Apply(&wallet.GrantFreeRounds{Operator: "nova", Wallet: p.wallet, Currency: "EUR", GrantTerms: terms}); err != nil {
			t.Fatal(err)
		}
		var kinds []string
		c.on(func(_ http.ResponseWriter, _ *http.Request, kind string) bool {
			kinds = append(kinds, kind)
			c.setPromoTypes(!strings.HasPrefix(kind, pam.PromoPrefix)) // it changes during both free rounds
			return false
		})
		for i, grant := range []string{"spring", "", "spring"} {
			req := baseSpin(uint64(i + 1))
			req.GrantId = grant
			p.mustPlay(t, req)
		}
		if got := strings.Join(kinds, " "); got != "WITHDRAW DEPOSIT WITHDRAW DEPOSIT PROMOWITHDRAW PROMODEPOSIT" {
			t.Errorf("the casino got %s", got)
		}
	})
}

func TestBet_ResumedRoundShowsADeposit(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		opened, err := serve[*edgereelv1.OpenSessionResponse](&p.bench, &edgereelv1.OpenSessionRequest{Wallet: p.wallet.String(), Game: "comet-spins", Key: "k", ClientSeed: "luck"}, "")
		if err != nil {
			t.Fatal(err)
		}
		p.session = opened.GetSession().GetSession()
		buy := &edgereelv1.PlayRequest{Step: 1, Mode: "buy", StakeMinor: 100}
		step := p.mustPlay(t, buy)
		c.books.Deposit(p.wallet.String(), sandbox.Euro(), 50_000)
		if _, err := serve[proto.Message](&p.bench, &edgereelv1.GetWalletRequest{Wallet: p.wallet.String()}, ""); err != nil {
			t.Fatal(err)
		}
		if retry := p.mustPlay(t, buy); !step.GetRoundOpen() || !proto.Equal(retry, step) {
			t.Fatalf("the first step gives %v, and its retry %v", step, retry)
		}
		for step.GetRoundOpen() {
			step = p.mustPlay(t, &edgereelv1.PlayRequest{Step: step.GetStep() + 1, Action: uint32(bits.TrailingZeros32(step.GetNextActions()))})
			if want := c.books.BalanceMinor(p.token); step.GetBalanceMinor() != want {
				t.Fatalf("step %d shows %d, want %d", step.GetStep(), step.GetBalanceMinor(), want)
			}
		}
	})
}
