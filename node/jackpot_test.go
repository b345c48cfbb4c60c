package node_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"math/bits"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/testkit/pools"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

func certainGold() *edgereelv1.JackpotPool { return pools.Certain("gold", 100, tableGame) }

func TestJackpot_PrizeArrivesWithTheRound(t *testing.T) {
	withPots(t, registryApart, func(c *potCluster) {
		for _, brand := range []string{"acme", "lumen"} {
			c.setPools(brand, certainGold())
			c.fund(brand, 5000)
			p := c.newPlayer(brand, "us-east", tableGame)
			p.awaitShown(5000+pools.SeedMinor, false)
			req := p.next()
			won := returns(c.T, "", p.plays().Play, req)
			if won.GetJackpot().GetPrizeMinor() != 5000+bareMinor || won.GetRoundOpen() || won.GetCostMinor() != 100 || won.GetBalanceMinor() != startingMinor-100+won.GetWinMinor() {
				c.Fatalf("%s: the round is {%v}", brand, won)
			}
			p.awaitShown(pools.SeedMinor, false)
			if brand == "lumen" {
				c.until("the casino's credit", func() (any, bool) {
					return c.casino.Entries(), c.casino.BalanceMinor(p.casinoToken) == won.GetBalanceMinor()
				})
			}
			round := returns(c.T, "", p.lobby().ListPlayerRounds, &edgereelv1.ListPlayerRoundsRequest{Wallet: p.wallet, Game: tableGame}).GetRounds()[0]
			if !proto.Equal(round.GetJackpot(), won.GetJackpot()) || round.GetPaidMinor() != won.GetWinMinor() || round.GetCostMinor() != 100 || round.GetResolution() != "" {
				c.Errorf("%s: the history has {%v}", brand, round)
			}
			change := returns(c.T, "", p.lobby().WatchWallet, &edgereelv1.WatchWalletRequest{Wallet: p.wallet, AfterSeq: won.GetPosition().GetWalletSeq() - 1}).GetChanges()[0]
			if !proto.Equal(change.GetJackpot(), won.GetJackpot()) || change.GetBalanceMinor() != won.GetBalanceMinor() {
				c.Errorf("%s: the page is sent {%v}", brand, change)
			}
			p.checkRetries(req, won)
		}
	})
}

// checkRetries repeats a step while the wallet remembers it, only its session, and neither.
func (p *potPlayer) checkRetries(req *edgereelv1.PlayRequest, want *edgereelv1.PlayResponse) {
	for _, age := range []func(){func() {}, func() { p.wins(p.next(), bareMinor) }, func() {
		retried(p.c.T, p.plays().CloseSession, &edgereelv1.CloseSessionRequest{Wallet: p.wallet, Session: p.session})
		p.open(tableGame)
	}} {
		for range 20 {
			age()
		}
		found := returns(p.c.T, "", p.plays().LookUpStep, &edgereelv1.LookUpStepRequest{Wallet: p.wallet, Session: req.GetSession(), Step: req.GetStep()})
		if again := returns(p.c.T, "", p.plays().Play, req); !proto.Equal(again, want) || !proto.Equal(found, want) {
			p.c.Errorf("the retry got {%v} and the lookup {%v}, want {%v}", again, found, want)
		}
	}
}

