package node_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/pools"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// tableGame is an imported table, which needs no compilation.
	tableGame     = "copper-well"
	startingMinor = 1_000_000
	// bareMinor is the prize of an empty pot: the seed, and 1% of the winner's own stake of 100.
	bareMinor = pools.SeedMinor + 1
)

// potCluster has the transfer brands acme and rival, and the seamless brand lumen.
type potCluster struct {
	*pods
	*testing.T

	casino *sandbox.Wallet
	// via is the node that receives the calls.
	via     int
	players int
	onStep  atomic.Pointer[func(ctx context.Context, node, step string)]
}

// threeRegions gives each region a voter and a shard.
func threeRegions(p *pods) {
	for i := range p.configs {
		cfg := &p.configs[i]
		voters := cfg.Shards[0].Voters
		cfg.Shards = append(cfg.Shards, config.Shard{ID: 2, Home: "us-east", Voters: voters}, config.Shard{ID: 3, Home: "ap-south", Voters: voters})
	}
}

// registryApart is the layout of a brandCluster, in which us-east can play without the registry.
func registryApart(p *pods) {
	first, second := []string{p.configs[0].Node}, []string{p.configs[1].Node}
	for i := range p.configs {
		p.configs[i].Registry.Voters = first
		p.configs[i].Shards = []config.Shard{{ID: 1, Home: "eu-west", Voters: first}, {ID: 2, Home: "us-east", Voters: second}}
	}
	p.configs[brandEdge].Roles = []config.Role{config.RoleEdge}
}

func withPots(t *testing.T, layOut func(*pods), test func(*potCluster)) {
	t.Helper()
	withPods(t, 3, func(t *testing.T, p *pods) {
		const key = "casino-key"
		c, keyFile := &potCluster{pods: p, T: t, casino: sandbox.New(key), via: 2}, filepath.Join(t.TempDir(), "key")
		must(t, os.WriteFile(keyFile, []byte(key), 0o600))
		p.games = []games.Game{{TablePath: "../gamelogic/table/testdata/copper-well-v1.table"}}
		p.options = func(opts *node.Options) {
			cfg := &opts.Config
			cfg.SlotsPerShard, cfg.Limits.RatePerSecond, cfg.Limits.Burst, cfg.Browser.GamesURL = 8, 1e6, 1e6, "https://*.games.example"
			cfg.Raft.SnapshotEntries, cfg.Raft.SnapshotCheckMS = 40, 1000
			cfg.SeamlessWallets = []config.SeamlessWallet{{Operator: "lumen", URL: "http://127.0.0.1", KeyFile: keyFile}}
			opts.CasinoTransport = sandbox.InProcess{Handler: c.casino}
			opts.OnJackpotStep = func(ctx context.Context, step string, _ uint32) {
				if hook := c.onStep.Load(); hook != nil {
					(*hook)(ctx, cfg.Node, step)
				}
			}
		}
		layOut(p)
		for i := range p.configs {
			p.start(t, i)
		}
		nodes.AwaitReady(t, p.nodes...)
		retried(t, c.brands(c.admin("sre")).SetBrand, &setBrand{Operator: "lumen", Create: true, Seamless: true, Jurisdiction: new("test")})
		test(c)
	})
}

func (c *potCluster) token(holder string, roles ...string) string {
	text, err := c.issuer(c.T, cluster1, 0).Operator(holder, roles, 12*time.Hour)
	must(c.T, err)
	return text
}

func (c *potCluster) admin(name string) string     { return c.token(name, token.RoleAdmin) }
func (c *potCluster) operator(brand string) string { return c.token(brand, token.RoleOperator) }

func (c *potCluster) brands(bearer string) edgereelv1connect.BrandServiceClient {
	return edgereelv1connect.NewBrandServiceClient(c.publicClient(c.via, bearer))
}

func (c *potCluster) operates(brand string) edgereelv1connect.OperatorServiceClient {
	return edgereelv1connect.NewOperatorServiceClient(c.publicClient(c.via, c.operator(brand)))
}

