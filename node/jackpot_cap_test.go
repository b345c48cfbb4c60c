package node_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/pools"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/wallet"
)

// A round of 100 adds 1 to the pool of cappedGold.
const goldCapMinor = 100 + pools.SeedMinor

func cappedGold() *edgereelv1.JackpotPool {
	gold := certainGold()
	gold.Tiers[0].OddsMinor, gold.Tiers[0].CapMinor = 0, goldCapMinor
	return gold
}

// awaitKnown waits until the leaders of acme's shards know of the given contributions from elsewhere.
func (c *potCluster) awaitKnown(othersMinor int64) {
	c.until("every shard's reading", func() (any, bool) {
		var known []int64
		for _, n := range c.nodes {
			for shard := range uint32(len(c.configs[0].Shards)) {
				if g := n.Group(shard + 1); g != nil && g.Leads() {
					g.View(func(s *wallet.Shard) { known = append(known, s.CappedPots()[0].Reading.OthersMinor) })
				}
			}
		}
		return known, len(known) == len(c.configs[0].Shards) && slices.Min(known) >= othersMinor
	})
}

func (p *potPlayer) jackpotLines() (n int) {
	for _, line := range retried(p.c.T, p.c.operates("acme").GetStatement, &edgereelv1.GetStatementRequest{Wallet: p.wallet, Limit: 500}).GetLines() {
		if line.GetKind() == "pay_jackpot" {
			n++
		}
	}
	return n
}

func TestJackpot_DropsByItsCap(t *testing.T) {
	withPots(t, registryApart, func(c *potCluster) {
		c.setPools("acme", cappedGold())
		c.fund("acme", 130)
		p := c.newPlayer("acme", "us-east", tableGame)
		p.awaitShown(goldCapMinor, false)
		c.awaitKnown(130)
		var claims atomic.Int64
		c.onStep.Store(new(func(_ context.Context, _, step string) {
			if step == "claimed" {
				claims.Add(1)
			}
		}))
		p.wins(p.next(), goldCapMinor)
		fundMinor, wins := int64(31), 1
		for range 120 {
			// A round is decided without its own contribution, but with that of a winner below the cap.
			decidedMinor := pools.SeedMinor + fundMinor + int64(min(wins-1, 1))
			fundMinor++
			switch res := p.spin(); {
			case res.GetJackpot().GetPrizeMinor() == pools.SeedMinor+fundMinor:
				fundMinor, wins = 0, wins+1
			case res.GetJackpot() != nil || res.GetRoundOpen() || fundMinor == 100 || res.GetJackpotPotMinor() != decidedMinor:
				c.Fatalf("with %d in the pot, the round is {%v}", fundMinor, res)
			}
		}
		c.awaitAccount(251, 251-fundMinor)
		if lines := p.jackpotLines(); claims.Load() != int64(wins) || lines != wins {
			c.Errorf("%d prizes needed %d claims and %d lines", wins, claims.Load(), lines)
		}
	})
}

func TestJackpot_OnlyOneOfSimultaneousClaimsGetsAFullPot(t *testing.T) {
	withPots(t, threeRegions, func(c *potCluster) {
		c.setPools("acme", cappedGold())
		var players []*potPlayer
		for _, region := range regions() {
			players = append(players, c.newPlayer("acme", region, tableGame))
		}
		c.fund("acme", 100)
		c.awaitKnown(100)
		var all sync.WaitGroup
		var full atomic.Int64
		for _, p := range players {
			all.Go(func() {
				res := p.spin()
				prizeMinor := res.GetJackpot().GetPrizeMinor() // about one later claim in fifty wins the new pot
				if prizeMinor > 5 {
					full.Add(prizeMinor)
				}
				if res.GetRoundOpen() || p.jackpotLines() != int(min(prizeMinor, 1)) || res.GetPosition().GetWalletSeq() != p.read().GetWalletSeq() {
					c.Errorf("the round is {%v}", res)
				}
			})
		}
		all.Wait()
		if full.Load() != goldCapMinor {
			c.Errorf("the full pot paid %d", full.Load())
		}
	})
}

// Under cap rule 2, the frequent tier would leave the full pot one round in 400. Under rule 3, the
// chance that 100 rounds miss it is below 1e-20.
func TestJackpot_AFullPotDropsBesideAFrequentTier(t *testing.T) {
	withPots(t, threeRegions, func(c *potCluster) {
		gold := cappedGold()
		gold.Tiers[0].CapMinor = 40_000 + pools.SeedMinor
		gold.Tiers = append(gold.Tiers, &edgereelv1.JackpotTier{Name: "mini", RatePpm: 10_000, SeedMinor: 1, CapMinor: 101})
		c.setPools("acme", gold)
		c.fund("acme", 40_000)
		c.awaitKnown(40_000)
		p := c.newPlayer("acme", "us-east", tableGame)
		for range 100 {
			if p.spin().GetJackpot().GetPrizeMinor() == gold.GetTiers()[0].GetCapMinor() {
				return
			}
		}
		c.Error("the full pot has not dropped")
	})
}