func TestJackpot_SimultaneousWinnersAndAnAddedShard(t *testing.T) {
	withPots(t, threeRegions, func(c *potCluster) {
		c.setPools("acme", certainGold())
		c.fund("acme", 5000)
		placement := edgereelv1connect.NewPlacementServiceClient(c.publicClient(0, c.admin("sre")))
		goal := &edgereelv1.RebalanceGoal{AddShards: []string{"us-east"}}
		plan := retried(c.T, placement.PlanRebalance, &edgereelv1.PlanRebalanceRequest{Goal: goal})
		retried(c.T, placement.Rebalance, &edgereelv1.RebalanceRequest{Goal: goal, PlanId: plan.GetPlanId(), Person: "sre"})
		var players []*potPlayer
		shards := map[uint32]bool{}
		c.until("players on four shards", func() (any, bool) {
			p := c.newPlayer("acme", regions()[len(players)%3], tableGame)
			players = append(players, p)
			shards[retried(c.T, p.plays().GetWallet, &edgereelv1.GetWalletRequest{Wallet: p.wallet}).GetPosition().GetShard()] = true
			return shards, len(shards) == 4 && len(players) >= 12
		})
		var all sync.WaitGroup
		var prizesMinor atomic.Int64
		for _, p := range players {
			all.Go(func() { prizesMinor.Add(p.spin().GetJackpot().GetPrizeMinor()) })
		}
		all.Wait()
		n := int64(len(players))
		c.awaitAccount(5000+n, 5000+n)
		wins := c.list("acme").GetWins()
		if prizesMinor.Load() != 5000+n*bareMinor || len(wins) != len(players) || wins[n-1].GetPrizeMinor() < 5000+bareMinor {
			c.Fatalf("%d players won %d: %v", n, prizesMinor.Load(), wins)
		}
		for i, earlier := range wins[1:] {
			if earlier.GetToMinor() != wins[i].GetFromMinor() || earlier.GetNumber()+1 != wins[i].GetNumber() {
				c.Errorf("{%v} follows {%v}", wins[i], earlier)
			}
		}
	})
}

func TestJackpot_IsPaidOnceWhereverALeaderDies(t *testing.T) {
	withPots(t, threeRegions, func(c *potCluster) {
		c.setPools("acme", certainGold())
		for i, fatal := range []string{"claimed", "awarding", "recorded", "awarded", "paid"} {
			c.fund("acme", 1000)
			p, victim := c.newPlayer("acme", "us-east", tableGame), make(chan string)
			c.onStep.Store(new(func(ctx context.Context, node, step string) {
				if step == fatal && c.onStep.Swap(nil) != nil {
					victim <- node
					<-ctx.Done()
				}
			}))
			ctx, leave := context.WithCancel(c.Context())
			req, plays := p.next(), p.plays()
			go func() {
				for ; ctx.Err() == nil; <-time.After(time.Second) {
					_, _ = plays.Play(ctx, req)
				}
			}()
			name := <-victim
			leave()
			dead := slices.IndexFunc(c.configs, func(cfg config.Config) bool { return cfg.Node == name })
			c.kill(dead)
			c.via = (dead + 1) % 3
			c.awaitAccount(int64(i+1)*1001, int64(i+1)*1001) // without the player
			if won := p.wins(req, 1000+bareMinor); p.read().GetBalanceMinor() != startingMinor-100+won.GetWinMinor() {
				c.Errorf("after a crash at %q, the round is {%v} and the wallet {%v}", fatal, won, p.read())
			}
			c.revive(dead)
			c.await(c.T, dead, http.StatusOK, "")
		}
	})
}

func TestJackpot_OnlyWinnersWaitForTheRegistry(t *testing.T) {
	withPots(t, registryApart, func(c *potCluster) {
		c.setPools("acme", certainGold())
		c.setPools("rival", pools.Rare("gold", tableGame))
		c.fund("acme", 5000)
		winner, other := c.newPlayer("acme", "us-east", tableGame), c.newPlayer("rival", "us-east", tableGame)
		winner.awaitShown(5000+pools.SeedMinor, false)
		must(c.T, c.nodes[0].Roster().RegistryLog.Snapshot())
		c.kill(0)

		req := winner.next()
		returns(c.T, client.CodeJackpotPending, winner.plays().Play, req)
		returns(c.T, client.CodeJackpotPending, winner.plays().Play, req)
		returns(c.T, client.CodeJackpotPending, winner.plays().LookUpStep, &edgereelv1.LookUpStepRequest{Wallet: winner.wallet, Session: winner.session, Step: 1})
		returns(c.T, client.CodeJackpotBusy, winner.plays().Play, winner.next())
		for range 50 { // enough for a snapshot that has the claim
			returns(c.T, "", other.plays().Play, other.next())
		}
		winner.awaitShown(5000+pools.SeedMinor, true)
		if own, others := c.list("acme"), c.list("rival"); own.GetWaitingClaims() != 1 || others.GetWaitingClaims() != 0 || !slices.Equal(own.GetUnreadShards(), []uint32{1}) {
			c.Errorf("acme sees {%v}, and rival {%v}", own, others)
		}
		c.awaitMetric(1, `jackpot_claim_wait_seconds\S* [1-9]\d`)
		c.awaitMetric(brandEdge, `jackpot_age_seconds\S* [2-9]\d`)
		reloaded := c.goClient().Player(winner.token, winner.wallet)
		session, err := reloaded.Sit(c.Context(), tableGame, "")
		must(c.T, err)
		bet := client.Bet{Mode: "base", StakeMinor: 100}
		if _, err := session.Play(c.Context(), bet); client.CodeOf(err) != client.CodeJackpotBusy {
			c.Errorf("a resumed session plays: %v", err)
		}

		c.kill(1)
		c.revive(1)
		c.revive(0)
		c.awaitAccount(5001, 5001)
		winner.wins(req, 5000+bareMinor)
		other.awaitShown(50+pools.SeedMinor, false)
		if next, err := session.Play(c.Context(), bet); next.GetJackpot().GetPrizeMinor() != bareMinor {
			c.Errorf("the resumed session's next round is {%v}: %v", next, err)
		}
		if shown := returns(c.T, "", reloaded.GetJackpots, &edgereelv1.GetJackpotsRequest{}); len(shown.GetJackpots()) != 1 {
			c.Errorf("the client is shown {%v}", shown)
		}
		c.awaitMetric(1, `jackpot_claims\S* 0`)
	})
}

