//go:build unix

package node_test

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/wallet"
)

// Indexes of the nodes of a provider.
const (
	providerDown = 2
	providerEdge = 3
)

// provider is a cluster whose releases all have the files of one table, so that it can hold thousands.
type provider struct {
	*potCluster

	model  registry.Release
	report registry.Digest
	winner *potPlayer
}

// TestLong_ProviderSize fills a cluster that has an edge while one region is down, and reports
// what changes cost before and afterwards.
func TestLong_ProviderSize(t *testing.T) {
	tier.Long(t)
	const games, versions, brands, offered, languages = 2000, 10, 500, 500, 10
	withPots(t, func(p *pods) { withEdge(t, p) }, func(c *potCluster) {
		c.via = 0
		for _, n := range c.nodes[1:providerEdge] { // a follower would add its wait for a heartbeat to every change
			must(c.T, n.GiveRegistryTo(c.Context(), c.configs[0].Node))
		}
		c.until("the registry's leader", func() (any, bool) { return c.nodes[0].Registry().Leader(), c.nodes[0].Registry().Leads() })
		c.kill(providerDown)
		p := newProvider(c)
		before := p.measure("first")

		p.inParallel(games, func(game int) (err error) {
			for v := 0; v < versions && err == nil; v++ {
				err = p.release(gameName(game), fmt.Sprint("1.0.", v), registry.Approved, registry.Live)
			}
			return err
		})
		p.inParallel(brands, func(brand int) error { return p.addBrand(brand, games, offered, languages) })
		p.awaitCopy(providerEdge)
		after := p.measure("second")
		for _, name := range []string{"push", "promotion", "rollout", "catalogue", "award", "idle second"} {
			a, b := before[name], after[name]
			c.Logf("%-11s CPU time %8v, then %8v (%.2f times); virtual time %v, then %v", name, a.cpu, b.cpu, float64(b.cpu)/float64(a.cpu), a.virtual, b.virtual)
		}

		c.kill(providerEdge)
		for _, i := range []int{providerDown, providerEdge} {
			c.revive(i)
			c.Logf("%s has the registry after %v of virtual time", c.configs[i].Node, timed(func() { p.awaitCopy(i) }).virtual)
		}
		state := c.nodes[providerEdge].Registry().State()
		snapshot, err := state.Snapshot()
		must(c.T, err)
		listed, err := c.goClient().Studio(c.admin("sre")).Releases(c.Context(), "")
		must(c.T, err)
		releases := len(state.Releases(""))
		c.Logf("the edge has %d games, %d releases and %d brands in %d MB", len(state.Games()), releases, len(state.Operators()), len(snapshot)/1e6)
		if releases < games*versions || len(listed.GetReleases()) != releases || len(state.Languages(brandName(brands-1))) != languages {
			c.Errorf("the edge has %d releases, and the API lists %d", releases, len(listed.GetReleases()))
		}
		p.grow(gameName(games - 1))
		c.via = providerEdge
		c.newPlayer(brandName(0), "eu-west", gameName(0)).spin()
	})
}

// withEdge adds a fourth node to three regions.
func withEdge(t *testing.T, p *pods) {
	t.Helper()
	threeRegions(p)
	edge := p.configs[0]
	edge.Node, edge.Region, edge.Roles = "sa-east-1", "sa-east", []config.Role{config.RoleEdge}
	dir, addr := filepath.Join(p.dir, edge.Node), fmt.Sprintf("%s:%d", p.network.AddHost(edge.Node), nodes.Port)
	p.network.SetForwarder(edge.Node, simnet.Forwarding)
	p.issue(t, p.authority, dir, transport.Identity{Cluster: cluster1, Region: edge.Region, Node: edge.Node, Role: transport.RoleNode}, time.Hour)
	edge.Data, edge.Addresses.Mesh, edge.Addresses.Public = filepath.Join(dir, "data"), addr, addr
	edge.Identity.CA, edge.Identity.Cert, edge.Identity.Key = filepath.Join(dir, transport.CAFile), filepath.Join(dir, transport.CertFile), filepath.Join(dir, transport.KeyFile)
	p.configs, p.nodes, p.ready, p.logs = append(p.configs, edge), append(p.nodes, nil), append(p.ready, nil), append(p.logs, nil)
	for i := range p.configs {
		p.configs[i].Peers = append(slices.Clone(p.configs[i].Peers), config.Peer{Node: edge.Node, Region: edge.Region, Mesh: addr, Public: addr})
	}
	shortLogs := p.options
	p.options = func(opts *node.Options) {
		defaults := opts.Config.Raft
		shortLogs(opts)
		opts.Config.Raft = defaults
	}
}

