package node_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/pools"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestJackpotTerms_BestPlayStaysWithinTheStake(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		set := edgereelv1connect.NewBrandServiceClient(c.client(2, c.operator)).SetBrand
		offer := func(version string, modes ...string) *setBrand {
			return &setBrand{Catalogue: &edgereelv1.Catalogue{Games: []*edgereelv1.CatalogueGame{{Game: releaseGame, Version: version, Modes: modes}}}, AllowRemoval: []string{"games/" + releaseGame + "/modes", "games/" + releaseGame + "/version"}}
		}
		// Ember Vault's buy declares 95.9%, but its best strategy returns 96.7%.
		pool := pools.Rare("gold", "harbor-lines", releaseGame)
		poll.Value(t, "ledger version 8", patience, func(ctx context.Context) (*edgereelv1.SetBrandResponse, error) { return set(ctx, pools.Set(pool)) })
		pool.Tiers[0].RatePpm = 34_000
		if _, err := set(t.Context(), pools.Set(pool)); !strings.Contains(fmt.Sprint(err), "ember-vault@1.0.0 returns up to 100.0792%") {
			t.Fatalf("the pool got %v", err)
		}
		returns(t, "", set, offer("", "base"))
		returns(t, "", set, pools.Set(pool))
		returns(t, "invalid", set, offer(""))
		returns(t, "invalid", set, &setBrand{RemoveCatalogue: true})
		pool.Tiers[0].RatePpm = 30_000
		returns(t, "", set, pools.Set(pool))
		returns(t, "", set, offer(""))

		first := c.nodes[0].Registry().State().Releases(releaseGame)[0]
		c.pushGenerousMode(t, first)
		studioToken, err := c.issuer(t, cluster1, 0).Operator(first.Studio, []string{"studio"}, time.Hour)
		must(t, err)
		get := &edgereelv1.GetReleaseRequest{Game: releaseGame, Version: nextVersion}
		toStudio := returns(t, "", edgereelv1connect.NewStudioServiceClient(c.client(0, studioToken)).GetRelease, get).String()
		toApprover := returns(t, "", c.studio(t, 0).GetRelease, get).String()
		if !strings.Contains(toApprover, "jackpot gold of acme adds 3%") || strings.Contains(toStudio, "gold") {
			t.Errorf("the approver sees %s, and the studio %s", toApprover, toStudio)
		}
		returns(t, "invalid", c.studio(t, 2).MoveRelease, &edgereelv1.MoveReleaseRequest{Game: releaseGame, Version: nextVersion, To: "approved", Person: "ben"})
		returns(t, "", set, offer(first.Version))
		c.move(t, 0, "approved")
		returns(t, "invalid", set, offer(""))
		c.move(t, 0, "live")

		// After the first release returns, a rollback could still bring the generous one back.
		for _, to := range []string{"approved", "live"} {
			returns(t, "", c.studio(t, 0).MoveRelease, &edgereelv1.MoveReleaseRequest{Game: releaseGame, Version: first.Version, To: to, Person: "ben"})
		}
		returns(t, "invalid", set, offer(""))
		c.move(t, 0, "retired")
		returns(t, "", set, offer(""))

		pool.Tiers = []*edgereelv1.JackpotTier{{Name: "capped", RatePpm: 10_000, SeedMinor: 1000, CapMinor: 100_000}}
		warnings := strings.Join(returns(t, "", set, pools.Set(pool)).GetWarnings(), "\n")
		for _, want := range []string{"near its cap", "gold/grand has ended", "only the first 49500.00 EUR", "harbor-lines, which the operator does not offer"} {
			if !strings.Contains(warnings, want) {
				t.Errorf("want %q in the warnings:\n%s", want, warnings)
			}
		}
	})
}

// pushGenerousMode records a checked release whose added mode returns 99%.
func (c *cluster) pushGenerousMode(t *testing.T, first *registry.Release) {
	t.Helper()
	store := func(data []byte) registry.Digest {
		digest := sha256.Sum256(data)
		must(t, c.nodes[0].Blobs().Put(digest, int64(len(data)), bytes.NewReader(data)))
		return digest
	}
	wasm, _ := rebuilt(t, releaseGame, "generous")
	report := fmt.Appendf(nil, `{"kind":%q,"schema":%d}`, gate.ReportKind, gate.ReportVersion)
	key, r := bytes.Repeat([]byte{7}, 32), *first
	r.Version, r.KeyID, r.Module, r.ModuleBytes, r.Envelope = nextVersion, registry.KeyID(key), store(wasm), int64(len(wasm)), store(key)
	r.Modes = append(slices.Clone(r.Modes), registry.Mode{ID: 9, Name: "ante", CostX100: 200, RTP: "0.99", MaxWinX: 100})
	for _, op := range []registry.Op{
		{Person: "root", AddKey: &registry.AddKey{Studio: r.Studio, PublicKey: key}},
		{ID: "push", Person: "ann", Draft: &registry.DraftOp{Release: r}},
		{Person: "ann", Verdict: &registry.Verdict{Game: r.Game, Version: r.Version, Attempt: "push", Passed: true, Report: store(report)}},
	} {
		_, err := c.nodes[0].Registry().Submit(t.Context(), op)
		must(t, err)
	}
}