func TestJackpot_ARestartDoesNotMakeOldPotsFresh(t *testing.T) {
	tier.CI(t)
	withPots(t, threeRegions, func(c *potCluster) {
		c.setPools("acme", certainGold())
		c.fund("acme", 5000)
		p := c.newPlayer("acme", "eu-west", tableGame)
		p.awaitShown(5000+pools.SeedMinor, false)
		must(c.T, c.nodes[2].Roster().RegistryLog.Snapshot())
		c.kill(2)
		c.via = 0
		p.wins(p.next(), 5000+bareMinor)
		c.kill(0)
		c.kill(1)
		<-time.After(time.Minute) // virtual time

		c.revive(2)
		c.via = 2
		if shown := returns(c.T, "", p.lobby().GetJackpots, &edgereelv1.GetJackpotsRequest{}); !shown.GetStale() || !c.list("acme").GetStale() {
			c.Errorf("a pot that has been won is shown as {%v}", shown)
		}
		c.revive(0)
		p.awaitShown(pools.SeedMinor, false)
	})
}

func TestJackpot_OrdinarySpinAddsNoEntry(t *testing.T) {
	withPots(t, registryApart, func(c *potCluster) {
		c.setPools("acme", pools.Rare("gold", tableGame))
		p := c.newPlayer("acme", "us-east", tableGame)
		p.spin()
		c.awaitAccount(1, 0)
		entries := func() uint64 { return c.nodes[0].Roster().RegistryLog.Status().AppliedIndex }
		before, seq := entries(), c.nodes[0].Registry().State().Seq()
		first := c.nodes[1].Group(2).Status().AppliedIndex
		for range 100 { // in less than five virtual seconds
			p.spin()
		}
		last := c.nodes[1].Group(2).Status().AppliedIndex
		p.awaitShown(101+pools.SeedMinor, false)
		counted := entries()
		<-time.After(25 * time.Second) // idle virtual time
		p.awaitShown(101+pools.SeedMinor, false)
		const clockReadings = 5 // a shard also commits those
		if last-first > 100+clockReadings || counted-before > 2 || entries() != counted || c.nodes[0].Registry().State().Seq() != seq {
			c.Errorf("100 spins made %d shard entries and %d registry entries, and %d more while idle", last-first, counted-before, entries()-counted)
		}
	})
}

