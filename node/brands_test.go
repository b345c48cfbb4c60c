package node_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

type setBrand = edgereelv1.SetBrandRequest

// brandCluster has the registry and shard 1 on node 0, and shard 2 on node 1. Node 2 is an edge.
type brandCluster struct {
	*pods
	sre string
}

const brandEdge = 2

func withBrandCluster(t *testing.T, builtIn []games.Game, test func(*testing.T, *brandCluster)) {
	t.Helper()
	withPods(t, 3, func(t *testing.T, p *pods) {
		first, second := []string{p.configs[0].Node}, []string{p.configs[1].Node}
		for i := range 3 {
			p.configs[i].Registry.Voters = first
			p.configs[i].Shards = []config.Shard{{ID: 1, Home: "eu-west", Voters: first}, {ID: 2, Home: "us-east", Voters: second}}
		}
		p.configs[brandEdge].Roles, p.games = []config.Role{config.RoleEdge}, builtIn
		p.start(t, 0, 1, brandEdge)
		p.await(t, brandEdge, http.StatusOK, "")
		nodes.AwaitReady(t, p.nodes...)
		sre, err := p.issuer(t, cluster1, 0).Operator("sre", []string{token.RoleAdmin}, time.Hour)
		must(t, err)
		c := &brandCluster{p, sre}
		poll.Value(t, "a new operator", patience, func(ctx context.Context) (*edgereelv1.SetBrandResponse, error) {
			return c.brands(0, sre).SetBrand(ctx, &setBrand{Operator: "nova", Create: true, Jurisdiction: new("MT")})
		})
		test(t, c)
	})
}

func (c *brandCluster) brands(node int, token string) edgereelv1connect.BrandServiceClient {
	return edgereelv1connect.NewBrandServiceClient(c.publicClient(node, token))
}

func (c *brandCluster) novaToken(t *testing.T) string {
	t.Helper()
	return returns(t, "", edgereelv1connect.NewTrustServiceClient(c.publicClient(0, c.sre)).IssueToken,
		&edgereelv1.IssueTokenRequest{Holder: "nova", Roles: []string{token.RoleOperator}, TtlSeconds: 3600}).GetToken()
}

// awaitProfile waits until both shards and every node's copy of the registry have the same profile, and returns it.
func (c *brandCluster) awaitProfile(t *testing.T, operator string) *wallet.Operator {
	t.Helper()
	nodes.AwaitReady(t, c.nodes...)
	profile := poll.Value(t, "one profile everywhere", patience, func(context.Context) (want *wallet.Operator, err error) {
		want = c.nodes[brandEdge].Registry().State().Operator(operator)
		for i := range uint32(2) {
			c.nodes[i].Group(i + 1).View(func(s *wallet.Shard) {
				if held, _ := s.OperatorProfile(operator); want == nil || !slices.Equal(wallet.EncodeOp(&held), wallet.EncodeOp(want)) {
					err = fmt.Errorf("shard %d is at revision %d, and the edge at %d", i+1, held.Revision(), want.Revision())
				}
			})
		}
		return want, err
	})
	nodes.AwaitReady(t, c.nodes...) // the registry may have recorded this profile in the meantime
	return profile
}