// testJackpotTerms checks, at the edge, that only those who can win a pool see its RTP and rules.
func (c launchCluster) testJackpotTerms(t *testing.T) {
	c.newPlayer(t, "hopeful", "us-east", 100)
	paying := c.enter(t, c.operator, realLaunch("hopeful", launchGame))
	demo := c.enter(t, c.operator, &edgereelv1.LaunchRequest{Currency: "EUR", Game: launchGame, Mode: "demo"})
	expect := func(p player, inPool bool) {
		t.Helper()
		want := map[bool]string{false: "0.958113698171", true: "0.968113698171"}[inPool]
		poll.Value(t, "the RTP and the rules follow the pool", patience, func(ctx context.Context) (bool, error) {
			game := retried(t, c.plays(launchEdge, p).ListGames, &edgereelv1.ListGamesRequest{}).GetGames()[0]
			rules, err := edgereelv1connect.NewLobbyServiceClient(c.client(launchEdge, p.token)).GetRules(ctx, &edgereelv1.GetRulesRequest{Digest: game.GetDigest()})
			if game.GetRtp() != want || game.GetModes()[0].GetRtp() != want || strings.Contains(rules.GetRulesJson(), "It adds 1% ") != inPool {
				err = fmt.Errorf("got %s with the rules %s", game, rules)
			}
			return true, err
		})
	}
	euros, dollars := pools.Rare("euros", launchGame), pools.Rare("dollars", launchGame)
	dollars.Currency = "USD"
	c.setBrand(t, pools.Set(euros, dollars))
	expect(paying, true)
	expect(demo, false)

	// A page that sees changed pots reads the terms only once, so no node may serve the earlier ones.
	digest := retried(t, c.plays(0, paying).ListGames, &edgereelv1.ListGamesRequest{}).GetGames()[0].GetDigest()
	// The registry's leader acknowledges a change before its followers have applied it.
	leader := slices.IndexFunc(c.nodes, func(n *node.Node) bool { return n.Registry().Leads() })
	for i := range c.nodes {
		euros.Name = fmt.Sprintf("Edition %d", i)
		retried(t, edgereelv1connect.NewBrandServiceClient(c.client(leader, c.operator)).SetBrand, pools.Set(euros, dollars))
		rules := retried(t, edgereelv1connect.NewLobbyServiceClient(c.client(i, paying.token)).GetRules, &edgereelv1.GetRulesRequest{Digest: digest})
		if !strings.Contains(rules.GetRulesJson(), euros.GetName()) {
			t.Errorf("node %d served the terms from before %q", i, euros.GetName())
		}
	}

	euros.Paused = true
	c.setBrand(t, pools.Set(euros, dollars))
	expect(paying, false)
	c.setBrand(t, pools.Set())
}

// The pool adds 2% to a round of up to 1.00, and nothing for the rest of a higher cost.
func TestJackpot_NoRoundReturnsLessThanIsListed(t *testing.T) {
	withPots(t, registryApart, func(c *potCluster) {
		c.setPools("acme", certainGold())
		p := c.newPlayer("acme", "us-east", tableGame)
		for _, test := range []struct {
			bets      *edgereelv1.Bets
			costMinor int64
			share     string
		}{
			{&edgereelv1.Bets{}, config.DefaultMaxStakeMinor, "0.000002000000"},
			{&edgereelv1.Bets{MaxRoundCostMinor: 400}, 400, "0.005000000000"},
			{&edgereelv1.Bets{LevelsMinor: []int64{100, 200}, MaxRoundCostMinor: 300}, 200, "0.010000000000"},
			{&edgereelv1.Bets{LevelsMinor: []int64{100}}, 100, "0.020000000000"},
		} {
			test.bets.Currency = "EUR"
			catalogue := &edgereelv1.Catalogue{Bets: []*edgereelv1.Bets{test.bets}, Games: []*edgereelv1.CatalogueGame{{Game: tableGame}}}
			retried(c.T, c.brands(c.operator("acme")).SetBrand, &setBrand{Catalogue: catalogue, AllowRemoval: []string{"bets/EUR/levels_minor", "bets/EUR/max_round_cost_minor"}, Reason: "test"})
			c.until("the share "+test.share, func() (any, bool) {
				game, modes := retried(c.T, p.plays().ListGames, &edgereelv1.ListGamesRequest{}).GetGames()[0], c.list("acme").GetModes()
				if len(modes) == 0 || modes[0].GetHighestCostMinor() != test.costMinor {
					return modes, false
				}
				own, _ := new(big.Rat).SetString(modes[0].GetGameRtp())
				share, _ := new(big.Rat).SetString(test.share)
				want, base := own.Add(own, share).FloatString(12), game.GetModes()[0]
				return game, base.GetJackpotRtp() == test.share && game.GetJackpotRtp() == test.share && base.GetRtp() == want && game.GetRtp() == want
			})
		}
	})
}
