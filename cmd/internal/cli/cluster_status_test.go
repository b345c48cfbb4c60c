package cli

import (
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// The guides read "none" as permission to remove a voter.
func TestClusterStatus_VotesInShardsThatDidNotRespond(t *testing.T) {
	status := &edgereelv1.StatusResponse{
		Node: "ap-1", ShardIds: []uint32{1, 2}, Registry: &edgereelv1.RegistryStatus{Voters: []string{"eu-1"}},
		Shards: []*edgereelv1.ShardStatus{{Shard: 2, Voters: []string{"ap-1"}}},
		Members: []*edgereelv1.Member{
			{Node: "ap-1", Roles: []string{"voter"}},
			{Node: "eu-1", Roles: []string{"voter"}},
			{Node: "eu-2", Roles: []string{"voter"}},
			{Node: "eu-edge", Roles: []string{"edge"}},
		},
	}
	report, err := newStatusReport([]admin.Node{{Name: "ap-1", Status: status}})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"2", "registry,unknown", "unknown", "none"} {
		if m := report.Members[i]; m.votes() != want {
			t.Errorf("%s has the votes %q, want %q", m.Node, m.votes(), want)
		}
	}
}
