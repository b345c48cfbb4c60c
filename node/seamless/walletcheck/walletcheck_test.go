package walletcheck

import (
	"bytes"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

const (
	testKey      = "key"
	openingMinor = 100_003 // some balances then look like 1002.6999999999999
)

var euro = wallet.Currency{Code: "EUR", Exponent: 2}

// call is a transaction on its way to the sandbox, which a fault may change or answer.
type call struct {
	*pam.Request
	header                   http.Header
	amountMinor              int64
	repeated, hasBet, sawBet bool
	books                    *sandbox.Wallet
	// response, if set, replaces the sandbox's.
	response string
}

func (c *call) credit(minor int64) { c.books.Deposit("anna", euro, minor) }
func (c *call) accept()            { c.response = `{"status":"OK"}` }
func (c *call) refuse(code pam.Code) {
	c.response = `{"status":"ERROR","error":{"code":"` + string(code) + `"}}`
}

func withFault(books *sandbox.Wallet, fault func(*call)) http.HandlerFunc {
	var mu sync.Mutex
	sent := map[string]bool{}
	return func(out http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		c := &call{header: r.Header, books: books}
		if json.NewDecoder(r.Body).Decode(&c.Request) == nil {
			c.amountMinor, _, _ = pam.ParseAmount(c.Cash, euro.Exponent)
			c.sawBet, sent[c.TransactionID] = sent[c.RoundID+"-bet"], true
			for _, e := range books.Entries() {
				c.repeated, c.hasBet = c.repeated || e.TransactionID == c.TransactionID, c.hasBet || e.RoundID == c.RoundID
			}
			if fault(c); c.response != "" {
				_, _ = io.WriteString(out, c.response)
				return
			}
			body, _ := json.Marshal(c.Request)
			r.Body = io.NopCloser(bytes.NewReader(body))
		}
		books.ServeHTTP(out, r)
	}
}

func testConfig(books *sandbox.Wallet) Config {
	token := books.Deposit("anna", euro, openingMinor)
	expired := books.Login(token, "yesterday")
	books.SetExpired(expired, true)
	return Config{
		ExpiredToken: expired, PromoTypes: true,
		Wallet: pam.Config{URL: "http://localhost", Key: testKey, Transport: sandbox.InProcess{Handler: books}},
		Player: pam.Player{ID: "anna", Token: token, Currency: euro}, Game: "harbor-lines", StakeMinor: 101,
	}
}

func TestRun_NamesEachFault(t *testing.T) {
	for name, test := range map[string]struct {
		applies func(*call) bool
		fault   func(*call)
		// failed lists the checks that must fail, or warn in the case of "jackpot", and cure is part of the first one's advice.
		failed, cure string
	}{
		"the sandbox": {func(*call) bool { return false }, nil, "", ""},
		"a repeated bet is debited twice": {
			func(c *call) bool { return c.Type == pam.TypeWithdraw && c.repeated }, func(c *call) { c.credit(-c.amountMinor) }, "repeated bet,late cancellation", "known id",
		},
		"a repeated win is paid twice": {
			func(c *call) bool { return c.Type == pam.TypeDeposit && c.repeated }, func(c *call) { c.credit(c.amountMinor) }, "repeated win,concurrent wins", "move nothing",
		},
		"a repeated win is refused": {
			func(c *call) bool { return c.Type == pam.TypeDeposit && c.repeated }, func(c *call) { c.refuse(pam.Duplicate) }, "repeated win", "respond with OK",
		},
		"a cancellation is not refunded": {
			func(c *call) bool { return c.Type == pam.TypeCancel && c.hasBet }, (*call).accept, "cancellation,late bet,late cancellation", "refund the bet",
		},
		"a repeated cancellation is refunded twice": {
			func(c *call) bool { return c.Type == pam.TypeCancel && c.repeated }, func(c *call) { c.credit(c.amountMinor) }, "cancellation", "once",
		},
		"the cancellation of an unknown bet is credited": {
			func(c *call) bool { return c.Type == pam.TypeCancel && !c.hasBet }, func(c *call) { c.credit(c.amountMinor) }, "unknown cancellation,refused bet", "only a bet that you have booked",
		},
		"an early cancellation is acknowledged and forgotten": {
			func(c *call) bool { return c.Type == pam.TypeCancel && !c.hasBet }, (*call).accept, "late bet", "remember the cancellation",
		},
		"an overdraft is allowed": {
			func(c *call) bool { return c.amountMinor > openingMinor/2 },
			func(c *call) {
				c.credit(map[string]int64{pam.TypeWithdraw: -c.amountMinor, pam.TypeCancel: c.amountMinor}[c.Type])
				c.accept()
			},
			"overdraft", string(pam.CashOverdraft),
		},
		"a wrong key is accepted": {
			func(*call) bool { return true }, func(c *call) { c.header.Set("Authorization", "Bearer "+testKey) }, "wrong key", "bearer key",
		},
		"a wrong token is accepted": {
			func(*call) bool { return true }, func(c *call) { c.header.Set(pam.TokenHeader, sandbox.Token("anna", "EUR")) }, "wrong token,refused bet,expired token,late win,late cancellation", pam.TokenHeader,
		},
		"a zero win is refused": {
			func(c *call) bool { return c.Type == pam.TypeDeposit && c.amountMinor == 0 }, func(c *call) { c.refuse(pam.NegativeStake) }, "zero win", "DEPOSIT of 0",
		},
		"a prize is added to the cash": {
			func(c *call) bool { return len(c.Jackpots) > 0 }, func(c *call) { c.credit(101) }, "jackpot", "includes the prize",
		},
		"a prize is refused": {
			func(c *call) bool { return len(c.Jackpots) > 0 }, func(c *call) { c.refuse("PAM_ERR_UNDEFINED") }, "jackpot", "accept a DEPOSIT with jackpots",
		},
		"a zero bet is refused": {
			func(c *call) bool { return c.Type == "PROMOWITHDRAW" && c.amountMinor == 0 }, func(c *call) { c.refuse(pam.BetNotAllowed) }, "free round", "WITHDRAW of 0",
		},
		"a free round's win is paid twice": {
			func(c *call) bool { return c.Type == "PROMODEPOSIT" && c.repeated }, func(c *call) { c.credit(c.amountMinor) }, "free round", "PROMO",
		},
		"PROMOCANCEL is unknown": {
			func(c *call) bool { return c.Type == "PROMOCANCEL" }, func(c *call) { c.refuse("PAM_ERR_UNDEFINED") }, "free round", "PROMO",
		},
		"every call needs a session": {
			func(*call) bool { return true }, func(c *call) { c.books.SetStrict(true) }, "late win,late cancellation", "only for bets",
		},
		"sessions never end": {
			func(*call) bool { return true }, func(c *call) { c.books.SetExpired(c.header.Get(pam.TokenHeader), false) },
			"expired token,late win,late cancellation", "--expired-token",
		},
		"a refused bet is refunded": {
			func(c *call) bool { return c.Type == pam.TypeCancel && c.sawBet && !c.hasBet }, func(c *call) { c.credit(c.amountMinor) }, "refused bet", "refund nothing",
		},
		"amounts are read as cents": {
			func(*call) bool { return true }, func(c *call) { c.Cash = moneytext.Decimal(c.amountMinor/100, 2) }, "bet,other checks", "major units",
		},
	} {
		t.Run(name, func(t *testing.T) {
			books := sandbox.New(testKey)
			cfg := testConfig(books)
			cfg.Wallet.Transport = sandbox.InProcess{Handler: withFault(books, func(c *call) {
				if test.applies(c) {
					test.fault(c)
				}
			})}
			found, err := Run(t.Context(), cfg)
			if err != nil {
				t.Fatal(err)
			}
			found = slices.DeleteFunc(found, func(f Result) bool { return f.State == Fine || f.Check == "speed" })
			var failed []string
			for _, f := range found {
				failed = append(failed, f.Check)
			}
			if strings.Join(failed, ",") != test.failed || len(found) > 0 && ((found[0].State == Failed) == (test.failed == "jackpot") || !strings.Contains(found[0].Do, test.cure)) {
				t.Errorf("got %+v, want the failures %q with the cure %q", found, test.failed, test.cure)
			}
			if got := books.BalanceMinor(cfg.Player.Token); got != openingMinor {
				t.Errorf("the balance is %d, want %d", got, openingMinor)
			}
			for _, e := range books.Entries() {
				if id, err := wallet.ParseItemID(e.TransactionID); err != nil || !IsTestRound(id.Bet) {
					t.Fatalf("%s is not marked as a test", e.TransactionID)
				}
			}
		})
	}
}

func TestRun_ExplainsTheSetup(t *testing.T) {
	private := httptest.NewUnstartedServer(http.NotFoundHandler())
	private.Config.ErrorLog = log.New(io.Discard, "", 0)
	private.StartTLS()
	defer private.Close()
	for cure, spoil := range map[string]func(*Config){
		"--key-file":      func(c *Config) { c.Wallet.Key = "other" },
		"a new token":     func(c *Config) { c.Player.Token = "other" },
		"before /players": func(c *Config) { c.Wallet.URL += "/v1" },
		"--ca-file":       func(c *Config) { c.Wallet.URL, c.Wallet.Transport = private.URL, nil },
		"more cash":       func(c *Config) { c.StakeMinor = openingMinor },
		"major units":     func(c *Config) { c.BalanceMinor = new(int64(openingMinor / 100)) },
	} {
		books := sandbox.New(testKey)
		cfg := testConfig(books)
		spoil(&cfg)
		found, err := Run(t.Context(), cfg)
		if err != nil || len(found) != 1 || found[0].State != Failed || !strings.Contains(found[0].Do, cure) || len(books.Entries()) != 0 {
			t.Errorf("got %+v, %v, want one failure with the cure %q", found, err, cure)
		}
	}
}

func TestRun_SaysWhatItDidNotTest(t *testing.T) {
	cfg := testConfig(sandbox.New(testKey))
	cfg.ExpiredToken, cfg.PromoTypes = "", false
	found, err := Run(t.Context(), cfg)
	found = slices.DeleteFunc(found, func(f Result) bool { return f.State == Fine || f.Check == "speed" })
	if err != nil || len(found) != 3 || slices.ContainsFunc(found, func(f Result) bool { return !f.Untested || f.State != Warning }) {
		t.Errorf("got %+v, %v, want three untested checks", found, err)
	}
}

func TestRun_NeedsAllDecimalsOfACoin(t *testing.T) {
	coin, err := Currency("DOGE", new(uint8(8)))
	if err != nil {
		t.Fatal(err)
	}
	for kept, wantFailure := range map[int]bool{8: false, 6: true} {
		books := sandbox.New(testKey)
		handler := withFault(books, func(c *call) { c.Cash = c.Cash[:min(len(c.Cash), strings.Index(string(c.Cash), ".")+1+kept)] })
		found, err := Run(t.Context(), Config{
			Wallet: pam.Config{URL: "http://localhost", Key: testKey, Transport: sandbox.InProcess{Handler: handler}},
			Player: pam.Player{ID: "anna", Token: books.Deposit("anna", coin, 123_456_789), Currency: coin}, Game: "harbor-lines", StakeMinor: 101,
		})
		if err != nil || slices.ContainsFunc(found, func(f Result) bool { return f.State == Failed }) != wantFailure {
			t.Errorf("a wallet that keeps %d decimals gets %+v, %v", kept, found, err)
		}
	}
	for code, decimals := range map[string]uint8{"ETH": 18, "<B>": 2, "EUR": 3} {
		if _, err := Currency(code, &decimals); err == nil {
			t.Errorf("%s is accepted with %d decimals", code, decimals)
		}
	}
}