func TestJackpot_DisplayNamesReachPlayersButNoJournal(t *testing.T) {
	withPots(t, registryApart, func(c *potCluster) {
		const name = "Glückstopf"
		gold := certainGold()
		gold.Tiers[0].DisplayName = name
		c.setPools("acme", gold)
		p := c.newPlayer("acme", "us-east", tableGame)
		gold.Tiers[0].DisplayName, gold.Name = "", "Saved by v0.5.0"
		c.setPools("acme", gold)
		for _, c.via = range []int{0, 1, 2, brandEdge} {
			c.until("the session's rules with the name", func() (any, bool) {
				pool := p.read().GetSessions()[0].GetRules().GetJackpot().GetPool()
				return pool, pool.GetName() == gold.GetName() && pool.GetTiers()[0].GetDisplayName() == name
			})
		}
		profiles := 0
		for _, n := range c.nodes {
			for _, shard := range n.Shards() {
				j := n.Journal(shard)
				if j == nil {
					continue
				}
				last, _ := j.Last()
				must(c.T, j.Scan(1, last, func(r journal.Record) error {
					if profile, err := wallet.DecodeOperator(r.Input); err == nil && len(profile.Jackpots()) > 0 {
						if profiles++; wallet.VersionOf(profile) > 8 {
							c.Errorf("a verifier of v0.5.0 cannot read record %d of shard %d: %+v", r.Seq, shard, profile.Settings)
						}
					}
					return nil
				}))
			}
		}
		if profiles == 0 {
			c.Error("no journal has the pool")
		}
	})
}

func (c *potCluster) spreadOut() {
	for _, link := range [][3]int{{0, 1, 80}, {0, 2, 120}, {1, 2, 190}} {
		c.network.SetLink(c.configs[link[0]].Node, c.configs[link[1]].Node, simnet.Path{Delay: time.Duration(link[2]) * time.Millisecond / 2})
	}
	<-time.After(30 * time.Second) // the timeouts follow the round trips
}

// crowdWaits has each of the crowd stake 5.00 every 2.5 s, and the neighbour win every 3 s. It returns
// the p99 of the rounds without a prize, and the neighbour's longest wait, in virtual time.
func (c *potCluster) crowdWaits(crowd []*potPlayer, neighbour *potPlayer, lasts time.Duration) (losing, winning time.Duration) {
	var all sync.WaitGroup
	waits, end := make([][]time.Duration, len(crowd)+1), time.Now().Add(lasts)
	for i, p := range append([]*potPlayer{neighbour}, crowd...) {
		all.Go(func() {
			<-time.After(time.Duration(i) * 2500 * time.Millisecond / time.Duration(len(crowd)))
			for began := time.Now(); began.Before(end); began = time.Now() {
				req, cycle := p.next(), 3*time.Second
				if p != neighbour {
					req.StakeMinor, cycle = 500, 2500*time.Millisecond
				}
				if res := retried(c.T, p.plays().Play, req); p == neighbour || res.GetJackpot() == nil {
					waits[i] = append(waits[i], time.Since(began))
				}
				<-time.After(cycle - time.Since(began))
			}
		})
	}
	all.Wait()
	lost := slices.Sorted(slices.Values(slices.Concat(waits[1:]...)))
	return lost[len(lost)*99/100], slices.Max(waits[0])
}

// The first two tiers have the same mean odds and RTP. The third makes ten claims a second.
func TestLong_NobodyQueuesBehindClaims(t *testing.T) {
	tier.Long(t)
	withPots(t, threeRegions, func(c *potCluster) {
		c.setPools("rival", pools.Certain("sure", 100, tableGame))
		neighbour := c.newPlayer("rival", "ap-south", tableGame)
		var crowd []*potPlayer
		for range 200 {
			crowd = append(crowd, c.newPlayer("acme", "ap-south", tableGame))
		}
		c.spreadOut()
		var usualLosing, usualWinning time.Duration
		for i, terms := range []*edgereelv1.JackpotTier{
			{Name: "control", RatePpm: 5000, SeedMinor: 2500, OddsMinor: 250_000},
			{Name: "capped", RatePpm: 5000, SeedMinor: 2500, CapMinor: 5000},
			{Name: "frequent", RatePpm: 5000, SeedMinor: 40, OddsMinor: 4000},
		} {
			c.setPools("acme", &edgereelv1.JackpotPool{Id: fmt.Sprint("pool", i), Currency: "EUR", Games: []string{tableGame}, Tiers: []*edgereelv1.JackpotTier{terms}})
			losing, winning := c.crowdWaits(crowd, neighbour, time.Minute)
			c.Logf("%s: p99 of losing spins %s; the other brand's winner waits up to %s", terms.GetName(), losing, winning)
			if i == 0 {
				usualLosing, usualWinning = losing, winning
			} else if losing > usualLosing*6/5 {
				c.Error("losing spins take more than 1.2 times as long as in the control")
			} else if winning > usualWinning*3/2 { // this maximum of few wins varies from 1.0 to 1.33 times the control
				c.Error("the winner waits more than 1.5 times as long as in the control")
			}
		}
	})
}