func TestJackpot_ChangedAndEndedUnderPlay(t *testing.T) {
	withPots(t, registryApart, func(c *potCluster) {
		gold := pools.Rare("gold", tableGame)
		c.setPools("acme", gold)
		var all sync.WaitGroup
		var paidInMinor, ratePPM atomic.Int64
		var stop atomic.Bool
		defer stop.Store(true)
		for _, home := range regions()[:2] {
			p := c.newPlayer("acme", home, tableGame)
			all.Go(func() {
				for !stop.Load() {
					var rate int64
					if terms := c.drew(p.spin()); terms != nil {
						rate = terms.RatePPM
					}
					ratePPM.Store(rate)
					paidInMinor.Add(100 * rate / 1e6)
				}
			})
		}
		change := func(wantPPM int64, to ...*edgereelv1.JackpotPool) {
			c.setPools("acme", to...)
			c.until("the new terms", func() (any, bool) { return ratePPM.Load(), ratePPM.Load() == wantPPM })
		}
		change(10_000, gold)
		gold.Paused = true
		change(0, gold)
		gold.Paused, gold.Tiers[0].RatePpm = false, 20_000
		change(20_000, gold)
		change(0)
		stop.Store(true)
		all.Wait()
		if account := c.awaitAccount(paidInMinor.Load(), 0); !account.GetEnded() {
			c.Errorf("the account is {%v}", account)
		}

		c.setPools("acme", pools.Certain("next", 100, tableGame))
		move := &edgereelv1.JackpotAdjustment{Id: "move", From: potOf("acme", "gold"), To: potOf("acme", "next"), AmountMinor: paidInMinor.Load()}
		for i, name := range []string{"Émile", "émile", "ben", "ben", "cleo"} {
			status := returns(c.T, "", c.goClient().Operator(c.admin("sre")).AdjustJackpot, &edgereelv1.AdjustJackpotRequest{Adjustment: move, Person: name, Reason: "test"}).GetStatus()
			if (status.GetAppliedAtMs() != 0) != (i >= 2) {
				c.Errorf("after approval %d, the adjustment is {%v}", i+1, status)
			}
		}
		p := c.newPlayer("acme", "eu-west", tableGame)
		p.wins(p.next(), paidInMinor.Load()+bareMinor)
	})
}

func TestJackpot_BrandsAreSeparate(t *testing.T) {
	withPots(t, registryApart, func(c *potCluster) {
		for brand, amountMinor := range map[string]int64{"acme": 700, "rival": 900} {
			c.setPools(brand, certainGold())
			c.fund(brand, amountMinor)
		}
		p := c.newPlayer("rival", "us-east", tableGame)
		p.wins(p.next(), 900+bareMinor)
		p.awaitShown(pools.SeedMinor, false)
		c.awaitAccount(700, 0)
		for _, role := range token.BrandRoles() {
			narrow, err := c.issuer(c.T, cluster1, 0).Brand("acme", []string{role}, 0, time.Hour)
			must(c.T, err)
			own := returns(c.T, "", c.brands(narrow).ListJackpots, &edgereelv1.ListJackpotsRequest{})
			if len(own.GetAccounts()) != 1 || len(own.GetAdjustments()) != 1 || strings.Contains(own.String(), "rival") {
				c.Errorf("acme's %s sees {%v}", role, own)
			}
			returns(c.T, "wrong_operator", c.brands(narrow).ListJackpots, &edgereelv1.ListJackpotsRequest{Operator: "rival"})
			returns(c.T, "wrong_role", c.brands(narrow).AdjustJackpot, &edgereelv1.AdjustJackpotRequest{})
		}
		if all := returns(c.T, "", c.goClient().Operator(c.admin("sre")).ListJackpots, &edgereelv1.ListJackpotsRequest{}); len(all.GetJackpots()) != 2 || len(all.GetWins()) != 1 {
			c.Errorf("an administrator sees {%v}", all)
		}
		if onEdge := c.nodes[brandEdge].Registry().State().Pots(); len(onEdge.Book.Recent)+len(onEdge.Book.Last)+len(onEdge.Adjustments) != 0 {
			c.Errorf("the edge has %+v", onEdge)
		}
	})
}

