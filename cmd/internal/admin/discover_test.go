package admin

import (
	"errors"
	"maps"
	"slices"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

func TestResponded_RejectionIsNoOutage(t *testing.T) {
	rejects := Node{Err: &client.Error{Effect: client.NotApplied, Code: "wrong_role"}}
	silent := Node{Err: &client.Error{Effect: client.Unknown, Code: client.CodeNoAnswer}}
	for want, nodes := range map[string][]Node{
		"not_applied: wrong_role":                                                  {rejects, rejects, rejects},
		"no node returned its status: unknown: no_answer":                          {silent},
		"no node returned its status: not_applied: wrong_role\nunknown: no_answer": {rejects, silent, rejects},
	} {
		if err := Responded(nodes); err == nil || err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	if err := Responded([]Node{rejects, {Status: &edgereelv1.StatusResponse{}}}); err != nil {
		t.Errorf("got %v, although a node returned its status", err)
	}
}

func TestCluster_MembersComeFromResponses(t *testing.T) {
	voters := []string{"eu", "stopped-voter", "forgotten-voter"}
	status := &edgereelv1.StatusResponse{
		Node: "eu", RevokedNodes: []string{"replaced"}, ShardIds: []uint32{1, 2},
		Shards:   []*edgereelv1.ShardStatus{{Shard: 1, Term: 2, ShardSeq: 40, Voters: voters}},
		Registry: &edgereelv1.RegistryStatus{RegistrySeq: 9, Voters: voters},
	}
	for name, state := range map[string]string{"stopped-voter": "left", "stopped-edge": "left", "dead-edge": "dead", "new-edge": "alive"} {
		status.Members = append(status.Members, &edgereelv1.Member{Node: name, State: state, ApiAddress: name + ":1"})
	}
	// The replaced node still runs, and believes that it votes.
	stale := &edgereelv1.StatusResponse{
		Node:     "replaced",
		Shards:   []*edgereelv1.ShardStatus{{Shard: 1, Term: 1, Voters: []string{"replaced"}}},
		Registry: &edgereelv1.RegistryStatus{RegistrySeq: 3, Voters: []string{"replaced"}},
	}
	c := &Client{opts: Options{Scope: AllNodes}, Nodes: []Node{{Name: "replaced", Status: stale}, {Name: "alias", Status: status}, {Name: "same-address", Status: status}}}
	if !c.checkNames() || !c.addMembers(nil) || c.addMembers(nil) {
		t.Error("want a renamed node and exactly one more round of calls")
	}
	c.dropRevoked()
	got := map[string]error{}
	for _, n := range c.Nodes {
		got[n.Name] = n.Err
	}
	want := map[string]error{
		"eu": nil, "same-address": ErrOtherNode, "stopped-voter": nil, "forgotten-voter": ErrNoAddress, "dead-edge": ErrDead, "new-edge": nil,
	}
	if !maps.EqualFunc(got, want, errors.Is) || !slices.Equal(c.Revoked, []string{"replaced"}) {
		t.Errorf("members %v and revoked %v, want %v and [replaced]", got, c.Revoked, want)
	}
	if heads := c.View().Heads(); !maps.Equal(heads, map[uint32]uint64{1: 40, 2: 0}) {
		t.Errorf("heads %v", heads)
	}
}
