package walletcheck

import (
	"bufio"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/testkit/tier"
)

// ownAPI is the casino that the guide's adapter calls.
type ownAPI struct {
	mu     sync.Mutex
	cents  int64
	booked map[string]bool
}

func (a *ownAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var req struct {
		Player, Session, ID, Round string
		Cents                      int64
	}
	err := json.NewDecoder(r.Body).Decode(&req)
	a.mu.Lock()
	defer a.mu.Unlock()
	refusal := ""
	switch path := r.URL.Path; {
	case err != nil || req.Player != "anna/1" || r.Header.Get("Authorization") != "Bearer own":
		refusal = "bad_request"
	case a.booked[req.ID]:
	case (path == "/balance" || path == "/debit") && req.Session != "live":
		refusal = "no_session"
	case path == "/balance":
	case path == "/debit" && req.Cents > a.cents:
		refusal = "no_funds"
	case path == "/debit":
		a.cents, a.booked[req.ID], a.booked[req.Round] = a.cents-req.Cents, true, true
	case !a.booked[req.Round]:
		refusal = "no_debit"
	default:
		a.cents, a.booked[req.ID] = a.cents+req.Cents, true
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"cents": a.cents, "error": refusal})
}

func TestGuide_AdapterPasses(t *testing.T) {
	tier.CI(t)
	if _, err := exec.LookPath("node"); err != nil && os.Getenv("EDGEREEL_TOOLCHAINS") != "required" {
		t.Skip(err)
	}
	guide, err := os.ReadFile("../../../docs/reference/wallets.md")
	if err != nil {
		t.Fatal(err)
	}
	_, source, _ := strings.Cut(string(guide), "```js\n")
	source, _, _ = strings.Cut(source, "```")
	casino := httptest.NewServer(&ownAPI{cents: openingMinor, booked: map[string]bool{}})
	defer casino.Close()
	adapter := exec.CommandContext(t.Context(), "node", "--input-type=module", "--eval", source)
	adapter.Env, adapter.Stderr = append(os.Environ(), "PORT=0", "WALLET_KEY="+testKey, "CASINO_KEY=own", "CASINO_URL="+casino.URL), t.Output()
	out, err := adapter.StdoutPipe()
	if err == nil {
		err = adapter.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = adapter.Wait() }) // the end of the test kills it
	url, _ := bufio.NewReader(out).ReadString('\n')
	for _, promoTypes := range []bool{false, true} {
		found, err := Run(t.Context(), Config{
			Wallet: pam.Config{URL: strings.TrimSpace(url), Key: testKey, Timeout: time.Minute}, Player: pam.Player{ID: "anna/1", Token: "live", Currency: euro},
			Game: "harbor-lines", StakeMinor: 115, BalanceMinor: new(int64(openingMinor)), ExpiredToken: "ended", PromoTypes: promoTypes,
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, result := range found {
			if result.State != Fine {
				t.Errorf("%+v", result)
			}
		}
	}
}
