package node_test

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/pools"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// handoverBound is how long a dead link may hold up calls (PROTOCOL 32).
const handoverBound = 12 * time.Second

func TestDeadLink_EveryVoterServes(t *testing.T) {
	tier.CI(t)
	for _, link := range []struct {
		a, b   int
		oneWay bool
	}{{0, 1, false}, {1, 2, false}, {2, 0, false}, {0, 2, true}} {
		t.Run(fmt.Sprintf("%+v", link), func(t *testing.T) {
			withLinks(t, threeRegions, func(c linkCluster) {
				c.moveRegistry(link.a)
				c.via = link.b
				winner := c.newPlayer("acme", regions()[link.b], tableGame)
				defer c.watchReadiness()()
				if c.cut(link.a, link.b); link.oneWay {
					c.network.Heal(c.name(link.b), c.name(link.a))
				}
				bound := time.Now().Add(handoverBound)
				if winner.wins(winner.next(), bareMinor); time.Now().After(bound) {
					c.Errorf("the winner was paid %s too late", time.Since(bound))
				}
				c.Logf("the winner waited %s", handoverBound-time.Until(bound))
				<-time.After(time.Until(bound))
				c.wantNoLeaderAt(link.a, link.b)
				c.keepsLeaders(func() { c.visitAll(0, 1, 2) })
				c.heal(link.a, link.b)
				c.awaitHome()
			})
		})
	}
}

// us-east-2 shares no group with eu-west-1, but forwards calls to it.
func TestDeadLink_BetweenVotersOfDifferentShards(t *testing.T) {
	tier.CI(t)
	const euWest1, usEast2, edge = 0, 4, 5
	withLinks(t, func(p *pods) { fiveVotersAndAnEdge(t, p) }, func(c linkCluster) {
		c.moveRegistry(euWest1)
		defer c.watchReadiness()()
		c.cut(euWest1, usEast2)
		<-time.After(handoverBound)
		c.wantNoLeaderAt(euWest1, usEast2)
		c.keepsLeaders(func() { c.visitAll(euWest1, usEast2, edge) })
		c.heal(euWest1, usEast2)
		c.awaitHome()
	})
}

func TestDeadLink_FlappingMovesLeadersOnce(t *testing.T) {
	tier.CI(t)
	withLinks(t, threeRegions, func(c linkCluster) {
		flap := func() {
			for range 3 {
				c.cut(0, 2)
				<-time.After(5 * time.Second)
				c.heal(0, 2)
				<-time.After(5 * time.Second)
			}
		}
		flap()
		c.keepsLeaders(flap)
		c.cut(0, 2)
		c.visitAll(0)
	})
}

// The ends of the link must be able to lead as soon as they are the quorum.
func TestDeadLink_HealsAsTheThirdVoterFails(t *testing.T) {
	tier.CI(t)
	withLinks(t, threeRegions, func(c linkCluster) {
		c.cut(0, 2)
		<-time.After(handoverBound)
		c.heal(0, 2)
		c.kill(1)
		<-time.After(5 * time.Second)
		c.visitAll(0)
	})
}

// The clocks now show a time before the voters met, which must not make them look unhealthy.
func TestDeadLink_AfterTheClocksWereSetBack(t *testing.T) {
	tier.CI(t)
	clocks := &steppedCluster{}
	clocks.setClocks(20*time.Minute, 0, 1, 2)
	withLinks(t, func(p *pods) { clocks.installClocks(t, p) }, func(c linkCluster) {
		clocks.setClocks(0, 0, 1, 2)
		c.cut(0, 2)
		<-time.After(handoverBound)
		c.wantNoLeaderAt(0, 2)
	})
}

func TestDeadLink_LostRegionIsNone(t *testing.T) {
	tier.CI(t)
	withLinks(t, threeRegions, func(c linkCluster) {
		for _, outage := range []time.Duration{8 * time.Second, 3 * time.Second, 5 * time.Second} {
			c.network.Isolate(c.name(2))
			if <-time.After(outage); outage > 4*time.Second {
				if code, _ := c.probe(2); code == http.StatusOK {
					c.Errorf("a voter is ready after %s without any link", outage)
				}
			}
			c.network.Rejoin(c.name(2))
			<-time.After(4 * time.Second)
		}
		for i, log := range c.logs {
			if strings.Contains(log.String(), "cannot reach running voters") {
				c.Errorf("%s has found a dead link", c.name(i))
			}
		}
	})
}

