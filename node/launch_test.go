package node_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/mesh/clustertime"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/play"
)

const (
	launchGame = "harbor-lines"
	// launchEdge is the index of the edge in a launchCluster.
	launchEdge = 3
)

type launchCluster struct{ *cluster }

func TestLaunch(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := launchCluster{newClusterWith(t, serveBrowsers(t))}
		c.startEdge(t, "edge", serveBrowsers(t))
		c.newPlayer(t, "lena", "us-east", 10_000)
		c.setBrand(t, &edgereelv1.SetBrandRequest{FrameOrigins: []string{"https://casino.example"}})
		loopback.Step(t, "refusals", c.testRefusals)
		loopback.Step(t, "single use", c.testSingleUse)
		loopback.Step(t, "bound to the game", c.testBinding)
		loopback.Step(t, "rules and history", c.testRulesAndHistory)
		loopback.Step(t, "proofs", c.testProofs)
		loopback.Step(t, "round links", c.testRoundLinks)
		loopback.Step(t, "a linked round's steps", c.testLinkedSteps)
		loopback.Step(t, "lifetimes", c.testLifetimes)
		loopback.Step(t, "revocation", c.testRevocation)
		loopback.Step(t, "limits follow the player", c.testLimitsFollowThePlayer)
		loopback.Step(t, "sign-out", c.testSignOut)
		loopback.Step(t, "blocked demo", c.testBlockedDemo)
		loopback.Step(t, "a block's term", c.testBlockTerm)
		loopback.Step(t, "ended free rounds", c.testEndedFreeRounds)
		loopback.Step(t, "front ends", c.testFrontEnds)
		loopback.Step(t, "roles in the list of nodes", c.testRolesOfNodes)
		loopback.Step(t, "demo allowance", c.testDemoAllowance)
		loopback.Step(t, "jackpot terms", c.testJackpotTerms)
		loopback.Step(t, "languages", c.testLanguages)
		loopback.Step(t, "catalogue", c.testCatalogue)
		loopback.Step(t, "casino token", c.testCasinoToken)
		loopback.Step(t, "demo and failover", c.testDemoAndFailover)
	})
}

func serveBrowsers(t *testing.T) func(*config.Config) {
	return func(cfg *config.Config) {
		dir, address := t.TempDir(), freeAddrs(t, 1)[0]
		cfg.Browser = config.Browser{Address: address, Cert: filepath.Join(dir, "cert"), Key: filepath.Join(dir, "key"), GamesURL: "https://*.games.example"}
		cfg.Limits.RatePerSecond, cfg.Limits.Burst = 1e6, 1e6
		for i := range cfg.Peers {
			if cfg.Peers[i].Node == cfg.Node {
				cfg.Peers[i].Browser = "https://" + address
			}
		}
		showToBrowsers(t, cfg)
	}
}

func (c launchCluster) setBrand(t *testing.T, req *edgereelv1.SetBrandRequest) {
	t.Helper()
	req.Reason = "test"
	retried(t, edgereelv1connect.NewBrandServiceClient(c.client(0, c.operator)).SetBrand, req)
}

func retried[Req, Res any](t *testing.T, call func(context.Context, Req) (Res, error), req Req) Res {
	t.Helper()
	return poll.Value(t, fmt.Sprintf("%T", req), patience, func(ctx context.Context) (Res, error) { return call(ctx, req) })
}

func (c launchCluster) launches(node int, bearer string) edgereelv1connect.LaunchServiceClient {
	return edgereelv1connect.NewLaunchServiceClient(c.client(node, bearer))
}

func realLaunch(name, game string) *edgereelv1.LaunchRequest {
	return &edgereelv1.LaunchRequest{Player: name, Currency: "EUR", Game: game, Mode: "real"}
}

func (c launchCluster) launch(t *testing.T, operator string, req *edgereelv1.LaunchRequest) (page, code string) {
	t.Helper()
	page, code, _ = strings.Cut(retried(t, c.launches(launchEdge, operator).Launch, req).GetUrl(), "#code=")
	return page, code
}

func newRedeem() *edgereelv1.RedeemRequest { return &edgereelv1.RedeemRequest{Key: rand.Text()} }

