package admin

import (
	"slices"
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
