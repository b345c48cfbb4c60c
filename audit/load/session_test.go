package load

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/wallet"
)

// table is a node with one wallet, reached without a network. The mutex guards the sessions.
type table struct {
	edgereelv1connect.UnimplementedPlayerServiceHandler

	// limit is the rounds of a session. Of the closings, the first failing are refused.
	limit   uint64
	failing int
	// unavailable is the number of bets that the casino's wallet misses.
	unavailable int

	mu   sync.Mutex
	open *edgereelv1.Session
	// closed are the rounds of each session that has ended.
	closed []uint64
}

func (n *table) GetWallet(context.Context, *edgereelv1.GetWalletRequest) (*edgereelv1.GetWalletResponse, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	found := &edgereelv1.Wallet{}
	if n.open != nil {
		found.Sessions = []*edgereelv1.Session{n.open}
	}
	return &edgereelv1.GetWalletResponse{Wallet: found}, nil
}

func (n *table) OpenSession(context.Context, *edgereelv1.OpenSessionRequest) (*edgereelv1.OpenSessionResponse, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.open = &edgereelv1.Session{Session: "w-" + strconv.Itoa(len(n.closed)+1), Game: "g", NextStep: 1}
	return &edgereelv1.OpenSessionResponse{Session: n.open}, nil
}

func (n *table) CloseSession(context.Context, *edgereelv1.CloseSessionRequest) (*edgereelv1.CloseSessionResponse, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.failing--; n.failing >= 0 {
		return nil, api.Refuse("invalid", "not this time")
	}
	n.closed, n.open = append(n.closed, n.open.GetRounds()), nil
	return &edgereelv1.CloseSessionResponse{}, nil
}

func (n *table) Play(_ context.Context, req *edgereelv1.PlayRequest) (*edgereelv1.PlayResponse, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.unavailable--; n.unavailable >= 0 {
		return nil, api.Refuse("casino_unavailable", "the wallet does not respond")
	}
	if n.open == nil || n.open.GetRounds() >= n.limit {
		return nil, api.Refuse("session_expired", "the session is full")
	}
	n.open.Rounds++
	n.open.NextStep++
	return &edgereelv1.PlayResponse{Step: req.GetStep()}, nil
}

func (n *table) RoundTrip(req *http.Request) (*http.Response, error) {
	server, answer := connect.NewServer(api.Effects()), httptest.NewRecorder()
	edgereelv1connect.RegisterPlayerServiceHandler(server, n)
	api.Handler(server).ServeHTTP(answer, req)
	return answer.Result(), nil
}

func (*table) Probe(context.Context, string) (time.Duration, error) { return time.Millisecond, nil }
func (*table) Close() error                                         { return nil }

// A player goes on with a session of 9,998 rounds.
func TestRun_LeavesAFullSession(t *testing.T) {
	for name, test := range map[string]struct {
		node    *table
		rounds  int
		refused uint64
		closed  []uint64
	}{
		"before the refusal":     {&table{limit: 10_000}, 5, 0, []uint64{10_000, 3}},
		"at the end of the load": {&table{limit: 10_000}, 2, 0, []uint64{10_000}},
		"it expires earlier":     {&table{limit: 9_999}, 5, 1, []uint64{9_999, 4}},
		"the closing fails":      {&table{limit: 10_000, failing: 1}, 5, 2, []uint64{10_000, 3}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				test.node.open = &edgereelv1.Session{Session: "w-1", Game: "g", Rounds: 9_998, NextStep: 9_999}
				got, err := Run(t.Context(), Config{
					Client: client.Config{Nodes: []client.Node{{Name: "a", Address: "a:1"}}, HTTP: test.node},
					Seats:  []Seat{{Wallet: "w"}}, Game: "g", StakeMinor: 1, Rounds: test.rounds,
				})
				if err != nil || got.Rounds != uint64(test.rounds) || got.Refused != test.refused || !slices.Equal(test.node.closed, test.closed) {
					t.Errorf("sessions of %v rounds, %+v, %v", test.node.closed, got, err)
				}
			})
		})
	}
}

func TestRun_UnavailableCasino(t *testing.T) {
	for name, test := range map[string]struct {
		unavailable     int
		outlast         bool
		rounds, refused uint64
		code            string
	}{
		"a short outage":          {unavailable: 2, rounds: 3, refused: 2},
		"a long outage":           {unavailable: 50, refused: 3, code: client.CodeCasinoUnavailable},
		"players that outlast it": {unavailable: 50, outlast: true, rounds: 3, refused: 50},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				got, err := Run(t.Context(), Config{
					Client: client.Config{Nodes: []client.Node{{Name: "a", Address: "a:1"}}, HTTP: &table{limit: 10, unavailable: test.unavailable}},
					Seats:  []Seat{{Wallet: "w"}}, Game: "g", StakeMinor: 1, Rounds: 3, Patience: 2, OutlastCasino: test.outlast,
				})
				if client.CodeOf(err) != test.code || (err == nil) != (test.code == "") || got.Rounds != test.rounds || got.Refused != test.refused {
					t.Errorf("%+v, %v", got, err)
				}
			})
		})
	}
}

// The wallet's own tests hold its limits to the file that is read here.
func TestSessionRounds_IsTheLimitOfTheLedger(t *testing.T) {
	rules, err := os.ReadFile(fmt.Sprintf("../../wallet/testdata/golden/v%d/decides.txt", wallet.Version))
	if err != nil {
		t.Fatal(err)
	}
	if want := fmt.Sprintf("\nlimit sessionRounds %d\n", sessionRounds); !strings.Contains(strings.ReplaceAll(string(rules), "_", ""), want) {
		t.Errorf("version %d of the ledger has no %q", wallet.Version, want)
	}
}

func TestSessionUse_CountsRounds(t *testing.T) {
	var use sessionUse
	for _, step := range []struct {
		session string
		number  uint64
		open    bool
		rounds  uint64
	}{{"w-1", 8, false, 8}, {"w-2", 1, true, 0}, {"w-2", 2, true, 0}, {"w-2", 3, false, 1}, {"w-2", 4, false, 2}} {
		if use.add(step.session, &edgereelv1.PlayResponse{Step: step.number, RoundOpen: step.open}); use.rounds != step.rounds {
			t.Errorf("%d rounds after %+v", use.rounds, step)
		}
	}
}