func TestJackpot_AWinnerWaitsOnlyForTheRegistrysElection(t *testing.T) {
	withPots(t, threeRegions, func(c *potCluster) {
		c.setPools("acme", certainGold())
		leader := slices.IndexFunc(c.nodes, func(n *node.Node) bool { return n.Registry().Leads() })
		c.via = (leader + 1) % 3
		p := c.newPlayer("acme", regions()[c.via], tableGame)
		p.wins(p.next(), bareMinor)
		c.network.Down(c.configs[leader].Node)
		paid := make(chan time.Time)
		go func() { p.spin(); paid <- time.Now() }()
		for !c.nodes[c.via].Registry().Leads() && !c.nodes[(leader+2)%3].Registry().Leads() {
			<-time.After(10 * time.Millisecond)
		}
		elected := time.Now()
		if after := (<-paid).Sub(elected); after > 300*time.Millisecond {
			c.Errorf("the prize came %s of virtual time after the election", after)
		}
	})
}

// The registry counts contributions only every few seconds.
func TestJackpot_APotThatHasJustEndedGetsNoNewTerms(t *testing.T) {
	withPots(t, registryApart, func(c *potCluster) {
		p := c.newPlayer("acme", "us-east", tableGame)
		for via := range c.nodes {
			c.via = via
			ending, easy := pools.Rare(fmt.Sprint("pool-", via), tableGame), cappedGold()
			easy.Id = ending.GetId()
			c.setPools("acme", ending)
			p.spin()
			if _, err := c.brands(c.operator("acme")).SetBrand(c.Context(), pools.Set()); err == nil || !strings.Contains(err.Error(), "would remove them") {
				c.Errorf("node %d answers the omission of a funded tier with %v", via, err)
			}
			c.setPools("acme")
			if _, err := c.brands(c.operator("acme")).SetBrand(c.Context(), pools.Set(easy)); err == nil || !strings.Contains(err.Error(), "has ended with") {
				c.Errorf("node %d answers the new terms with %v", via, err)
			}
		}
	})
}

func TestJackpot_ANewTierWaitsForEveryShard(t *testing.T) {
	withPots(t, registryApart, func(c *potCluster) {
		running := pools.Rare("running", tableGame)
		running.Currency = "USD"
		c.setPools("acme", running, pools.Rare("gold", tableGame))
		c.newPlayer("acme", "us-east", tableGame).spin()
		c.setPools("acme", running)
		c.network.Down(c.configs[1].Node)
		for _, c.via = range []int{0, brandEdge} {
			_, err := c.brands(c.operator("acme")).SetBrand(c.Context(), pools.Set(running, cappedGold()))
			if api.DetailOf(err).GetEffect() != edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE || !strings.Contains(err.Error(), "shards [2] did not respond") {
				c.Errorf("node %d answers the new tier with %v", c.via, err)
			}
		}
		running.Paused = true
		_, _ = c.brands(c.operator("acme")).SetBrand(c.Context(), pools.Set(running)) // the lost shard cannot confirm it
		if stored := c.nodes[0].Registry().State().Operator("acme").Jackpots(); len(stored) != 1 || !stored[0].Paused {
			c.Errorf("after a pause, the registry has %+v", stored)
		}
	})
}

// The registry's leader waits for the silent voter, which makes the count slower than other calls.
func TestJackpot_TiersChangeWhileADistantRegionIsSilent(t *testing.T) {
	tier.CI(t)
	withPots(t, threeRegions, func(c *potCluster) {
		c.spreadOut()
		leader := slices.IndexFunc(c.nodes, func(n *node.Node) bool { return n.Registry().Leads() })
		c.via = (leader + 1) % 3
		c.setPools("acme", pools.Rare("gold", tableGame))
		p := c.newPlayer("acme", regions()[c.via], tableGame)
		p.spin()
		c.awaitAccount(1, 0) // the next regular count is seconds away
		p.spin()
		c.setPools("acme")
		c.network.Down(c.configs[(leader+2)%3].Node)
		var err error
		c.until("a final answer", func() (any, bool) {
			_, err = c.brands(c.operator("acme")).SetBrand(c.Context(), pools.Set(cappedGold()))
			return err, api.DetailOf(err).GetEffect() != edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE
		})
		if err == nil || !strings.Contains(err.Error(), "has ended with 0.02 EUR") {
			c.Errorf("the ended pot's new terms were answered with %v", err)
		}
		if _, err := c.brands(c.operator("acme")).SetBrand(c.Context(), pools.Set(pools.Rare("silver", tableGame))); err != nil {
			c.Errorf("a new pool was answered with %v", err)
		}
	})
}
