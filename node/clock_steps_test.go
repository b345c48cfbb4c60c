package node_test

import (
	"crypto/rand"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/mesh/clustertime"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
)

const (
	steppedCycle = 2500 * time.Millisecond
	// untilCompared is enough for a leader's next comparison of the clocks.
	untilCompared = 62 * time.Second
)

// steppedCluster has one shard, and players who started before its clocks were corrected.
type steppedCluster struct {
	*potCluster

	ahead                    [3]atomic.Int64
	launched, seamless, demo *potPlayer
}

func TestClocksCorrected(t *testing.T) {
	tier.CI(t)
	for name, test := range map[string]struct {
		ahead   time.Duration
		correct func(c *steppedCluster)
	}{
		"by seconds, at once": {9 * time.Second, func(c *steppedCluster) {
			c.setClocks(0, 0, 1, 2)
			c.checkAfter(untilCompared)
		}},
		"by minutes, with a failover and restarts": {20 * time.Minute, func(c *steppedCluster) {
			c.setClocks(0, 0, 1, 2)
			dead := c.killLeader()
			c.checkAfter(2 * clustertime.Interval)
			c.kill((dead + 1) % 3)
			c.kill((dead + 2) % 3)
			for i := range c.nodes {
				c.revive(i)
			}
			c.checkAfter(2 * clustertime.Interval)
			// A demo lives in its leader's memory, so it would not survive this transfer.
			c.until("leadership at home", func() (any, bool) { return c.nodes[0].Group(1).Leader(), c.nodes[0].Group(1).Leads() })
		}},
		"one by one, with a region down": {5 * time.Minute, func(c *steppedCluster) {
			dead := c.killLeader()
			c.setClocks(0, (dead+1)%3)
			c.checkAfter(2 * clustertime.Interval)
			c.setClocks(0, (dead+2)%3)
			c.checkAfter(untilCompared)
		}},
		"by hours, one by one": {2 * time.Hour, func(c *steppedCluster) {
			c.setClocks(0, 0)
			c.checkAfter(2 * clustertime.Interval)
			c.setClocks(0, 1)
			c.checkAfter(2 * clustertime.Interval)
			c.setClocks(0, 2)
			c.checkAfter(untilCompared)
		}},
		"forwards": {0, func(c *steppedCluster) {
			c.setClocks(5*time.Minute, 0, 1, 2)
			c.checkAfter(untilCompared)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			c := &steppedCluster{}
			c.setClocks(test.ahead, 0, 1, 2)
			withPots(t, func(p *pods) { c.installClocks(t, p) }, func(pots *potCluster) {
				c.potCluster = pots
				c.seatPlayers()
				test.correct(c)
				c.checkDates()
			})
		})
	}
}

func (c *steppedCluster) installClocks(t *testing.T, p *pods) {
	for _, cfg := range p.configs {
		id := transport.Identity{Cluster: cluster1, Region: cfg.Region, Node: cfg.Node, Role: transport.RoleNode}
		p.issue(t, p.authority, filepath.Join(p.dir, cfg.Node), id, 20*time.Hour)
	}
	others := p.options
	p.options = func(opts *node.Options) {
		others(opts)
		i := slices.Index(regions(), opts.Config.Region)
		opts.Now = func() time.Time { return c.clockOf(i) }
	}
}

func (c *steppedCluster) clockOf(i int) time.Time {
	return time.Now().Add(time.Duration(c.ahead[i].Load()))
}

func (c *steppedCluster) setClocks(ahead time.Duration, indexes ...int) {
	for _, i := range indexes {
		c.ahead[i].Store(int64(ahead))
	}
}

func (c *steppedCluster) killLeader() (dead int) {
	c.until("a leader", func() (any, bool) {
		dead = slices.IndexFunc(c.nodes[:], func(n *node.Node) bool { return n.Group(1).Leads() })
		return dead, dead >= 0
	})
	c.kill(dead)
	c.via = (dead + 1) % 3
	return dead
}