// No voter can take over, because the third one has too little disk space.
func TestDeadLink_UnreadyWithoutAHandover(t *testing.T) {
	tier.CI(t)
	withPods(t, 3, func(t *testing.T, p *pods) {
		p.options = func(opts *node.Options) {
			if opts.Config.Node == p.configs[1].Node {
				opts.FreeBytes = func(string) (free, size uint64, err error) { return 500 << 20, 100_000 << 20, nil }
			}
		}
		p.start(t, 0, 1, 2)
		c := linkCluster{&potCluster{pods: p, T: t}}
		c.sendHome()
		c.cut(0, 2)
		<-time.After(handoverBound)
		p.await(t, 2, http.StatusServiceUnavailable, "no leader")
		if leader := p.leader(t); leader != 0 {
			t.Errorf("node %d leads", leader)
		}
	})
}

// linkCluster runs on the profile continents, with its leaders at home. Every round wins a jackpot.
type linkCluster struct{ *potCluster }

func withLinks(t *testing.T, layOut func(*pods), test func(linkCluster)) {
	t.Helper()
	withPots(t, func(p *pods) {
		layOut(p)
		for a, from := range p.configs {
			for b, to := range p.configs {
				if from.Region != to.Region {
					p.network.SetPath(from.Node, to.Node, continents.Path(a%3, b%3))
				}
			}
		}
	}, func(pots *potCluster) {
		c := linkCluster{pots}
		c.setPools("acme", pools.Certain("gold", 100, tableGame))
		c.sendHome()
		test(c)
	})
}

// fiveVotersAndAnEdge adds eu-west-2 and us-east-2, which vote in one shard, and the edge ap-south-2.
func fiveVotersAndAnEdge(t *testing.T, p *pods) {
	t.Helper()
	threeRegions(p)
	peers, shards := slices.Clone(p.configs[0].Peers), p.configs[0].Shards
	shards[1].Voters = []string{"eu-west-2", "us-east-2", "ap-south-1"}
	for _, cfg := range p.configs[:3] {
		cfg.Node = cfg.Region + "-2"
		dir, addr := filepath.Join(p.dir, cfg.Node), fmt.Sprintf("%s:%d", p.network.AddHost(cfg.Node), nodes.Port)
		p.issue(t, p.authority, dir, transport.Identity{Cluster: cluster1, Region: cfg.Region, Node: cfg.Node, Role: transport.RoleNode}, time.Hour)
		cfg.Identity.Cert, cfg.Identity.Key = filepath.Join(dir, transport.CertFile), filepath.Join(dir, transport.KeyFile)
		cfg.Data, cfg.Addresses.Mesh, cfg.Addresses.Public = filepath.Join(dir, "data"), addr, addr
		peers = append(peers, config.Peer{Node: cfg.Node, Region: cfg.Region, Mesh: addr, Public: addr})
		p.configs, p.nodes, p.ready, p.logs = append(p.configs, cfg), append(p.nodes, nil), append(p.ready, nil), append(p.logs, nil)
	}
	p.configs[5].Roles = []config.Role{config.RoleEdge}
	for i := range p.configs {
		p.configs[i].Peers, p.configs[i].Shards = peers, shards
	}
}

func (c linkCluster) name(i int) string { return c.configs[i].Node }

func (c linkCluster) cut(a, b int) {
	c.network.Cut(c.name(a), c.name(b))
	c.network.Cut(c.name(b), c.name(a))
}

func (c linkCluster) heal(a, b int) {
	c.network.Heal(c.name(a), c.name(b))
	c.network.Heal(c.name(b), c.name(a))
}

func (c linkCluster) moveRegistry(to int) {
	c.Helper()
	c.until("the registry's leader", func() (any, bool) {
		for i, n := range c.nodes {
			if i != to && n.Registry().Leads() {
				return n.GiveRegistryTo(c.Context(), c.name(to)), false
			}
		}
		return nil, c.nodes[to].Registry().Leads()
	})
}

// sendHome saves the wait for the nodes' own transfers.
func (c linkCluster) sendHome() {
	c.Helper()
	for _, s := range c.configs[0].Shards {
		home := s.Voters[slices.Index(regions(), s.Home)]
		c.until("a leader at home", func() (any, bool) {
			for i, n := range c.nodes {
				if g := n.Group(s.ID); g != nil && g.Leads() && c.name(i) != home {
					return g.GiveTo(c.Context(), home), false
				}
			}
			return nil, c.nodes[2].Group(s.ID).Leader() == home
		})
	}
	<-time.After(3 * time.Second) // the voters' reports now show those leaders
}

