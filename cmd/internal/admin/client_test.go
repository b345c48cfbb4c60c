package admin_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/admin/admintest"
)

// member is a node of a cluster in which a, b and c hold the registry and shard 1, and x holds
// shard 2. The edge claims in gossip to be a voter.
type member struct {
	edgereelv1connect.UnimplementedClusterServiceHandler
	edgereelv1connect.UnimplementedPlacementServiceHandler

	name  string
	asked atomic.Int32
}

func newMembers() admintest.Nodes {
	all := admintest.Nodes{}
	for name := range strings.FieldsSeq("a b c x edge") {
		all[name] = &member{name: name}
	}
	return all
}

func (m *member) Status(context.Context, *edgereelv1.StatusRequest) (*edgereelv1.StatusResponse, error) {
	m.asked.Add(1)
	founders := []string{"a", "b", "c"}
	res := &edgereelv1.StatusResponse{Node: m.name, ShardIds: []uint32{1, 2}, Registry: &edgereelv1.RegistryStatus{Leader: "b", Voters: founders}}
	for name := range newMembers() {
		res.Members = append(res.Members, &edgereelv1.Member{Node: name, State: "alive", ApiAddress: name + ":1", Roles: []string{"voter"}})
	}
	if slices.Contains(founders, m.name) {
		res.Shards = []*edgereelv1.ShardStatus{{Shard: 1, Leader: "b", Voters: founders}}
	} else if m.name == "x" {
		res.Shards = []*edgereelv1.ShardStatus{{Shard: 2, Leader: "x", Voters: []string{"x"}}}
	}
	return res, nil
}

func (*member) GetPlacement(context.Context, *edgereelv1.GetPlacementRequest) (*edgereelv1.GetPlacementResponse, error) {
	hosts := []*edgereelv1.PlacementHost{{Node: "a"}, {Node: "b"}, {Node: "c"}, {Node: "x"}}
	return &edgereelv1.GetPlacementResponse{Placement: &edgereelv1.Placement{Seq: 1, Hosts: hosts}}, nil
}

func names(c *admin.Client) string {
	var all []string
	for _, n := range c.Nodes {
		all = append(all, n.Name)
	}
	return strings.Join(all, " ")
}

func TestConnect_FindsMembersThatTheFileLacks(t *testing.T) {
	for name, test := range map[string]struct {
		role  string
		scope admin.Scope
		want  string
		asked string
	}{
		"any node":     {"admin", admin.AnyNode, "a b c", "a"},
		"all voters":   {"admin", admin.AllVoters, "a b c x", "a b c x"},
		"all nodes":    {"auditor", admin.AllNodes, "a b c edge x", "a b c edge x"},
		"narrow token": {"operator", admin.AnyNode, "a", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			all := newMembers()
			c := all.Connect(t, test.role, "a", admin.Options{Scope: test.scope})
			if got := names(c); got != test.want {
				t.Errorf("%s: the members are %q, want %q", name, got, test.want)
			}
			for node, handler := range all {
				if asked := handler.(*member).asked.Load() > 0; asked != slices.Contains(strings.Fields(test.asked), node) {
					t.Errorf("%s: %s got the token: %t", name, node, asked)
				}
				if _, err := c.Node(node, c.Token); (err == nil) != slices.Contains(strings.Fields(test.want), node) {
					t.Errorf("%s: asking the client for %s returned %v", name, node, err)
				}
			}
		})
	}
}

// An edge has told the voters that b's address is its own.
func TestConnect_SendsNoTokenToAFalseAddress(t *testing.T) {
	for _, scope := range []admin.Scope{admin.AnyNode, admin.AllVoters} {
		synctest.Test(t, func(t *testing.T) {
			all := newMembers()
			c := all.Connect(t, "admin", "a", admin.Options{Scope: scope, Identify: func(_ context.Context, address string) (string, error) {
				return strings.Replace(strings.TrimSuffix(address, ":1"), "b", "edge", 1), nil
			}})
			if _, err := c.Node("b", c.Token); err == nil || all["b"].(*member).asked.Load() > 0 {
				t.Errorf("scope %d: the token can reach the false address", scope)
			}
			if _, err := c.Node("c", c.Token); err != nil {
				t.Errorf("scope %d: %v", scope, err)
			}
		})
	}
}

func TestConnect_DoesNotWaitForNodesThatAreDown(t *testing.T) {
	for down, want := range map[string]time.Duration{"c": 0, "a": 250 * time.Millisecond, "a b c": time.Second} {
		synctest.Test(t, func(t *testing.T) {
			all, start := newMembers(), time.Now()
			for name := range strings.FieldsSeq(down) {
				delete(all, name)
			}
			all.Connect(t, "admin", "a b c", admin.Options{})
			if took := time.Since(start); took > want {
				t.Errorf("without %s, connecting took %v of virtual time, want at most %v", down, took, want)
			}
		})
	}
}

func TestStep_AsksSilentNodesLast(t *testing.T) {
	for _, scope := range []admin.Scope{admin.AnyNode, admin.AllVoters} {
		synctest.Test(t, func(t *testing.T) {
			all := newMembers()
			delete(all, "a")
			delete(all, "x")
			var order []string
			err := all.Connect(t, "admin", "a b c", admin.Options{Scope: scope}).Step(t.Context(), func(n *client.NodeCaller) error {
				order = append(order, n.Name())
				return &client.Error{Effect: client.NotAppliedRetryable, Code: "no_leader"}
			})
			if err == nil || len(order) < 3 || !slices.Equal(order[:3], []string{"b", "c", "a"}) {
				t.Errorf("scope %d: it asks %v and returns %v", scope, order, err)
			}
		})
	}
}