func (c launchCluster) enter(t *testing.T, operator string, req *edgereelv1.LaunchRequest) player {
	t.Helper()
	_, code := c.launch(t, operator, req)
	access := retried(t, c.launches(launchEdge, code).Redeem, newRedeem()).GetAccess()
	return player{wallet: access.GetWallet(), token: access.GetToken()}
}

func (c launchCluster) testRefusals(t *testing.T) {
	for code, changes := range map[string][]*edgereelv1.LaunchRequest{
		"invalid": {
			{Mode: "fun"},
			{Language: "<b>"},
			{LobbyUrl: "javascript://casino.example/"},
			{LobbyUrl: "/lobby"},
			{CashierUrl: "javascript://casino.example/"},
			{LobbyUrl: longURL(1024), CashierUrl: longURL(513)},
			{LobbyUrl: "https://casino.example/" + strings.Repeat("x", 1024)},
		},
		"unknown_wallet":   {{Player: "nobody"}, {Currency: "USD"}},
		"unknown_game":     {{Game: "absent"}, {Game: "absent", Mode: "demo"}},
		"unknown_currency": {{Currency: "???", Mode: "demo"}},
		"unknown_region":   {{DemoRegion: "moon", Mode: "demo"}},
	} {
		for _, change := range changes {
			req := realLaunch("lena", launchGame)
			proto.Merge(req, change)
			returns(t, code, c.launches(0, c.operator).Launch, req)
		}
	}
	rival, err := c.issuer(t, cluster1, 0).Operator("rival", []string{token.RoleOperator}, time.Hour)
	must(t, err)
	returns(t, "unknown_wallet", c.launches(0, rival).Launch, realLaunch("lena", launchGame))
}

func (c launchCluster) testSingleUse(t *testing.T) {
	req := realLaunch("lena", launchGame)
	req.Language, req.LobbyUrl = "pt_br", "https://casino.example/?"+strings.Repeat("&", 1000)
	page, code := c.launch(t, c.operator, req)
	returns(t, "wrong_role", c.launches(0, code).Renew, &edgereelv1.RenewRequest{})
	returns(t, "invalid", c.launches(0, code).Redeem, &edgereelv1.RedeemRequest{})
	var winner atomic.Pointer[edgereelv1.RedeemRequest]
	var browsers sync.WaitGroup
	for node := range c.configs {
		browsers.Go(func() {
			redeem := newRedeem()
			_, err := c.launches(node, code).Redeem(t.Context(), redeem)
			if err == nil && winner.Swap(redeem) != nil || err != nil && api.DetailOf(err).GetCode() != "code_used" {
				t.Errorf("node %d returned %v, want code_used", node, err)
			}
		})
	}
	browsers.Wait()
	for node := range c.configs {
		got := returns(t, "", c.launches(node, code).Redeem, winner.Load()).GetAccess()
		if got.GetLanguage() != "pt-BR" || got.GetLobbyUrl() != req.GetLobbyUrl() || got.GetPageUrl() != page || got.GetDemo() {
			t.Errorf("a retry at node %d returned %v", node, got)
		}
		returns(t, "wrong_role", c.launches(node, got.GetToken()).Redeem, newRedeem())
	}
}