func gameName(n int) string  { return fmt.Sprintf("copper-well-%04d", n) }
func brandName(n int) string { return fmt.Sprintf("brand-%03d", n) }

func newProvider(c *potCluster) *provider {
	p, key := &provider{potCluster: c}, bytes.Repeat([]byte{7}, 32)
	must(c.T, p.submit(registry.Op{Person: "root", AddKey: &registry.AddKey{Studio: "reels", PublicKey: key}}))
	store := func(text string) registry.Digest {
		digest := sha256.Sum256([]byte(text))
		must(c.T, c.nodes[0].Blobs().Put(blobs.Digest(digest), int64(len(text)), strings.NewReader(text)))
		return digest
	}
	p.model = *c.nodes[0].Registry().State().Releases(tableGame)[0]
	p.model.Studio, p.model.KeyID, p.model.Family, p.model.Variant = "reels", registry.KeyID(key), "", ""
	p.model.Envelope, p.model.ParSheet, p.model.FrontEnd, p.report = store("envelope"), store("sheet"), store("front end"), store("report")
	c.setPools("acme", certainGold())
	p.winner = c.newPlayer("acme", "eu-west", tableGame)
	return p
}

func (p *provider) submit(op registry.Op) error {
	_, err := p.nodes[0].Registry().Submit(p.Context(), op)
	return err
}

func (p *provider) inParallel(n int, do func(int) error) {
	var all errgroup.Group
	all.SetLimit(60)
	for i := range n {
		all.Go(func() error { return do(i) })
	}
	must(p.T, all.Wait())
}

// release records a push and its verdict, and then makes the moves.
func (p *provider) release(game, version string, moves ...registry.Phase) error {
	r, attempt := p.model, rand.Text()
	r.Game, r.Version = game, version
	ops := []registry.Op{
		{ID: attempt, Person: "ann", Draft: &registry.DraftOp{Release: r}},
		{Person: "ann", Verdict: &registry.Verdict{Game: game, Version: version, Attempt: attempt, Passed: true, Report: p.report}},
	}
	for _, to := range moves {
		ops = append(ops, registry.Op{Person: "ben", Reason: "certificate 2027-0412", Move: &registry.Move{Game: game, Version: version, To: to}})
	}
	for _, op := range ops {
		if err := p.submit(op); err != nil {
			return err
		}
	}
	return nil
}

// addBrand pins every tenth game, and gives each language a file of its own of the usual size.
func (p *provider) addBrand(n, games, offered, languages int) error {
	catalogue := &wallet.OperatorCatalogue{}
	for i := range offered {
		catalogue.Games = append(catalogue.Games, wallet.OfferedGame{Game: gameName(n*(games-offered)/offered + i)})
		if i%10 == 0 {
			catalogue.Games[i].Version = "1.0.3"
		}
	}
	profile := &wallet.Operator{Operator: brandName(n), Jurisdiction: "test", Settings: &wallet.OperatorSettings{Revision: 1, Catalogue: catalogue}}
	err := p.submit(registry.Op{Person: "root", PutOperator: &registry.PutOperator{Profile: wallet.EncodeOp(profile), Summary: "created"}})
	for i := 0; i < languages && err == nil; i++ {
		packed := bytes.Repeat(fmt.Appendf(nil, "%03d%02d", n, i), 1000)
		err = p.submit(registry.Op{Person: "root", PutLanguage: &registry.PutLanguage{
			Operator: profile.Operator, Tag: fmt.Sprint("l", i), Packed: packed, Digest: sha256.Sum256(packed),
		}})
	}
	return err
}

