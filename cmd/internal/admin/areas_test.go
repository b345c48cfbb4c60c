package admin

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func TestView_SpareAreas(t *testing.T) {
	status := &edgereelv1.StatusResponse{}
	for _, node := range []string{"e1", "e2", "e3", "u1", "u2", "u3", "a1"} {
		status.Members = append(status.Members, &edgereelv1.Member{Node: node, Area: node[:1]})
	}
	group := func(nodes ...string) *edgereelv1.GroupHealth {
		verdict := &edgereelv1.GroupHealth{}
		for _, node := range nodes {
			verdict.Voters = append(verdict.Voters, &edgereelv1.VoterHealth{Node: node, Region: node})
		}
		return verdict
	}
	ailing := group("e1", "u1", "a1")
	ailing.Voters[2].Problem = "it does not respond"
	for name, test := range map[string]struct {
		registry, shard *edgereelv1.GroupHealth
		want            []string
	}{
		"three areas":          {group("e1", "u1", "a1"), group("e1", "e2", "e3"), []string{"a", "e", "u"}},
		"two areas":            {group("e1", "u1", "e2"), group("u1", "u2", "u3"), []string{"u"}},
		"an unhealthy voter":   {ailing, group("e1", "e2", "e3"), []string{"a"}},
		"a recovered shard":    {group("e1", "u1", "a1"), group("e1"), []string{"a", "u"}},
		"a shard across areas": {group("e1", "u1", "a1"), group("e1", "e2", "u1"), []string{"a", "u"}},
	} {
		if got := (View{status}).spareAreas(map[uint32]*edgereelv1.GroupHealth{0: test.registry, 1: test.shard}); !slices.Equal(got, test.want) {
			t.Errorf("%s: %v, want %v", name, got, test.want)
		}
	}
}

// twoAreas returns the responses of the areas e and u, with a shard each, and of the third site x.
func twoAreas(registry string, cut bool) (v View) {
	all := strings.Fields("e1 e2 e3 u1 u2 u3 x")
	for i, name := range all {
		status := &edgereelv1.StatusResponse{
			Node: name, Registry: &edgereelv1.RegistryStatus{Voters: strings.Fields(registry), Leader: "e1"}, ShardIds: []uint32{1, 2},
			Areas: []*edgereelv1.AreaShards{{Area: "e", Shards: []uint32{1}}, {Area: "u", Shards: []uint32{2}}},
			Directories: []*edgereelv1.PlayerDirectory{
				{Shards: []uint32{1, 2}, Brands: []string{"old"}}, {Shards: []uint32{2}, Brands: []string{"nova"}},
			},
		}
		if name != "x" {
			status.Shards = []*edgereelv1.ShardStatus{{Shard: uint32(i/3 + 1), HomeRegion: all[i/3*3], Voters: all[i/3*3:][:3]}}
		}
		if cut && name[0] == 'u' {
			status.Registry.Leader = ""
		}
		for _, other := range all {
			m := &edgereelv1.Member{Node: other, Region: other, Area: strings.Trim(other, "123x"), Roles: []string{"voter"}, State: "alive"}
			if cut && (name[0] == 'u') != (other[0] == 'u') {
				m.State = "dead"
			}
			status.Members = append(status.Members, m)
		}
		v = append(v, status)
	}
	return v
}

func TestView_Areas(t *testing.T) {
	for name, test := range map[string]struct {
		view       View
		want, dead string
	}{
		"a third site":        {twoAreas("e1 u1 x", false), "[{e connected [1] [] [old]} {u connected [2] [] [nova old]}]", ""},
		"no vote there":       {twoAreas("e1 u1 e2", false), "[{e connected [1] [0] [old]} {u connected [2] [] [nova old]}]", ""},
		"a cut":               {twoAreas("e1 u1 e2", true), "[{e connected [1] [0] [old]} {u cut_off [2] [] [nova old]}]", ""},
		"one side of the cut": {twoAreas("e1 u1 x", true)[:3], "[{e connected [1] [0] [old]} {u unreachable [2] [] [nova old]}]", "u1u2u3"},
	} {
		if got := fmt.Sprint(test.view.Areas()); got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
		var dead string
		for _, m := range test.view.Members() {
			if m.GetState() != "alive" {
				dead += m.GetNode()
			}
		}
		if dead != test.dead || len(test.view.Members()) != 7 {
			t.Errorf("%s: the members are %v", name, test.view.Members())
		}
	}
}

func TestView_AreaWithoutQuorum(t *testing.T) {
	for dead, want := range map[string]string{"u3": AreaConnected, "u2 u3": AreaNoQuorum, "u1 u2 u3": AreaUnreachable} {
		// The command may not reach the survivors, which the other area still sees.
		for _, silent := range []string{dead, "u1 u2 u3"} {
			v := slices.DeleteFunc(twoAreas("e1 u1 x", false), func(s *edgereelv1.StatusResponse) bool { return strings.Contains(silent, s.GetNode()) })
			for _, status := range v {
				for _, m := range status.GetMembers() {
					if strings.Contains(dead, m.GetNode()) {
						m.State = "dead"
					}
				}
			}
			if areas := v.Areas(); areas[0].State != AreaConnected || areas[1].State != want {
				t.Errorf("with %s dead and %s silent, the areas are %v, want %s", dead, silent, areas, want)
			}
		}
	}
}