func (c launchCluster) testBinding(t *testing.T) {
	const other = "comet-spins"
	unbound := c.newPlayer(t, "mona", "eu-west", 10_000)
	id, bound := unbound.wallet, c.enter(t, c.operator, realLaunch("mona", launchGame))
	closed := c.openSession(t, unbound, other, "closed")
	returns(t, "", c.plays(0, unbound).CloseSession, &edgereelv1.CloseSessionRequest{Wallet: id, Session: closed})
	own, foreign := c.openSession(t, bound, launchGame, "own"), c.openSession(t, unbound, other, "open")
	spin := &edgereelv1.PlayRequest{Wallet: id, Session: foreign, Step: 1, Mode: "base", StakeMinor: 100}
	for _, node := range []int{0, 2, launchEdge} {
		calls := c.plays(node, bound)
		returns(t, "", calls.Play, &edgereelv1.PlayRequest{Wallet: id, Session: own, Step: 1, Mode: "base", StakeMinor: 100})
		returns(t, "wrong_game", calls.Play, spin)
		returns(t, "wrong_game", calls.OpenSession, &edgereelv1.OpenSessionRequest{Wallet: id, Game: releaseGame, Key: "k"})
		returns(t, "wrong_game", calls.CloseSession, &edgereelv1.CloseSessionRequest{Wallet: id, Session: foreign})
		returns(t, "wrong_game", calls.CloseSession, &edgereelv1.CloseSessionRequest{Wallet: id, Session: closed})
		for _, stale := range []bool{false, true} {
			if w := returns(t, "", calls.GetWallet, &edgereelv1.GetWalletRequest{Wallet: id, Stale: stale}); strings.Contains(w.String(), other) {
				t.Errorf("node %d shows another game: %v", node, w)
			}
		}
		if listed := returns(t, "", calls.ListGames, &edgereelv1.ListGamesRequest{}).GetGames(); len(listed) != 1 {
			t.Errorf("node %d lists %v", node, listed)
		}
		stream, err := c.browse(t, node, "https://north.games.example")
		must(t, err)
		body, err := proto.Marshal(spin)
		must(t, err)
		_, body, err = stream.Do(t.Context(), api.FrameMethod(edgereelv1connect.PlayerServicePlayProcedure), bound.token, play.Trace{}, body, nil)
		if err = errors.Join(err, api.FrameError(body)); api.DetailOf(err).GetCode() != "wrong_game" {
			t.Errorf("the play stream of node %d returned %v", node, err)
		}
	}
	returns(t, "", c.plays(0, unbound).Play, spin)
	returns(t, "wrong_game", c.plays(0, bound).LookUpStep, &edgereelv1.LookUpStepRequest{Wallet: id, Session: foreign, Step: 1})
}

func (c launchCluster) testLifetimes(t *testing.T) {
	_, used := c.launch(t, c.operator, realLaunch("lena", launchGame))
	_, unused := c.launch(t, c.operator, realLaunch("lena", launchGame))
	redeem := newRedeem()
	first := returns(t, "", c.launches(0, used).Redeem, redeem).GetAccess()

	// Sign the same token as it would be a minute before its launch ends.
	claims, err := token.Peek(first.GetToken())
	must(t, err)
	claims.Launch.EndsAtMS -= (12*time.Hour - time.Minute).Milliseconds()
	late, err := c.issuer(t, cluster1, 0).Launched("acme", *claims.Launch, 0, time.Minute)
	must(t, err)
	last := returns(t, "", c.launches(0, late).Renew, &edgereelv1.RenewRequest{}).GetAccess()
	if last.GetExpiresInMs() > 60_000 || last.GetExpiresInMs() != last.GetEndsInMs() {
		t.Errorf("the last renewal returned %v", last)
	}

	setClocks := func(ahead time.Duration) {
		c.clockAhead.Store(int64(ahead))
		<-time.After(2 * clustertime.Interval) // in virtual time, until the voters have agreed
	}
	defer setClocks(0)
	setClocks(time.Minute)
	returns(t, "token_expired", c.launches(0, last.GetToken()).Renew, &edgereelv1.RenewRequest{})
	returns(t, "", c.launches(0, first.GetToken()).Renew, &edgereelv1.RenewRequest{})
	returns(t, "token_expired", c.launches(0, unused).Redeem, redeem)
	returns(t, "token_expired", c.launches(0, used).Redeem, newRedeem())
	returns(t, "", c.launches(0, used).Redeem, redeem)
	setClocks(6 * time.Minute)
	returns(t, "token_expired", c.launches(0, used).Redeem, redeem)
}

func (c launchCluster) testRevocation(t *testing.T) {
	c.newPlayer(t, "nora", "eu-west", 0)
	req := realLaunch("nora", launchGame)
	expectRevoked := func(operator string, revoke func()) {
		t.Helper()
		playing := c.enter(t, operator, req)
		_, code := c.launch(t, operator, req)
		revoke()
		returns(t, "token_revoked", c.launches(0, playing.token).Renew, &edgereelv1.RenewRequest{})
		returns(t, "token_revoked", c.launches(0, code).Redeem, newRedeem())
	}
	admin := c.client(0, c.operator)
	lobby := retried(t, edgereelv1connect.NewStaffServiceClient(admin).IssuePersonalToken,
		&edgereelv1.IssuePersonalTokenRequest{Operator: "acme", Subject: "lobby", Roles: []string{token.RoleOperator}, TtlSeconds: 3600})
	expectRevoked(lobby.GetToken(), func() {
		returns(t, "", edgereelv1connect.NewTrustServiceClient(admin).Revoke, &edgereelv1.RevokeRequest{Holder: "acme/lobby"})
	})
	office := edgereelv1connect.NewOperatorServiceClient(admin)
	expectRevoked(c.operator, func() {
		returns(t, "", office.BlockPlayer, &edgereelv1.BlockPlayerRequest{Player: "nora", Key: "b", Person: "staff", Reason: "test"})
		returns(t, "player_blocked", c.launches(0, c.operator).Launch, req)
		returns(t, "", office.UnblockPlayer, &edgereelv1.UnblockPlayerRequest{Player: "nora", Key: "u", Person: "staff", Reason: "test"})
	})
	c.openSession(t, c.enter(t, c.operator, req), launchGame, "back")
}

