package admin_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/admin/admintest"
)

// slowNode is node a of a cluster whose changes take time. It is reached without a network.
type slowNode struct {
	edgereelv1connect.UnimplementedClusterServiceHandler

	// A mute node gives no status. No voter is removed before elected.
	mute    bool
	elected time.Time
	steps   atomic.Uint64
	drained atomic.Value

	edgereelv1connect.UnimplementedTrustServiceHandler

	revokeErr error
	revoked   atomic.Value

	shardIDs []uint32
	modules  []*edgereelv1.ModuleStatus
}

func (n *slowNode) Status(ctx context.Context, _ *edgereelv1.StatusRequest) (*edgereelv1.StatusResponse, error) {
	if n.mute {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return &edgereelv1.StatusResponse{
		Node: "a", ShardIds: n.shardIDs, Modules: n.modules, Registry: &edgereelv1.RegistryStatus{Leader: "b"},
		Members: []*edgereelv1.Member{{Node: "d", State: "alive"}},
		Shards:  []*edgereelv1.ShardStatus{{Shard: 1, Leader: "b", Voters: []string{"c"}}, {Shard: 2, Leader: "a"}, {Shard: 3, Leader: "b"}},
	}, nil
}

func (n *slowNode) Drain(_ context.Context, req *edgereelv1.DrainRequest) (*edgereelv1.DrainResponse, error) {
	n.drained.Store(req.GetNode())
	return &edgereelv1.DrainResponse{}, nil
}

// AddVoter gets ten entries further with every second call.
func (n *slowNode) AddVoter(context.Context, *edgereelv1.AddVoterRequest) (*edgereelv1.AddVoterResponse, error) {
	acked := n.steps.Add(1) / 2 * 10
	return &edgereelv1.AddVoterResponse{Voter: acked == 20, AckedIndex: acked, LastIndex: 20}, nil
}

func (n *slowNode) RemoveVoter(context.Context, *edgereelv1.RemoveVoterRequest) (*edgereelv1.RemoveVoterResponse, error) {
	if time.Now().Before(n.elected) {
		return nil, api.Refuse("no_leader", "the group has no leader now")
	}
	return &edgereelv1.RemoveVoterResponse{}, nil
}

func (n *slowNode) Revoke(_ context.Context, req *edgereelv1.RevokeRequest) (*edgereelv1.RevokeResponse, error) {
	n.revoked.Store(req.GetNode())
	return &edgereelv1.RevokeResponse{}, n.revokeErr
}

// says makes a change that has to succeed, and gives what it printed on the way.
func (n *slowNode) says(t *testing.T, change func(c *admin.Client) error) string {
	t.Helper()
	var said strings.Builder
	if err := change(admintest.Nodes{"a": n}.Connect(t, "admin", "a", admin.Options{Scope: admin.AllVoters, Progress: &said})); err != nil {
		t.Fatalf("%v after %q", err, &said)
	}
	return said.String()
}

func TestDrain_SaysWhatItWaitsFor(t *testing.T) {
	for _, test := range []struct {
		node string
		mute bool
		want string
	}{
		{"a", false, "waiting for a to transfer leadership of shard 2\n"},
		{"b", false, "waiting for b to transfer leadership of shard 1, shard 3, the registry\n"},
		{"c", false, "waiting for c to stop accepting new players; it is not known to lead any group\n"},
		{"b", true, "waiting for b to transfer leadership; no node has reported which groups it leads\n"},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := &slowNode{mute: test.mute}
			said := n.says(t, func(c *admin.Client) error {
				// The time is the bubble's: only waits use it up.
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				defer cancel()
				return c.Drain(ctx, test.node)
			})
			if said != test.want || n.drained.Load() != test.node {
				t.Errorf("it drains %v and says %q, want %q", n.drained.Load(), said, test.want)
			}
		})
	}
}

func TestDecommission_SaysWhatItWaitsFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		said := (&slowNode{elected: time.Now().Add(time.Minute)}).says(t, func(c *admin.Client) error {
			_, err := c.Decommission(t.Context(), "c")
			return err
		})
		if !strings.HasPrefix(said, "waiting: ") || strings.Count(said, "the group has no leader now") != 1 {
			t.Errorf("it says %q", said)
		}
	})
}

func TestReplace_SaysWhatItWaitsFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		said := (&slowNode{}).says(t, func(c *admin.Client) error {
			_, err := c.Join(t.Context(), &admin.Join{Node: "d", Groups: []uint32{1}})
			return err
		})
		if said != "shard 1: d has replicated 0 of 20 entries\nshard 1: d has replicated 10 of 20 entries\n" {
			t.Errorf("it says %q", said)
		}
	})
}

// Shard 4 has moved to voters that do not respond, and c may be one of them.
func TestDecommission_NeedsTheVotersOfEveryShard(t *testing.T) {
	(&slowNode{shardIDs: []uint32{1, 2, 3, 4}}).says(t, func(c *admin.Client) error {
		if left, err := c.Decommission(t.Context(), "c"); err == nil || !strings.Contains(err.Error(), "edgereel cluster login") {
			t.Errorf("got the error %v and the groups %v", err, left)
		}
		return nil
	})
}

func TestPlanDecommission_WarnsWhileANodeLacksGames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, loaded := range []bool{true, false} {
			n := &slowNode{modules: []*edgereelv1.ModuleStatus{{Loaded: loaded}}}
			said := n.says(t, func(c *admin.Client) error {
				_, err := c.PlanDecommission("c")
				return err
			})
			if warns := strings.Contains(said, "a lacks games; keep the data directory of c"); warns == loaded {
				t.Errorf("the module is loaded: %t, and the plan says %q", loaded, said)
			}
		}
	})
}

func TestDecommission_SaysIfTheRightsRemain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		(&slowNode{revokeErr: api.Refuse("registry_unavailable", "the registry has no leader")}).says(t, func(c *admin.Client) error {
			if left, err := c.Decommission(t.Context(), "c"); len(left) != 1 || err == nil || !strings.Contains(err.Error(), "may still have a voter's rights") {
				t.Errorf("without the registry, it left %v and returned %v", left, err)
			}
			return nil
		})
		said := (&slowNode{revokeErr: api.Refuse("unknown_field", "decommission")}).says(t, func(c *admin.Client) error {
			_, err := c.Decommission(t.Context(), "c")
			return err
		})
		if !strings.Contains(said, "edgereel cluster revoke node c") {
			t.Errorf("to a cluster of v0.8.0, it says %q", said)
		}
	})
}

func TestReplace_DecommissionsANodeWithoutVotes(t *testing.T) {
	for shard, want := range map[uint32]any{1: "c", 2: nil} { // c votes in shard 1
		synctest.Test(t, func(t *testing.T) {
			n := &slowNode{}
			n.says(t, func(c *admin.Client) error {
				_, err := c.Join(t.Context(), admin.Replacing("c", &admin.Join{Node: "d", Groups: []uint32{shard}}))
				return err
			})
			if got := n.revoked.Load(); got != want {
				t.Errorf("the replacement in shard %d decommissioned %v, want %v", shard, got, want)
			}
		})
	}
}