func (c *potCluster) setPools(brand string, all ...*edgereelv1.JackpotPool) {
	c.Helper()
	req := pools.Set(all...)
	for _, pool := range retried(c.T, c.brands(c.operator(brand)).GetBrand, &edgereelv1.GetBrandRequest{}).GetBrand().GetJackpots() {
		req.AllowRemoval = append(req.AllowRemoval, "jackpots/"+pool.GetId()+"/paused")
		for _, tier := range pool.GetTiers() {
			req.AllowRemoval = append(req.AllowRemoval, pool.GetId()+"/"+tier.GetName())
		}
	}
	retried(c.T, c.brands(c.operator(brand)).SetBrand, req)
}

func potOf(brand, pool string) *edgereelv1.JackpotPotId {
	return &edgereelv1.JackpotPotId{Operator: brand, Pool: pool, Currency: "EUR", Tier: pools.Tier}
}

// fund has two administrators add to a brand's pool "gold".
func (c *potCluster) fund(brand string, amountMinor int64) {
	c.Helper()
	adjustment := &edgereelv1.JackpotAdjustment{Id: fmt.Sprint(time.Now().UnixNano()), To: potOf(brand, "gold"), AmountMinor: amountMinor}
	for _, name := range []string{"ann", "ben"} {
		retried(c.T, c.brands(c.admin(name)).AdjustJackpot, &edgereelv1.AdjustJackpotRequest{Adjustment: adjustment, Person: name, Reason: "test"})
	}
}

func (c *potCluster) list(brand string) *edgereelv1.ListJackpotsResponse {
	c.Helper()
	return retried(c.T, c.brands(c.operator(brand)).ListJackpots, &edgereelv1.ListJackpotsRequest{WithShards: true})
}

// until waits for a condition, and prints the last value if it is never met.
func (c *potCluster) until(what string, met func() (any, bool)) {
	c.Helper()
	poll.Schedule{Limit: time.Minute, Interval: 200 * time.Millisecond}.NoError(c.T, what, func() error {
		if got, ok := met(); !ok {
			return fmt.Errorf("got %v", got)
		}
		return nil
	})
}

// awaitAccount waits until acme's first pot has the given sums, and no claim is left.
func (c *potCluster) awaitAccount(totalMinor, paidMinor int64) (account *edgereelv1.JackpotAccount) {
	c.Helper()
	c.until(fmt.Sprintf("a total of %d, of which %d is paid", totalMinor, paidMinor), func() (any, bool) {
		listed := c.list("acme")
		account = append(listed.GetAccounts(), nil)[0]
		return listed, account.GetTotal().GetMinor() == totalMinor && account.GetPaidMinor() == paidMinor && listed.GetWaitingClaims() == 0 && len(listed.GetUnreadShards()) == 0
	})
	return account
}

func (c *potCluster) awaitMetric(i int, pattern string) {
	c.Helper()
	c.until(pattern, func() (any, bool) {
		response := httptest.NewRecorder()
		c.ready[i].ServeHTTP(response, httptest.NewRequestWithContext(c.Context(), http.MethodGet, "/metrics", nil))
		return "no such series", regexp.MustCompile(pattern).Match(response.Body.Bytes())
	})
}

func (c *potCluster) kill(i int) {
	c.network.Down(c.configs[i].Node)
	must(c.T, c.nodes[i].Close())
}

func (c *potCluster) revive(i int) {
	c.network.Up(c.configs[i].Node)
	c.network.SetForwarder(c.configs[i].Node, simnet.Forwarding)
	c.start(c.T, i)
}

// directHTTP passes a Go client's requests straight to a node's handler.
type directHTTP struct{ handlerTransport }

func (directHTTP) Probe(context.Context, string) (time.Duration, error) { return time.Millisecond, nil }
func (directHTTP) Close() error                                         { return nil }

func (c *potCluster) goClient() *client.Client {
	cfg := client.Config{
		Nodes: []client.Node{{Name: c.configs[c.via].Node, Address: c.configs[c.via].Addresses.Public}},
		HTTP:  directHTTP{handlerTransport{c.nodes[c.via].PublicHandler()}},
	}
	opened, err := client.New(c.Context(), cfg)
	must(c.T, err)
	c.Cleanup(func() { must(c.T, opened.Close()) })
	return opened
}

