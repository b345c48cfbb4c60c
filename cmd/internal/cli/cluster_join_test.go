package cli

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/admin/admintest"
)

// statusNode returns a fixed status. Like v0.2.0, it has no PlacementService.
type statusNode struct {
	edgereelv1connect.UnimplementedClusterServiceHandler

	status *edgereelv1.StatusResponse
}

func (n statusNode) Status(context.Context, *edgereelv1.StatusRequest) (*edgereelv1.StatusResponse, error) {
	return n.status, nil
}

// joinStatus is the status of node a in the cluster of [joinFile].
func joinStatus() *edgereelv1.StatusResponse {
	founders := []string{"a", "b", "c"}
	return &edgereelv1.StatusResponse{
		Node: "a", Cluster: "prod", Registry: &edgereelv1.RegistryStatus{Voters: founders},
		Shards:  []*edgereelv1.ShardStatus{{Shard: 1, Voters: founders}, {Shard: 2, Voters: founders}},
		Members: []*edgereelv1.Member{{Node: "a", State: "alive"}, {Node: "c", State: "dead"}},
	}
}

func prepareJoin(t *testing.T, a edgereelv1connect.ClusterServiceHandler, path string, shards []uint32, replaces string) (join *admin.Join, err error) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		join, err = admintest.Nodes{"a": a}.Connect(t, "admin", "a", admin.Options{Scope: admin.AllVoters}).PrepareJoin(t.Context(), path, shards, replaces)
	})
	return join, err
}

func TestClusterJoin_Marks(t *testing.T) {
	path, a := joinFile(t), statusNode{status: joinStatus()}
	if join, err := prepareJoin(t, a, path, nil, ""); err != nil || join.Node != "d" || len(join.Groups) != 2 {
		t.Fatalf("the join is %+v, %v", join, err)
	}
	text, _ := os.ReadFile(path)
	if strings.Count(string(text), "join: true") != 2 || !strings.Contains(string(text), "# founded by three") {
		t.Errorf("the file is now\n%s", text)
	}
	// In the place of a voter of the registry it keeps the registry too.
	if join, err := prepareJoin(t, a, joinFile(t), []uint32{2}, "c"); err != nil || !slices.Equal(join.Groups, []uint32{2, 0}) {
		t.Errorf("replacing c joins %+v, %v", join, err)
	}
	a.status.Shards = append(a.status.Shards, &edgereelv1.ShardStatus{Shard: 3})
	if _, err := prepareJoin(t, a, joinFile(t), nil, "c"); err != nil {
		t.Errorf("a right file is refused beside a node that lists a shard too many: %v", err)
	}
	for what, spoil := range map[string]func(*edgereelv1.StatusResponse){
		"is for cluster": func(s *edgereelv1.StatusResponse) { s.Cluster = "other" },
		"lacks shard 3": func(s *edgereelv1.StatusResponse) {
			s.Shards = append(s.Shards, &edgereelv1.ShardStatus{Shard: 3, ShardSeq: 1})
		},
		"cluster decommission d": func(s *edgereelv1.StatusResponse) { s.Shards[0].Voters = []string{"a", "b", "d"} },
		// It has just exited, and the others have not noticed.
		"d still votes": func(s *edgereelv1.StatusResponse) {
			s.Shards[0].Voters, s.Members = []string{"a", "b", "d"}, []*edgereelv1.Member{{Node: "d", State: "alive", ApiAddress: "d:1"}}
		},
	} {
		bad := joinStatus()
		spoil(bad)
		if _, err := prepareJoin(t, statusNode{status: bad}, joinFile(t), nil, ""); err == nil || !strings.Contains(err.Error(), what) {
			t.Errorf("want %q, got %v", what, err)
		}
	}
}

// v030Node has a recorded placement, and cannot say where a candidate would vote.
type v030Node struct {
	statusNode
	edgereelv1connect.UnimplementedPlacementServiceHandler
}

func (v030Node) GetPlacement(_ context.Context, req *edgereelv1.GetPlacementRequest) (*edgereelv1.GetPlacementResponse, error) {
	if req.GetCandidate() != nil {
		return nil, api.Refuse("unknown_field", "field 1 is unknown")
	}
	return &edgereelv1.GetPlacementResponse{Placement: &edgereelv1.Placement{
		Seq: 1, RegistryVoters: []string{"a", "b", "c"},
		Shards: []*edgereelv1.ShardPlacement{{Shard: 1, Voters: []string{"a", "c"}}, {Shard: 2, Voters: []string{"a", "b"}}, {Shard: 3, Voters: []string{"a"}}},
		Hosts:  []*edgereelv1.PlacementHost{{Node: "a", Region: "west"}, {Node: "b", Region: "east"}, {Node: "c", Region: "south"}},
	}}, nil
}

// Shard 1 lacks a voter too, but d is in the region of c.
func TestClusterJoin_FollowsTheServersRuleAtV030(t *testing.T) {
	join, err := prepareJoin(t, v030Node{statusNode: statusNode{status: joinStatus()}}, joinFile(t), nil, "")
	if err != nil || !slices.Equal(join.Groups, []uint32{2, 3}) {
		t.Errorf("the join is %+v, %v", join, err)
	}
}
