package placement

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// founded returns a placement in which the voters hold every shard. A node's region is the
// first letter of its name.
func founded(shards int, voters, empty string) *Placement {
	p := &Placement{Cluster: "test", Registry: Shard{Voters: strings.Fields(voters)}}
	for _, node := range strings.Fields(voters + " " + empty) {
		p.AddHost(node, node[:1])
	}
	for i := range shards {
		p.Shards = append(p.Shards, Shard{ID: uint32(i + 1), Home: p.Registry.Voters[i%3][:1], Voters: strings.Fields(voters)})
	}
	return p
}

var planner = Planner{Founders: 3, FreeSlots: []int{2, 3, 4, 5, 6}, SlotsPerShard: 2}

// carryOut plans a goal and applies the moves. It checks that they lead to the promised
// placement, that it is even, and that no move leaves a group dependent on one region.
func carryOut(t *testing.T, p *Placement, goal Goal) (*Placement, []Move) {
	t.Helper()
	after, moves, err := planner.Plan(p, goal)
	if err != nil {
		t.Fatal(err)
	}
	survives := func(g *Shard) bool {
		return !slices.ContainsFunc(g.Voters, func(node string) bool { return 2*p.countIn(node[:1], g.Voters) >= len(g.Voters) })
	}
	p = p.Clone()
	for _, m := range moves {
		if len(m.CreateOn) > 0 {
			p.Shards = append(p.Shards, Shard{ID: m.Shard, Voters: m.CreateOn})
		}
		g := p.Group(m.Shard)
		g.Home = cmp.Or(m.Home, g.Home)
		if g.Remove(m.From); m.To != "" {
			g.Promote(m.To)
		}
		if len(g.Voters)%2 == 1 && !survives(g) {
			t.Fatalf("after %q, the voters are %v", m, g.Voters)
		}
	}
	for _, want := range after.Groups() {
		got := p.Group(want.ID)
		same := slices.Equal(slices.Sorted(slices.Values(got.Voters)), slices.Sorted(slices.Values(want.Voters)))
		if !same || got.Home != want.Home || !survives(got) || got.ID != 0 && p.countIn(got.Home, got.Voters) == 0 {
			t.Fatalf("the moves lead to %+v, and the plan promises %+v", got, want)
		}
	}
	for _, a := range after.Hosts {
		for _, b := range after.Hosts {
			x, y := after.loadOf(a.Node), after.loadOf(b.Node)
			if a.Drained && (x.replicas > 0 || after.Registry.Votes(a.Node)) || a.Region == b.Region && !b.Drained && (x.leaders > y.leaders+1 || x.replicas > y.replicas+1) {
				t.Fatalf("%+v has %+v, and %+v has %+v", a, x, b, y)
			}
		}
	}
	if _, again, err := planner.Plan(after, Goal{}); err != nil || len(again) > 0 {
		t.Fatalf("a second plan has the moves %v: %v", again, err)
	}
	return after, moves
}

func TestPlan_Moves(t *testing.T) {
	for name, c := range map[string]struct {
		voters, empty string
		goal          Goal
		moves         int
	}{
		"an even cluster":           {"a1 b1 c1", "", Goal{}, 0},
		"twice the hosts":           {"a1 b1 c1", "a2 b2 c2", Goal{}, 18},
		"a region that is no home":  {"a1 b1 c1", "d1", Goal{}, 0},
		"a new home":                {"a1 b1 c1", "d1", Goal{Homes: map[uint32]string{1: "d"}}, 1},
		"a home among the voters":   {"a1 b1 c1", "", Goal{Homes: map[uint32]string{1: "b"}}, 1},
		"new shards":                {"a1 b1 c1", "d1 d2", Goal{AddShards: []string{"d", "d"}}, 2},
		"a drained founder":         {"a1 b1 c1", "a2 d1", Goal{Drain: []string{"a1"}}, 13},
		"six voters in every group": {"a1 b1 c1 a2 b2 c2", "", Goal{}, 39},
		"five voters stay five":     {"a1 b1 c1 a2 b2", "", Goal{}, 0},
		"from three to five":        {"a1 b1 c1", "d1 e1", Goal{Replicas: 5}, 26},
	} {
		t.Run(name, func(t *testing.T) {
			if _, moves := carryOut(t, founded(12, c.voters, c.empty), c.goal); len(moves) != c.moves {
				t.Errorf("got %d moves, want %d: %q", len(moves), c.moves, moves)
			}
		})
	}
}

func TestPlan_RandomGoals(t *testing.T) {
	r, regions := rand.New(rand.NewPCG(1, 2)), []string{"a", "b", "c", "d"}
	for range 30 {
		p := founded(1+r.IntN(24), "a1 b1 c1", "a2 a3 b2 b3 c2 c3 d1 d2 d3")
		for range 5 {
			goal := Goal{Homes: map[uint32]string{uint32(1 + r.IntN(len(p.Shards))): regions[r.IntN(4)]}}
			for _, region := range regions {
				for i, n := range r.Perm(3) {
					if node := fmt.Sprint(region, n+1); i > 0 && r.IntN(2) == 0 {
						goal.Drain = append(goal.Drain, node)
					} else {
						goal.Undrain = append(goal.Undrain, node)
					}
				}
			}
			p, _ = carryOut(t, p, goal)
		}
	}
}

func TestPlan_Refusals(t *testing.T) {
	grown, _ := carryOut(t, founded(1, "a1 b1 c1", "a2"), Goal{AddShards: []string{"a"}})
	for want, goal := range map[string]Goal{
		"is not a voter":           {Drain: []string{"x1"}},
		"both drained":             {Drain: []string{"a2"}, Undrain: []string{"a2"}},
		"no shard 9":               {Homes: map[uint32]string{9: "a"}},
		`home region "x"`:          {Homes: map[uint32]string{1: "x"}},
		`home region "a"`:          {Drain: []string{"a1", "a2"}},
		"fewer than three regions": {Drain: []string{"c1"}},
		"too few hosts":            {Replicas: 5},
		"3 or 5":                   {Replicas: 4},
		"enough for 1 more":        {AddShards: []string{"a", "a"}},
	} {
		if _, _, err := planner.Plan(grown, goal); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", goal, err, want)
		}
	}
}

// A cluster that was founded by v0.2.0 has three shards, which two hosts cannot share evenly.
func TestPlan_LeaderGetsTheSmallerShare(t *testing.T) {
	after, moves := carryOut(t, founded(3, "a1 b1 c1", "a2 b2 c2"), Goal{})
	for _, h := range after.Hosts {
		if l := after.loadOf(h.Node); l.leaders > 0 && l.replicas > 1 || len(moves) != 3 {
			t.Errorf("%s has %+v after %q", h.Node, l, moves)
		}
	}
}

func TestPlan_RefusalNamesEarlierDrains(t *testing.T) {
	drained, _ := carryOut(t, founded(3, "a1 b1 c1", "a2"), Goal{Drain: []string{"a2"}})
	if _, _, err := planner.Plan(drained, Goal{Drain: []string{"a1"}}); err == nil || !strings.Contains(err.Error(), "drained earlier: a2") {
		t.Errorf("got %v, want the name of the voter that could be undrained", err)
	}
}