// awaitHome asks ap-south-1, which has every shard.
func (c linkCluster) awaitHome() {
	c.Helper()
	poll.Schedule{Limit: 30 * time.Second, Interval: time.Second}.Until(c.T, "leaders at home", func() bool {
		return !slices.ContainsFunc(c.configs[2].Shards, func(s config.Shard) bool { return !strings.HasPrefix(c.nodes[2].Group(s.ID).Leader(), s.Home) })
	})
}

func (c linkCluster) wantNoLeaderAt(ends ...int) {
	c.Helper()
	for _, i := range ends {
		if n := c.nodes[i]; n.Registry().Leads() || slices.ContainsFunc(n.Shards(), func(id uint32) bool { return n.Group(id).Leads() }) {
			c.Errorf("%s still leads a shard or the registry", c.name(i))
		}
	}
}

// keepsLeaders repeats an action for longer than leadership needs to go home, and
// fails if there was an election.
func (c linkCluster) keepsLeaders(action func()) {
	c.Helper()
	terms := func() string {
		all := c.nodes[2].Registry().Leader()
		for _, s := range c.configs[2].Shards {
			st := c.nodes[2].Group(s.ID).Status()
			all += fmt.Sprintf(", %s in term %d", st.Leader, st.Term)
		}
		return all
	}
	before := terms()
	for began := time.Now(); time.Since(began) < 20*time.Second; {
		action()
	}
	if after := terms(); after != before {
		c.Errorf("the leaders were %s, and are now %s", before, after)
	}
}

// watchReadiness fails the test if a node is unready before stop is called.
func (c linkCluster) watchReadiness() (stop func()) {
	ctx, cancel := context.WithCancel(c.Context())
	var watching sync.WaitGroup
	for i := range c.nodes {
		watching.Go(func() {
			for began := time.Now(); wait.For(ctx, 200*time.Millisecond); {
				if code, body := c.probe(i); code != http.StatusOK {
					c.Errorf("%s is not ready after %s: %s", c.name(i), time.Since(began), body)
					return
				}
			}
		})
	}
	return func() { cancel(); watching.Wait() }
}

// visitAll sends a new player of each region to each of the given nodes. No call is retried.
func (c linkCluster) visitAll(through ...int) {
	c.Helper()
	for _, c.via = range through {
		for _, home := range regions() {
			c.players++
			p, ops := &potPlayer{c: c.potCluster, player: player{name: fmt.Sprint("visitor-", c.players)}}, c.operates("acme")
			p.wallet = returns(c.T, "", ops.OpenWallet, &edgereelv1.OpenWalletRequest{Player: p.name, Currency: "EUR", HomeRegion: home}).GetWallet().GetWallet()
			returns(c.T, "", ops.Deposit, &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: p.name, AmountMinor: 100, Currency: "EUR"})
			p.token = c.enter(p.name).GetToken()
			p.session = returns(c.T, "", p.plays().OpenSession, &edgereelv1.OpenSessionRequest{Wallet: p.wallet, Game: tableGame, Key: "visit", ClientSeed: "luck"}).GetSession().GetSession()
			if res := returns(c.T, "", p.plays().Play, p.next()); res.GetJackpot().GetPrizeMinor() != bareMinor {
				c.Errorf("got {%v}, want a prize of %d", res, bareMinor)
			}
			returns(c.T, "", ops.BlockPlayer, &edgereelv1.BlockPlayerRequest{Player: p.name, Key: p.name, Person: "ann", Reason: "test"})
			returns(c.T, "player_blocked", c.launches(c.operator("acme")).Launch, realLaunch(p.name, tableGame))
		}
	}
}

func (c linkCluster) launches(bearer string) edgereelv1connect.LaunchServiceClient {
	return edgereelv1connect.NewLaunchServiceClient(c.publicClient(c.via, bearer))
}

func (c linkCluster) enter(name string) *edgereelv1.GameAccess {
	c.Helper()
	_, code, _ := strings.Cut(returns(c.T, "", c.launches(c.operator("acme")).Launch, realLaunch(name, tableGame)).GetUrl(), "#code=")
	return returns(c.T, "", c.launches(code).Redeem, newRedeem()).GetAccess()
}