func TestBrands_CatalogueThroughAnEdge(t *testing.T) {
	tier.CI(t)
	const game = "comet-spins"
	withBrandCluster(t, games.All()[1:2], func(t *testing.T, c *brandCluster) {
		nova := c.novaToken(t)
		set, office := c.brands(brandEdge, nova).SetBrand, edgereelv1connect.NewOperatorServiceClient(c.publicClient(brandEdge, nova))
		id := returns(t, "", office.OpenWallet, &edgereelv1.OpenWalletRequest{Player: "ann", Currency: "GBP", HomeRegion: "eu-west"}).GetWallet().GetWallet()
		returns(t, "", office.Deposit, &edgereelv1.DepositRequest{Wallet: id, TransactionId: "d", AmountMinor: 100_000, Currency: "GBP"})
		issued := returns(t, "", office.IssuePlayerToken, &edgereelv1.IssuePlayerTokenRequest{Player: "ann", Wallet: id, TtlSeconds: 600})
		ann := edgereelv1connect.NewPlayerServiceClient(c.publicClient(brandEdge, issued.GetToken()))
		wantGames := func(want string) {
			t.Helper()
			c.awaitProfile(t, "nova")
			for node := range 3 {
				var got []string
				for _, g := range returns(t, "", edgereelv1connect.NewPlayerServiceClient(c.publicClient(node, issued.GetToken())).ListGames, &edgereelv1.ListGamesRequest{}).GetGames() {
					got = append(got, fmt.Sprint(g.GetId(), " ", g.GetEnabled()))
					for _, m := range g.GetModes() {
						got = append(got, m.GetName())
					}
				}
				if strings.Join(got, " ") != want {
					t.Errorf("node %d lists %q, want %q", node, got, want)
				}
			}
		}

		catalogue := &edgereelv1.Catalogue{
			Bets:  []*edgereelv1.Bets{{Currency: "GBP", LevelsMinor: []int64{20, 100, 500}, DefaultMinor: 100, MaxRoundCostMinor: 2000}},
			Games: []*edgereelv1.CatalogueGame{{Game: game, Modes: []string{"base", "buy"}}},
		}
		if got := returns(t, "", set, &setBrand{Catalogue: catalogue}).GetBrand().GetCatalogue(); !proto.Equal(got, catalogue) {
			t.Errorf("the stored catalogue is %v", got)
		}
		open := &edgereelv1.OpenSessionRequest{Wallet: id, Game: game, Key: "k", ClientSeed: "s"}
		session, step := returns(t, "", ann.OpenSession, open).GetSession(), uint64(1)
		if got := session.GetRules(); !slices.Equal(got.GetModes(), []string{"base", "buy"}) || got.GetMaxStakeMinor() != 500 {
			t.Errorf("the session has the rules %v", got)
		}
		play := func(code, mode string, stakeMinor int64) (roundOpen bool) {
			t.Helper()
			req := &edgereelv1.PlayRequest{Wallet: id, Session: session.GetSession(), Step: step, Mode: mode, StakeMinor: stakeMinor}
			if stakeMinor == 0 {
				req.Action = 1 // the next free spin
			}
			res := returns(t, code, ann.Play, req)
			step = max(step, res.GetStep()+1)
			return res.GetRoundOpen()
		}
		play("stake_limit", "base", 40)
		play("stake_limit", "buy", 100) // it costs 7,500
		roundOpen := play("", "buy", 20)

		// The game is paused during the bought feature, which still finishes.
		returns(t, "invalid", set, &setBrand{Catalogue: &edgereelv1.Catalogue{Bets: catalogue.GetBets()}})
		paused := proto.CloneOf(catalogue)
		paused.Games[0].Paused = true
		if got := returns(t, "", set, &setBrand{Catalogue: paused}).GetBrand().GetCatalogue(); !proto.Equal(got, paused) {
			t.Errorf("the paused catalogue is %v", got)
		}
		wantGames("comet-spins false buy")
		for roundOpen {
			roundOpen = play("", "", 0)
		}
		play("not_offered", "base", 20)
		wantGames("")
		inEuros := &edgereelv1.Catalogue{Games: catalogue.GetGames(), Bets: []*edgereelv1.Bets{{Currency: "EUR"}}}
		returns(t, "", set, &setBrand{Catalogue: inEuros, AllowRemoval: []string{"games/" + game + "/paused"}})
		wantGames("")

		// A catalogue cannot loosen the jurisdiction's rules.
		returns(t, "", set, &setBrand{Catalogue: catalogue})
		returns(t, "", c.brands(0, c.sre).SetBrand, &setBrand{Operator: "nova", ProfileName: "GB"})
		returns(t, "invalid", set, &setBrand{Catalogue: catalogue})
		play("not_offered", "buy", 20)
		play("stake_limit", "base", 500)
		wantGames("comet-spins true base")
		want := &edgereelv1.GameRules{
			BetLevelsMinor: []int64{20, 100}, DefaultBetMinor: 100, MinStakeMinor: 20, MaxStakeMinor: 100, MaxRoundCostMinor: 200,
			Modes: []string{"base"}, MinCycleMs: 2500, RealityCheckIntervalMs: 3_600_000,
			Presentation: &edgereelv1.PresentationRules{NoAutoplay: true, NoTurbo: true, NoLossCelebration: true, ShowNetPosition: true, ShowElapsedTime: true},
		}
		resumed := returns(t, "", ann.GetWallet, &edgereelv1.GetWalletRequest{Wallet: id}).GetWallet().GetSessions()[0]
		if retried := returns(t, "", ann.OpenSession, open).GetSession(); !proto.Equal(resumed.GetRules(), want) || !proto.Equal(retried.GetRules(), want) {
			t.Errorf("GetWallet has the rules {%v} and OpenSession {%v}, want {%v}", resumed.GetRules(), retried.GetRules(), want)
		}
	})
}