func TestJackpot_FreeAndDemoRoundsTakeNoPart(t *testing.T) {
	withPots(t, registryApart, func(c *potCluster) {
		c.setPools("acme", certainGold())
		p, acme := c.newPlayer("acme", "us-east", tableGame), c.publicClient(0, c.operator("acme"))
		retried(c.T, edgereelv1connect.NewPromotionServiceClient(acme).GrantFreeRounds, &edgereelv1.GrantFreeRoundsRequest{
			Wallet: p.wallet, GrantId: "gift", Games: []string{tableGame}, Currency: "EUR", Rounds: 1, StakeMinor: 100, ExpiresAtMs: time.Now().Add(time.Hour).UnixMilli(),
		})
		free := p.next()
		free.GrantId = "gift"
		p.wins(free, 0)

		launched := retried(c.T, edgereelv1connect.NewLaunchServiceClient(acme).Launch, &edgereelv1.LaunchRequest{Game: tableGame, Currency: "EUR", Mode: "demo"})
		_, code, _ := strings.Cut(launched.GetUrl(), "#code=")
		access := retried(c.T, edgereelv1connect.NewLaunchServiceClient(c.publicClient(0, code)).Redeem, newRedeem()).GetAccess()
		demo := &potPlayer{c: c, player: player{wallet: access.GetWallet(), token: access.GetToken()}}
		demo.open(tableGame)
		demo.wins(demo.next(), 0)
		if shown := returns(c.T, "", demo.lobby().GetJackpots, &edgereelv1.GetJackpotsRequest{}); len(shown.GetJackpots()) != 0 {
			c.Errorf("a demo is shown {%v}", shown)
		}
		p.wins(p.next(), bareMinor)
	})
}

func TestJackpot_HugePrizeInARoundOfSeveralSteps(t *testing.T) {
	tier.CI(t)
	const game, costMinor, hugeMinor = "comet-spins", 7500, 1e12
	withPots(t, func(p *pods) { registryApart(p); p.games = games.All()[1:2] }, func(c *potCluster) {
		c.setPools("acme", pools.Certain("gold", costMinor, game))
		for _, refund := range []bool{false, true} {
			c.fund("acme", hugeMinor)
			p, prizeMinor := c.newPlayer("acme", "eu-west", game), int64(hugeMinor+costMinor/100+pools.SeedMinor)
			req := p.next()
			req.Mode = "buy"
			res := p.wins(req, prizeMinor)
			if round := p.read().GetSessions()[0].GetOpenRound(); round.GetJackpot().GetPrizeMinor() != prizeMinor || round.GetJackpotPending() {
				c.Fatalf("the open round is {%v}", round)
			}
			played := []*edgereelv1.PlayResponse{res}
			for !refund && res.GetRoundOpen() {
				res = p.wins(&edgereelv1.PlayRequest{Wallet: p.wallet, Session: p.session, Step: res.GetStep() + 1, Action: uint32(bits.TrailingZeros32(res.GetNextActions()))}, prizeMinor)
				played = append(played, res)
			}
			wantMinor, ops := res.GetRoundWinMinor()-costMinor, c.operates("acme")
			if refund {
				wantMinor = prizeMinor
				retried(c.T, ops.BlockPlayer, &edgereelv1.BlockPlayerRequest{Player: p.name, Key: "b", Person: "ann", Reason: "test"})
				for _, name := range []string{"ann", "ben"} {
					retried(c.T, ops.ResolveRound, &edgereelv1.ResolveRoundRequest{Wallet: p.wallet, Round: res.GetRound(), Resolution: edgereelv1.Resolution_RESOLUTION_REFUND, Approver: name, Reason: "test"})
				}
			}
			statement := retried(c.T, ops.GetStatement, &edgereelv1.GetStatementRequest{Wallet: p.wallet, Limit: 500})
			var wonMinor, paidMinor int64
			for _, line := range statement.GetLines() {
				wonMinor += line.GetWinMinor() - line.GetCostMinor()
				paidMinor += line.GetPaidMinor() - line.GetCostMinor()
			}
			if statement.GetClosingMinor() != startingMinor+wantMinor || wonMinor != wantMinor || paidMinor != wantMinor {
				c.Errorf("the statement is {%v}, want a gain of %d", statement, wantMinor)
			}
			link, err := c.issuer(c.T, cluster1, 0).RoundLinkBy(token.Claims{Operator: "acme"}, token.RoundLink{Round: res.GetRound()}, time.Minute)
			must(c.T, err)
			linked := retried(c.T, edgereelv1connect.NewRoundLinkServiceClient(c.publicClient(c.via, link)).GetLinkedRound, &edgereelv1.GetLinkedRoundRequest{})
			if expectSteps(c.T, linked, played...); linked.GetEnding().GetPaidMinor() != wantMinor+costMinor || (linked.GetEnding().GetResolution() == "refund") != refund {
				c.Errorf("the round's link ends with {%v}", linked.GetEnding())
			}
		}
	})
}

