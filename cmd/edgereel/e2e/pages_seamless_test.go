//go:build unix

package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// pageCasino is a sandbox wallet that a page test controls.
type pageCasino struct {
	wallet *sandbox.Wallet
	// fault is "", "down", "slow", "refuses-wins", "hangs-on-wins" or "books-and-hangs".
	fault atomic.Value
}

func (p *pageCasino) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/control" {
		p.control(w, r)
		return
	}
	body, _ := io.ReadAll(r.Body) // the sandbox refuses a part of a request
	r.Body = io.NopCloser(bytes.NewReader(body))
	isBet, isWin := bytes.Contains(body, []byte(strconv.Quote(pam.TypeWithdraw))), bytes.Contains(body, []byte(strconv.Quote(pam.TypeDeposit)))
	switch fault := p.fault.Load(); {
	case fault == "down":
		http.Error(w, "down", http.StatusServiceUnavailable)
		return
	case fault == "refuses-wins" && isWin:
		writePageJSON(w, pam.Response{Status: pam.StatusError, Error: &pam.ErrorDetail{Code: pam.AccountNotFound}})
		return
	case fault == "hangs-on-wins" && isWin && !bytes.Contains(body, []byte(`"cashAmount":0.00`)):
		<-r.Context().Done()
		return
	case fault == "books-and-hangs":
		if isBet {
			p.wallet.ServeHTTP(httptest.NewRecorder(), r)
		}
		<-r.Context().Done()
		return
	case fault == "slow" && isBet:
		select {
		case <-time.After(1200 * time.Millisecond): // longer than a client usually waits on its stream
		case <-r.Context().Done():
		}
	}
	p.wallet.ServeHTTP(w, r)
}

// control applies the query's deposit, expiry and fault, and returns the player's account.
func (p *pageCasino) control(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	amountMinor, _ := strconv.ParseInt(query.Get("deposit"), 10, 64) // 0 if there is none
	currency := sandbox.Euro()
	if query.Get("currency") == "USDT" {
		currency = wallet.Currency{Code: "USDT", Exponent: 6}
	}
	token := p.wallet.Deposit(query.Get("player"), currency, amountMinor)
	p.wallet.SetExpired(token, query.Has("expired"))
	if query.Has("fault") {
		p.fault.Store(query.Get("fault"))
	}
	writePageJSON(w, map[string]any{"token": token, "balanceMinor": p.wallet.BalanceMinor(token)})
}

func writePageJSON(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(value); err != nil {
		return // the caller has gone
	}
}

// connectPageCasino creates the seamless brand "nova", and returns the URL of its wallet.
func (c *cluster) connectPageCasino(t *testing.T) string {
	t.Helper()
	const key = "the-key-of-the-page-test"
	server := httptest.NewServer(&pageCasino{wallet: sandbox.New(key)})
	t.Cleanup(server.Close)
	keyFile := filepath.Join(t.TempDir(), "wallet.key")
	if err := os.WriteFile(keyFile, []byte(key), 0o600); err != nil {
		t.Fatal(err)
	}
	create := &edgereelv1.SetBrandRequest{Operator: "nova", Create: true, Seamless: true, Jurisdiction: proto.String("demo"), Reason: "test"}
	if _, err := c.client.Operator(c.file.OperatorToken).SetBrand(t.Context(), create); err != nil {
		t.Fatal(err)
	}
	for _, n := range c.file.Nodes {
		path := filepath.Join(c.dir, "nodes", n.Node, "node.yaml")
		config := fmt.Appendf(readFile(t, path), "seamless_wallets: [{operator: nova, url: %q, key_file: %q, timeout_ms: 4000}]\n", server.URL, keyFile)
		if err := os.WriteFile(path, config, 0o600); err != nil {
			t.Fatal(err)
		}
		if reloaded := c.runAny("node", "reload", "--config", path); reloaded.code != 0 {
			t.Fatalf("reload %s: %s", n.Node, reloaded.stderr)
		}
	}
	return server.URL
}

// TestPages_Seamless covers the play page, the console and the reports of a brand that keeps its
// players' balances.
func TestPages_Seamless(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	c := startCluster(t, t.TempDir())
	c.awaitActivation()
	casino := c.connectPageCasino(t)
	run(c.dev, "seamless.test.js", append(c.consoleTokens(t, map[string]string{
		"NOVA":    "lee --operator nova --role operator",
		"CASHIER": "kim --operator nova --role payments",
		"DEMO":    "carla --operator demo --role support",
	}), "EDGEREEL_CASINO="+casino)...)

	// The page test leaves one refused win in the outbox.
	for args, want := range map[string]string{
		"liability":                     "refused",
		"liability --undelivered --csv": "\nnova,EUR,win,refused,1,",
		"reconciliation --day today":    "FROM CASINO",
	} {
		if got := c.run(strings.Fields("report " + args)...); !strings.Contains(got.stdout, want) {
			t.Errorf("report %s lacks %q:\n%s%s", args, want, got.stdout, got.stderr)
		}
	}
}

// TestPages_Aggregator covers frames in frames, a wallet in USDT, and round links.
func TestPages_Aggregator(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	c := startCluster(t, t.TempDir())
	c.awaitActivation()
	casino := c.connectPageCasino(t)
	c.releaseStakeGame(stakePublication(t), "zinc-mine", "stake-engine-sdk", "--hold-wins")
	run(c.dev, "aggregator.test.js", append(c.consoleTokens(t, map[string]string{
		"NOVA": "lee --operator nova --role operator",
		"DESK": "desk --operator nova --role read-players",
	}), "EDGEREEL_CASINO="+casino)...)

	if got := c.run("player", "launch", "--round", c.file.Players[0].Wallet+"-7"); got.code != 1 || !strings.Contains(got.stderr, "unknown_round") {
		t.Errorf("a link to a round that was not played: %+v", got)
	}
	c.ask(new(any), "play", "--game", "harbor-lines", "--players", "1", "--rounds", "7")
	if got := c.run("player", "launch", "--round", c.file.Players[0].Wallet+"-7"); got.code != 0 || !strings.Contains(got.stdout, "/play/demo/?edgereel-round#round=") {
		t.Errorf("a link to a round: %+v", got)
	}
}
