package placement

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/config"
)

// areasNamed returns areas whose regions are the letters of their names.
func areasNamed(names ...string) Areas {
	areas := Areas{}
	for _, name := range names {
		for _, region := range name {
			areas[string(region)] = name
		}
	}
	return areas
}

// inAreas returns a cluster with a shard in each of the areas abc, def and ghi.
func inAreas(t *testing.T, empty string) *Placement {
	t.Helper()
	p, _ := carryOut(t, founded(3, "a1 d1 g1", "b1 c1 e1 f1 h1 i1 "+empty), Goal{Areas: areasNamed("abc", "def", "ghi")})
	return p
}

func checkAreas(t *testing.T, p *Placement) {
	t.Helper()
	for _, s := range p.Shards {
		if slices.ContainsFunc(s.Voters, func(node string) bool { return p.AreaOf(node) != p.Areas[s.Home] }) {
			t.Fatalf("%+v is not within its area", s)
		}
	}
	for _, area := range p.Areas.Names() {
		if in := slices.DeleteFunc(slices.Clone(p.Registry.Voters), func(node string) bool { return p.AreaOf(node) != area }); 2*len(in) > len(p.Registry.Voters) {
			t.Fatalf("the registry has the voters %v", p.Registry.Voters)
		}
	}
}

func TestAreas_ShardsStayInTheirArea(t *testing.T) {
	for seed := range uint64(50) {
		rng := rand.New(rand.NewPCG(seed, 0))
		p := inAreas(t, "a2 b2 c2 d2 e2 f2 g2 h2 i2")
		for range 5 {
			checkAreas(t, p)
			region := string(rune('a' + rng.IntN(9)))
			drain := rng.IntN(2)
			goal := Goal{Drain: []string{fmt.Sprint(region, 1+drain)}, Undrain: []string{fmt.Sprint(region, 2-drain)}, Replicas: 3 + 2*rng.IntN(2)}
			if len(p.Shards) < 5 {
				goal.AddShards = []string{region}
			}
			if after, _, err := planner.Plan(p, goal); err == nil {
				p = after
			} else if goal.Replicas != 5 {
				t.Fatalf("seed %d, %+v: %v", seed, goal, err)
			}
		}
	}
}

func TestAreas_ThirdAreaGetsAVoteInTheRegistry(t *testing.T) {
	p, _ := carryOut(t, founded(3, "a1 d1 b1", "c1 e1 f1"), Goal{Areas: areasNamed("abc", "def")})
	if !slices.Equal(p.Registry.Voters, []string{"a1", "d1", "b1"}) {
		t.Errorf("with two areas, the registry moved to %v", p.Registry.Voters)
	}
	for _, region := range []string{"g", "h", "i"} {
		p.AddHost(region+"1", region)
	}
	p, _ = carryOut(t, p, Goal{Areas: areasNamed("ghi"), AddShards: []string{"h"}})
	if checkAreas(t, p); !slices.Equal(p.ShardsIn("ghi"), []uint32{4}) || !slices.Equal(p.ShardsIn("abc"), []uint32{1, 3}) {
		t.Errorf("the shards are %+v", p.Shards)
	}
}

func TestAreas_ThirdSiteBreaksTheTie(t *testing.T) {
	two := Goal{Areas: areasNamed("abc", "def")}
	p, _ := carryOut(t, founded(3, "a1 d1 b1", "c1 e1 f1 x1"), two)
	if checkAreas(t, p); !p.Registry.Votes("x1") || len(p.HeldBy("x1")) > 0 {
		t.Errorf("the registry has the voters %v, and the third site has the shards %v", p.Registry.Voters, p.HeldBy("x1"))
	}
	if _, moves, err := planner.Plan(p, Goal{}); err != nil || len(moves) > 0 {
		t.Errorf("another rebalance makes the moves %v: %v", moves, err)
	}
	if drained, _ := carryOut(t, p, Goal{Drain: []string{"x1"}}); drained.Registry.Votes("x1") || len(drained.Registry.Voters) != 3 {
		t.Errorf("without the third site, the registry has the voters %v", drained.Registry.Voters)
	}

	withoutCopy := planner
	withoutCopy.OutsideRegistry = []string{"x1"}
	if after, _, err := withoutCopy.Plan(founded(3, "a1 d1 b1", "c1 e1 f1 x1"), two); err != nil || after.Registry.Votes("x1") {
		t.Errorf("a host without a copy of the registry gets a vote, or prevents the plan: %v", err)
	}
	// The voters that wait to become the second area must not take the registry's quorum.
	one, _ := carryOut(t, founded(3, "a1 b1 c1", "d1 e1 f1"), Goal{Areas: areasNamed("abc")})
	if !slices.Equal(one.Registry.Voters, []string{"a1", "b1", "c1"}) {
		t.Errorf("with one area, the registry moved to %v", one.Registry.Voters)
	}
}

