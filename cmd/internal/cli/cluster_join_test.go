package cli

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/admin/admintest"
)

// statusNode returns a fixed status. Its cluster has not recorded a placement yet.
type statusNode struct {
	edgereelv1connect.UnimplementedClusterServiceHandler
	edgereelv1connect.UnimplementedPlacementServiceHandler

	status *edgereelv1.StatusResponse
}

func (n statusNode) Status(context.Context, *edgereelv1.StatusRequest) (*edgereelv1.StatusResponse, error) {
	return n.status, nil
}

func (statusNode) GetPlacement(context.Context, *edgereelv1.GetPlacementRequest) (*edgereelv1.GetPlacementResponse, error) {
	return &edgereelv1.GetPlacementResponse{}, nil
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