// grow creates a brand and adds a shard, both of which read the other shards' settings.
func (p *provider) grow(game string) {
	admin := p.admin("sre")
	retried(p.T, p.brands(admin).SetBrand, &setBrand{Operator: "newest", Create: true, Jurisdiction: new("test")})
	placement := edgereelv1connect.NewPlacementServiceClient(p.publicClient(0, admin))
	goal := &edgereelv1.RebalanceGoal{AddShards: []string{"eu-west"}}
	plan := retried(p.T, placement.PlanRebalance, &edgereelv1.PlanRebalanceRequest{Goal: goal})
	retried(p.T, placement.Rebalance, &edgereelv1.RebalanceRequest{Goal: goal, PlanId: plan.GetPlanId(), Person: "sre"})
	took := timed(func() {
		poll.Schedule{Limit: 5 * time.Minute, Interval: time.Second}.NoError(p.T, "the shard is added", func() error {
			if now := retried(p.T, placement.GetPlacement, &edgereelv1.GetPlacementRequest{}); int(now.GetMovesDone()) < len(now.GetMoves()) {
				return fmt.Errorf("it waits for %s", now.GetWaitingFor())
			}
			return nil
		})
	})
	p.Logf("a shard was added after %v of virtual time", took.virtual)
	if builds := p.nodes[0].Builds(4, game); builds.Live.Version == "" {
		p.Errorf("the added shard lacks %s", game)
	}
}

// awaitCopy waits until a node has the games, brands and languages of the first one.
func (p *provider) awaitCopy(i int) {
	want := p.nodes[0].Registry().State()
	poll.Schedule{Limit: 5 * time.Minute, Interval: 50 * time.Millisecond}.NoError(p.T, "the registry arrives", func() error {
		if seq := p.nodes[i].Registry().State().Seq(); seq < want.Seq() {
			return fmt.Errorf("%s is at %d of %d", p.configs[i].Node, seq, want.Seq())
		}
		return nil
	})
	got := p.nodes[i].Registry().State()
	if !reflect.DeepEqual(got.Games(), want.Games()) || !reflect.DeepEqual(got.Operators(), want.Operators()) {
		p.Errorf("%s has other games or brands", p.configs[i].Node)
	}
}

// cost is what all nodes together spend while a caller waits.
type cost struct{ cpu, virtual time.Duration }

func timed(do func()) cost {
	used := func() time.Duration {
		var usage syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it fails only for bad arguments
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	cpu, began := used(), time.Now()
	do()
	return cost{used() - cpu, time.Since(began)}
}

// measure returns the median cost of each kind of change.
func (p *provider) measure(game string) map[string]cost {
	const runs = 21
	<-time.After(time.Minute) // virtual time, in which the shards and snapshots catch up
	runtime.GC()
	studio := edgereelv1connect.NewStudioServiceClient(p.publicClient(0, p.token("sre", token.RoleAdmin)))
	brands, all := p.brands(p.admin("sre")), map[string][]cost{}
	for run := range runs {
		version, catalogue := fmt.Sprint("1.0.", run), &edgereelv1.Catalogue{}
		for _, offered := range []string{tableGame, game}[:1+run%2] {
			catalogue.Games = append(catalogue.Games, &edgereelv1.CatalogueGame{Game: offered})
		}
		note := func(name string, do func()) { all[name] = append(all[name], timed(do)) }
		note("push", func() { must(p.T, p.release(game, version)) })
		must(p.T, p.submit(registry.Op{Person: "ben", Move: &registry.Move{Game: game, Version: version, To: registry.Approved}}))
		note("promotion", func() {
			retried(p.T, studio.MoveRelease, &edgereelv1.MoveReleaseRequest{Game: game, Version: version, To: "live", Person: "ben"})
		})
		note("rollout", func() {
			for shard := range uint32(3) {
				poll.Schedule{Limit: time.Minute, Interval: 5 * time.Millisecond}.NoError(p.T, "the shards follow", func() error {
					if live := p.nodes[0].Builds(shard+1, game).Live.Version; live != version {
						return fmt.Errorf("shard %d runs %q", shard+1, live)
					}
					return nil
				})
			}
		})
		note("catalogue", func() { retried(p.T, brands.SetBrand, &setBrand{Operator: "rival", Catalogue: catalogue}) })
		note("award", func() {
			if won := p.winner.spin(); won.GetJackpot().GetPrizeMinor() == 0 {
				p.Errorf("the round won no jackpot: %v", won)
			}
		})
		note("idle second", func() { <-time.After(time.Second) })
	}
	medians := map[string]cost{}
	for name, costs := range all {
		slices.SortFunc(costs, func(a, b cost) int { return int(a.cpu - b.cpu) })
		cpu := costs[runs/2].cpu
		slices.SortFunc(costs, func(a, b cost) int { return int(a.virtual - b.virtual) })
		medians[name] = cost{cpu, costs[runs/2].virtual}
	}
	return medians
}