func TestAreas_RefusedGoals(t *testing.T) {
	p := inAreas(t, "x1 y1")
	for refusal, goal := range map[string]Goal{
		"needs voters in 3 regions":     {Areas: areasNamed("xy")},
		`region "z" has no voter`:       {Areas: areasNamed("xyz")},
		"never changes its area":        {Areas: areasNamed("axy")},
		"not a valid name":              {Areas: Areas{"x": "far east"}},
		"shard 1 stays in area abc":     {Homes: map[uint32]string{1: "d"}},
		"which stays in area abc, woul": {Drain: []string{"a1"}},
		"which stays in area def, need": {Drain: []string{"e1"}},
	} {
		if _, _, err := planner.Plan(p, goal); !strings.Contains(fmt.Sprint(err), refusal) {
			t.Errorf("%+v: %v, want %q", goal, err, refusal)
		}
	}
	moved, _ := carryOut(t, p, Goal{Areas: Areas{"x": "abc"}, Drain: []string{"a1"}, Homes: map[uint32]string{1: "x"}})
	if checkAreas(t, moved); p.Areas["x"] != "" {
		t.Error("the plan has changed the earlier placement")
	}
}

func TestAreas_Votes(t *testing.T) {
	p := inAreas(t, "")
	shard := *p.Group(1)
	for _, c := range []Candidate{{Node: "b2", Region: "b", Replaces: "b1"}, {Node: "x1", Region: "x", Replaces: "b1"}} {
		if err := p.CheckJoin(shard, c); err != nil || !slices.Equal(planner.GroupsFor(p, c), []uint32{1}) {
			t.Errorf("%+v gets the groups %v: %v", c, planner.GroupsFor(p, c), err)
		}
	}
	for _, c := range []Candidate{{Node: "e2", Region: "e", Replaces: "b1"}, {Node: "x1", Region: "x"}} {
		if err := p.CheckJoin(shard, c); !strings.Contains(fmt.Sprint(err), "outside area abc") {
			t.Errorf("%+v: %v", c, err)
		}
	}
	p.Group(1).Remove("b1")
	for region, want := range map[string][]uint32{"b": {1}, "e": nil, "x": nil} {
		if got := planner.GroupsFor(p, Candidate{Node: "new", Region: region}); !slices.Equal(got, want) {
			t.Errorf("a voter in %s fills the vacancies of %v, want %v", region, got, want)
		}
	}
}

// A recovered cluster has one voter, and must still know where its shards belong.
func TestAreas_SurviveARecovery(t *testing.T) {
	cfg := &config.Config{Cluster: "recovered", Node: "a1", Peers: []config.Peer{{Node: "a1", Region: "a"}}}
	for id := range uint32(3) {
		cfg.Shards = append(cfg.Shards, config.Shard{ID: id + 1, Home: "a", Voters: []string{"a1"}})
	}
	recorded, _ := carryOut(t, inAreas(t, ""), Goal{AddShards: []string{"h"}})
	p := Resolve(cfg, recorded)
	if p.Recorded() || !slices.Equal(p.ShardsIn("ghi"), []uint32{3, 4}) {
		t.Fatalf("the placement is %+v", p)
	}
	p.Cluster, p.Hosts, p.Registry.Voters = cfg.Cluster, recorded.Hosts, []string{"a1"}
	after, _, err := planner.Plan(p, Goal{})
	if err != nil {
		t.Fatal(err)
	}
	checkAreas(t, after)
}

func TestAreas_ARecoveredFounderHoldsEveryShard(t *testing.T) {
	recorded := inAreas(t, "")
	for role, want := range map[config.Role]int{config.RoleVoter: 3, config.RoleEdge: 0} {
		cfg := &config.Config{Cluster: "recovered", Node: "a1", Roles: []config.Role{role}}
		for id := range uint32(3) {
			cfg.Shards = append(cfg.Shards, config.Shard{ID: id + 1, Home: "d", Voters: []string{"d1", "e1", "f1"}})
		}
		held := slices.DeleteFunc(Resolve(cfg, recorded).Shards, func(s Shard) bool { return !s.Holds(cfg.Node) })
		if len(held) != want {
			t.Errorf("a node with the role %s holds %v, want %d shards", role, held, want)
		}
	}
}
