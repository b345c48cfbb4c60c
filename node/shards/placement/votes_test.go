package placement

import (
	"slices"
	"strings"
	"testing"
)

// withShard returns a placement with the given hosts, whose only shard has the given voters.
func withShard(hosts, voters string) *Placement {
	p := founded(0, "e1 u1 a1", "")
	p.Hosts, p.Shards = nil, []Shard{{ID: 1, Voters: strings.Fields(voters)}}
	for node := range strings.FieldsSeq(hosts + " " + voters) {
		p.AddHost(node, node[:1])
	}
	return p
}

func TestGroupsFor(t *testing.T) {
	for _, test := range []struct {
		voters, replaces string
		shards, want     []uint32
	}{
		{voters: "u1 a1", want: []uint32{1}},
		{voters: "e1 u1"},
		{voters: "u1", want: []uint32{1}},
		{voters: "e1 u1 a1"},
		{voters: "e2 u1 a1", want: []uint32{1}},
		{voters: "e1 u1 a1", replaces: "e1", want: []uint32{1, 0}},
		{voters: "u1 a1", replaces: "e1", want: []uint32{0}},
		{voters: "e1 u1 a1", shards: []uint32{1}, want: []uint32{1}},
	} {
		got := planner.GroupsFor(withShard("e1 u1 a1 a2", test.voters), Candidate{Node: "e2", Region: "e", Replaces: test.replaces, Shards: test.shards})
		if !slices.Equal(got, test.want) {
			t.Errorf("%+v: e2 joins %v", test, got)
		}
	}
}

func TestCheck_KeepsAQuorumFromOneRegion(t *testing.T) {
	for name, test := range map[string]struct {
		hosts, voters, adds, removes string
		refused                      bool
	}{
		"a second vote of three":               {"a1", "e1 u1", "e2", "", true},
		"a third vote of five":                 {"", "e1 e2 u1 a1", "e3", "", true},
		"a replacement from another region":    {"", "e1 u1 a1", "e2", "a1", true},
		"a removal that leaves two of three":   {"a2", "e1 e2 u1 a1", "", "a1", true},
		"a vacancy":                            {"", "e1 u1", "a2", "", false},
		"a fourth voter":                       {"", "e1 u1 a1", "e2", "", false},
		"the end of a move":                    {"", "e1 e2 u1 a1", "", "e1", false},
		"a replacement in the same region":     {"", "e1 u1 a1", "e2", "e1", false},
		"a replacement among four voters":      {"", "e1 e2 u1 a1", "e3", "e1", false},
		"a replacement that gains a region":    {"", "e1 e2 u1", "a1", "e2", false},
		"a replacement that changes no region": {"a1", "e1 e2 u1", "u2", "u1", false},
		"the end of that replacement":          {"a1", "e1 e2 u1 u2", "", "u1", false},
		"giving up a region":                   {"", "e1 e2 u1 a1", "", "a1", false},
		"one region":                           {"", "e1 e2", "e3", "", false},
		"two regions":                          {"", "e1 u1", "e2", "", false},
		"regrowing from one voter":             {"u1 a1", "e1", "e2", "", false},
	} {
		p := withShard(test.hosts, test.voters)
		err := p.CheckRemoval(p.Shards[0], test.removes)
		if test.adds != "" {
			err = p.CheckJoin(p.Shards[0], Candidate{Node: test.adds, Region: test.adds[:1], Replaces: test.removes})
		}
		if (err != nil) != test.refused {
			t.Errorf("%s: got %v, want a refusal: %t", name, err, test.refused)
		}
	}
}

func TestGroupsFor_CountsTheNodesThatAreJoining(t *testing.T) {
	for _, test := range []struct {
		voters, joining string
		joins           bool
	}{
		{"a1", "u1", true},
		{"a1", "u1 e2", true},
		{"a1", "e1", false},
		{"a1", "u1 e1", false},
		{"a1 u1", "e1", false},
		{"a1 u1", "e2", true},
		{"a1 u1 e1", "a2", false},
	} {
		p := withShard("e1 u1 a1 a2", test.voters)
		p.Shards[0].Joining = strings.Fields(test.joining)
		if got := planner.GroupsFor(p, Candidate{Node: "e2", Region: "e"}); slices.Contains(got, 1) != test.joins {
			t.Errorf("%+v: e2 joins %v", test, got)
		}
	}
}