func (c launchCluster) testCatalogue(t *testing.T) {
	c.setBrand(t, &edgereelv1.SetBrandRequest{Catalogue: &edgereelv1.Catalogue{
		Games: []*edgereelv1.CatalogueGame{{Game: launchGame}}, Bets: []*edgereelv1.Bets{{Currency: "EUR", LevelsMinor: []int64{100}}},
	}})
	for _, mode := range []string{"real", "demo"} {
		returns(t, "not_offered", c.launches(0, c.operator).Launch, &edgereelv1.LaunchRequest{Player: "lena", Currency: "EUR", Game: releaseGame, Mode: mode})
	}
}

// Node 1 allows each caller only smallBurst calls.
func (c launchCluster) testDemoAllowance(t *testing.T) {
	lobby, demo := c.launches(1, c.operator), &edgereelv1.LaunchRequest{Currency: "EUR", Game: launchGame, Mode: "demo"}
	for range smallBurst {
		returns(t, "", lobby.Launch, demo)
	}
	returns(t, "rate_limited", lobby.Launch, demo)
	returns(t, "", lobby.Launch, realLaunch("lena", launchGame))
}

func (c launchCluster) testDemoAndFailover(t *testing.T) {
	demo := c.enter(t, c.operator, &edgereelv1.LaunchRequest{Currency: "EUR", Game: launchGame, Mode: "demo", DemoRegion: "us-east"})
	read := &edgereelv1.GetWalletRequest{Wallet: demo.wallet, CommitNext: true}
	start := returns(t, "", c.plays(launchEdge, demo).GetWallet, read)
	balanceMinor := start.GetWallet().GetBalanceMinor()
	spin := &edgereelv1.PlayRequest{Wallet: demo.wallet, Session: c.openSession(t, demo, launchGame, "k"), Mode: "base", StakeMinor: 100}
	for node := range c.configs {
		spin.Step++
		res := returns(t, "", c.plays(node, demo).Play, spin)
		balanceMinor += res.GetWinMinor() - 100
		if retry := returns(t, "", c.plays(launchEdge, demo).Play, spin); res.GetBalanceMinor() != balanceMinor || !proto.Equal(res, retry) {
			t.Errorf("node %d returned %v and then %v, want the balance %d", node, res, retry, balanceMinor)
		}
	}
	spin.Step, spin.StakeMinor = spin.GetStep()+1, 70
	returns(t, "stake_limit", c.plays(0, demo).Play, spin)
	returns(t, "unknown_wallet", edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator)).Withdraw,
		&edgereelv1.WithdrawRequest{Wallet: demo.wallet, TransactionId: "w", AmountMinor: 1, Currency: "EUR"})

	_, code := c.launch(t, c.operator, realLaunch("lena", launchGame)) // her wallet is in the demo's shard
	redeem := newRedeem()
	returns(t, "", c.launches(0, code).Redeem, redeem)
	leader := c.index(start.GetPosition().GetNode())
	must(t, c.nodes[leader].Close())
	survivor := (leader + 1) % 3
	retried(t, c.launches(survivor, code).Redeem, redeem)
	returns(t, "code_used", c.launches(survivor, code).Redeem, newRedeem())
	returns(t, "unknown_session", c.plays(survivor, demo).Play, spin)
	if got := returns(t, "", c.plays(survivor, demo).GetWallet, read).GetWallet(); got.GetBalanceMinor() != start.GetWallet().GetBalanceMinor() {
		t.Errorf("after the failover, the demo wallet is %v", got)
	}
}