func TestJackpot_TripsNeitherAlarmNorCanary(t *testing.T) {
	tier.CI(t)
	withPots(t, func(p *pods) { registryApart(p); p.games = games.All()[:1] }, func(c *potCluster) {
		c.setPools("acme", pools.Certain("gold", 100, canaryGame))
		r, p := c.startCanary(), c.newPlayer("acme", "eu-west", canaryGame)
		var gameWinsMinor int64
		for i := range 1000 { // the rounds that a canary's first check needs
			prizeMinor := int64(bareMinor)
			if i < 20 {
				c.fund("acme", 1e12)
				prizeMinor += 1e12
			}
			gameWinsMinor += p.wins(p.next(), prizeMinor).GetWinMinor() - prizeMinor
		}
		c.awaitMetric(0, `canary_rounds\S* 1000`)
		<-time.After(15 * time.Second) // virtual time, in which both watchers run
		if now := c.nodes[0].Registry().State().Release(canaryGame, r.Version); now.Phase != registry.Canary || len(now.Alarms) != 0 {
			c.Errorf("the release is %+v", now)
		}
		if tallies := c.nodes[0].Builds(1, canaryGame).Tallies; !slices.ContainsFunc(tallies, func(t wallet.Tally) bool {
			return t.Digest == wallet.Hash(r.Module) && t.Rounds == 1000 && t.ReturnX1000000 == uint64(gameWinsMinor)*10_000
		}) {
			c.Errorf("the game paid %d, but its tallies are %+v", gameWinsMinor, tallies)
		}
	})
}

// lenientReport allows any RTP up to 300%, so that the game's own luck cannot fail a check.
func (c *potCluster) lenientReport() []byte {
	r, err := gate.ParseReport(report(c.T, 0.48))
	must(c.T, err)
	m := &r.Modes[0]
	m.Exact.RTPWorst, m.Exact.RTPOptimal, m.Declared.MaxWinX = "0", "3", 10_000
	b, err := r.JSON()
	must(c.T, err)
	return b
}

// startCanary gives all rounds to a release with a report, which alarms and canaries need.
func (c *potCluster) startCanary() registry.Release {
	store := func(b []byte) registry.Digest {
		must(c.T, c.nodes[0].Blobs().Put(sha256.Sum256(b), int64(len(b)), bytes.NewReader(b)))
		return sha256.Sum256(b)
	}
	wasm, _ := rebuilt(c.T, canaryGame, "canary")
	r, key := *c.nodes[0].Registry().State().Releases(canaryGame)[0], bytes.Repeat([]byte{8}, 32)
	r.Version, r.KeyID, r.Module, r.ModuleBytes = "1.0.77", registry.KeyID(key), store(wasm), int64(len(wasm))
	r.Envelope, r.ParSheet = store([]byte("envelope")), store(c.games[0].Par)
	for _, op := range []registry.Op{
		{Person: "ann", AddKey: &registry.AddKey{Studio: releases.BuiltinStudio, PublicKey: key}},
		{ID: "push", Person: "ann", Draft: &registry.DraftOp{Release: r}},
		{Person: "ann", Verdict: &registry.Verdict{Game: r.Game, Version: r.Version, Attempt: "push", Passed: true, Report: store(c.lenientReport())}},
		{Person: "ben", Move: &registry.Move{Game: r.Game, Version: r.Version, To: registry.Approved}},
		{Person: "ben", Move: &registry.Move{Game: r.Game, Version: r.Version, To: registry.Canary, ShareX10000: wallet.ShareAll}},
	} {
		_, err := c.nodes[0].Registry().Submit(c.Context(), op)
		must(c.T, err)
	}
	c.until("the canary", func() (any, bool) { return nil, c.nodes[0].Builds(1, canaryGame).Canary != nil })
	return r
}