func (c *steppedCluster) seatPlayers() {
	for _, brand := range []string{"acme", "lumen"} {
		retried(c.T, c.brands(c.admin("sre")).SetBrand, &setBrand{Operator: brand, MinCycleMs: new(steppedCycle.Milliseconds()), Reason: "test"})
		c.setPools(brand, certainGold())
	}
	c.launched, c.seamless, c.demo = c.newPlayer("acme", "eu-west", tableGame), c.newPlayer("lumen", "eu-west", tableGame), &potPlayer{c: c.potCluster}
	c.demo.name = "the demo"
	for range 18 { // the wallet forgets a code that expires after the next ones
		c.launched.token = c.launch("real").GetToken()
		<-time.After(100 * time.Millisecond) // at most 16 codes may expire in the same second
	}
}

// launch redeems a new code, and checks that it works only once.
func (c *steppedCluster) launch(mode string) *edgereelv1.GameAccess {
	req := &edgereelv1.LaunchRequest{Player: c.launched.name, Currency: "EUR", Game: tableGame, Mode: mode}
	launched := retried(c.T, edgereelv1connect.NewLaunchServiceClient(c.publicClient(c.via, c.operator("acme"))).Launch, req)
	_, code, _ := strings.Cut(launched.GetUrl(), "#code=")
	redeem := edgereelv1connect.NewLaunchServiceClient(c.publicClient(c.via, code)).Redeem
	access := retried(c.T, redeem, newRedeem()).GetAccess()
	if mode == "real" {
		returns(c.T, "code_used", redeem, newRedeem())
	}
	return access
}

// checkAfter lets virtual time pass, and then makes every kind of call.
func (c *steppedCluster) checkAfter(pause time.Duration) {
	<-time.After(pause)
	c.launch("real")
	retried(c.T, c.operates("acme").Deposit, &edgereelv1.DepositRequest{Wallet: c.launched.wallet, TransactionId: rand.Text(), AmountMinor: 1, Currency: "EUR"})
	for _, p := range []*potPlayer{c.launched, c.seamless} {
		if won := c.playTwice(p); won.GetJackpot().GetPrizeMinor() == 0 {
			c.Errorf("%s has won no jackpot: %v", p.name, won)
		}
	}
}

// playTwice plays two rounds as fast as the cluster allows.
func (c *steppedCluster) playTwice(p *potPlayer) (res *edgereelv1.PlayResponse) {
	var sent [2]time.Time
	for i := range sent {
		req := p.next()
		c.until("a round of "+p.name, func() (any, bool) {
			var err error
			sent[i] = time.Now()
			res, err = p.plays().Play(c.Context(), req)
			return err, err == nil
		})
	}
	if time.Since(sent[0]) < steppedCycle || sent[1].Sub(sent[0]) > 2*steppedCycle {
		c.Errorf("the rounds of %q are %s apart", p.name, sent[1].Sub(sent[0]))
	}
	return res
}

// checkDates tests what must follow the corrected clocks, even if shard time is ahead of them.
func (c *steppedCluster) checkDates() {
	p, ops := c.launched, c.operates("acme")
	p.token = retried(c.T, ops.IssuePlayerToken, &edgereelv1.IssuePlayerTokenRequest{Player: p.name, Wallet: p.wallet, TtlSeconds: 5}).GetToken()
	req := p.next()
	retried(c.T, p.plays().Play, req)
	<-time.After(5 * time.Second)
	returns(c.T, "", p.plays().Play, req)
	returns(c.T, "token_expired", p.plays().Play, p.next())

	demo := c.launch("demo")
	c.demo.wallet, c.demo.token = demo.GetWallet(), demo.GetToken()
	c.demo.open(tableGame)
	c.playTwice(c.demo)

	until := c.clockOf(c.via).Add(3 * time.Second)
	retried(c.T, ops.BlockPlayer, &edgereelv1.BlockPlayerRequest{Player: p.name, Key: "pause", Person: "ann", Reason: "test", UntilMs: until.UnixMilli()})
	c.launch("real")
	if late := c.clockOf(c.via).Sub(until); late < -250*time.Millisecond || late > 2*time.Second {
		c.Errorf("the block ended %s after its term", late)
	}
}