func TestBrands_RightsAndRevisions(t *testing.T) {
	withBrandCluster(t, nil, func(t *testing.T, c *brandCluster) {
		admin, nova := c.brands(1, c.sre), c.brands(brandEdge, c.novaToken(t))
		returns(t, "", admin.SetBrand, &setBrand{Operator: "nova", Create: true, Jurisdiction: new("MT")}) // a retry
		returns(t, "invalid", admin.SetBrand, &setBrand{Operator: "nova", Create: true, Jurisdiction: new("SE")})
		returns(t, "invalid", admin.SetBrand, &setBrand{Operator: "acme", Create: true, Jurisdiction: new("SE")})
		returns(t, "unknown_operator", admin.SetBrand, &setBrand{Operator: "nvoa", Jurisdiction: new("SE")})
		for _, req := range []*setBrand{
			{Create: true},
			{ProfileName: "none"},
			{Profile: &edgereelv1.JurisdictionProfile{}},
			{Jurisdiction: new("")},
			{MinCycleMs: new(int64(0))},
			{SecondApprover: new(false)},
		} {
			returns(t, "wrong_role", nova.SetBrand, req)
		}
		own, all := returns(t, "", nova.ListBrands, &edgereelv1.ListBrandsRequest{}), returns(t, "", admin.ListBrands, &edgereelv1.ListBrandsRequest{})
		if len(own.GetBrands()) != 1 || len(all.GetBrands()) != len(c.configs[0].Operators)+1 {
			t.Errorf("the operator sees {%v}, and the administrator {%v}", own, all)
		}

		first := &setBrand{IfRevision: new(uint64(1)), TimeZone: new("Europe/Malta"), Reason: "two\nlines"}
		returns(t, "", nova.SetBrand, first)
		returns(t, "", nova.SetBrand, first)
		var calls sync.WaitGroup
		for node, req := range []*setBrand{{TimeZone: new("Asia/Tokyo")}, {FrameOrigins: []string{"https://Casino.example/"}}, {AbandonedAfterMs: new(int64(5000))}} {
			calls.Go(func() {
				req.Operator = "nova"
				if _, err := c.brands(node, c.sre).SetBrand(t.Context(), req); err != nil {
					t.Error(err)
				}
			})
		}
		calls.Wait()
		returns(t, "stale", nova.SetBrand, first)
		got := c.awaitProfile(t, "nova")
		if text := fmt.Sprintln(got.Revision(), got.Settings.TimeZone, got.FrameOrigins(), got.AbandonedAfterMS()); text != "5 Asia/Tokyo [https://casino.example] 5000\n" {
			t.Errorf("three concurrent changes led to %s", text)
		}
		var logged []string
		for e := range c.nodes[0].Registry().State().Events(0) {
			if e.Actor == "nova" && e.Operator == "nova" {
				logged = append(logged, e.About)
			}
		}
		if !slices.Equal(logged, []string{`nova revision 2: time_zone="Europe/Malta"`}) {
			t.Errorf("the audit log has %q", logged)
		}
	})
}

func TestBrands_ShardsAndRegistryConverge(t *testing.T) {
	withBrandCluster(t, nil, func(t *testing.T, c *brandCluster) {
		onlyInShard2 := func(op *wallet.Operator) {
			_, err := c.nodes[1].Group(2).Submit(t.Context(), consensus.Propose(wallet.ID{}, op))
			must(t, err)
		}
		// An earlier release applied a change to only one shard.
		onlyInShard2(&wallet.Operator{Operator: "acme", SecondApprover: true})
		returns(t, "", c.brands(0, c.sre).SetBrand, &setBrand{Operator: "acme", TimeZone: new("Europe/Malta")})

		// A call misses a shard and is never retried. Both voters restart with their node.yaml.
		must(t, c.nodes[1].Close())
		returns(t, "shards_left", edgereelv1connect.NewOperatorServiceClient(c.publicClient(0, c.sre)).SetOperator,
			&edgereelv1.SetOperatorRequest{Operator: "acme", MinCycleMs: new(int64(3000))})
		must(t, c.nodes[0].Close())
		c.start(t, 0, 1)
		if got := c.awaitProfile(t, "acme"); !got.SecondApprover || got.MinCycleMS != 3000 || got.Settings.TimeZone != "Europe/Malta" {
			t.Errorf("after the restart, the profile is %+v with %+v", got, got.Settings)
		}

		// A shard has revisions that the registry has lost. The later change wins.
		for _, lost := range []struct {
			operator    string
			changedAtMS int64
			want        string
		}{{"acme", time.Now().UnixMilli(), "lost"}, {"nova", 1, "MT"}, {"unregistered", 1, "lost"}} {
			onlyInShard2(&wallet.Operator{Operator: lost.operator, Jurisdiction: "lost", Settings: &wallet.OperatorSettings{Revision: 7, ChangedAtMS: lost.changedAtMS}})
			if got := c.awaitProfile(t, lost.operator); got.Jurisdiction != lost.want || got.Revision() != 8 {
				t.Errorf("%s has jurisdiction %q at revision %d, want %q at 8", lost.operator, got.Jurisdiction, got.Revision(), lost.want)
			}
		}
	})
}