// potPlayer is a funded player with an open session.
type potPlayer struct {
	player

	c                    *potCluster
	casinoToken, session string
	step                 uint64
}

func (c *potCluster) newPlayer(brand, home, game string) *potPlayer {
	c.Helper()
	c.players++
	p, ops := &potPlayer{c: c, player: player{name: fmt.Sprint("player-", c.players)}}, c.operates(brand)
	p.wallet = retried(c.T, ops.OpenWallet, &edgereelv1.OpenWalletRequest{Player: p.name, Currency: "EUR", HomeRegion: home}).GetWallet().GetWallet()
	if brand == "lumen" {
		p.casinoToken = c.casino.Deposit(p.name, sandbox.Euro(), startingMinor)
	} else {
		retried(c.T, ops.Deposit, &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: p.name, AmountMinor: startingMinor, Currency: "EUR"})
	}
	p.token = retried(c.T, ops.IssuePlayerToken, &edgereelv1.IssuePlayerTokenRequest{Player: p.name, Wallet: p.wallet, TtlSeconds: 900, CasinoToken: p.casinoToken}).GetToken()
	p.open(game)
	return p
}

func (p *potPlayer) open(game string) {
	p.c.Helper()
	opened := retried(p.c.T, p.plays().OpenSession, &edgereelv1.OpenSessionRequest{Wallet: p.wallet, Game: game, Key: "after " + p.session, ClientSeed: "luck"})
	p.session, p.step = opened.GetSession().GetSession(), 0
}

func (p *potPlayer) plays() edgereelv1connect.PlayerServiceClient {
	return edgereelv1connect.NewPlayerServiceClient(p.c.publicClient(p.c.via, p.token))
}

func (p *potPlayer) lobby() edgereelv1connect.LobbyServiceClient {
	return edgereelv1connect.NewLobbyServiceClient(p.c.publicClient(p.c.via, p.token))
}

// next returns the request for a new round with a stake of 100.
func (p *potPlayer) next() *edgereelv1.PlayRequest {
	p.step++
	return &edgereelv1.PlayRequest{Wallet: p.wallet, Session: p.session, Step: p.step, Mode: "base", StakeMinor: 100}
}

func (p *potPlayer) spin() *edgereelv1.PlayResponse {
	p.c.Helper()
	return retried(p.c.T, p.plays().Play, p.next())
}

// wins plays or retries a step, and checks its prize.
func (p *potPlayer) wins(req *edgereelv1.PlayRequest, prizeMinor int64) *edgereelv1.PlayResponse {
	p.c.Helper()
	res := retried(p.c.T, p.plays().Play, req)
	if res.GetJackpot().GetPrizeMinor() != prizeMinor || res.GetRoundWinMinor() < prizeMinor {
		p.c.Fatalf("got {%v}, want a prize of %d", res, prizeMinor)
	}
	return res
}

func (p *potPlayer) read() *edgereelv1.Wallet {
	p.c.Helper()
	return retried(p.c.T, p.plays().GetWallet, &edgereelv1.GetWalletRequest{Wallet: p.wallet}).GetWallet()
}

// awaitShown waits until the player sees one pot, with the given amount.
func (p *potPlayer) awaitShown(amountMinor int64, stale bool) {
	p.c.Helper()
	p.c.until(fmt.Sprintf("a pot of %d, stale: %t", amountMinor, stale), func() (any, bool) {
		res := returns(p.c.T, "", p.lobby().GetJackpots, &edgereelv1.GetJackpotsRequest{Game: tableGame, Currency: "EUR"})
		return res, len(res.GetJackpots()) == 1 && res.GetJackpots()[0].GetPots()[0].GetAmountMinor() == amountMinor && res.GetStale() == stale
	})
}

// drew returns the terms under which a round took part, or nil.
func (c *potCluster) drew(res *edgereelv1.PlayResponse) *wallet.JackpotTier {
	if len(res.GetJackpotTerms()) == 0 {
		return nil
	}
	pool, err := wallet.JackpotTerms(res.GetJackpotTerms()).Pool()
	must(c.T, err)
	return &pool.Tiers[0]
}
