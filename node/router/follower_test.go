package router_test

import (
	"context"
	"log/slog"
	"testing"

	"go.opentelemetry.io/otel/trace/noop"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/router"
)

// routers is a mesh of real routers.
type routers map[string]*router.Router

func (m routers) Call(ctx context.Context, node, _ string, body []byte) ([]byte, error) {
	return m[node].ServeForwarded(ctx, body)
}

// The edge and the leader agree on the shards. A follower that lists others must not end
// the edge's search for the leader.
func TestCall_FollowerWithOtherShards(t *testing.T) {
	all := routers{}
	for node, ids := range map[string][]uint32{"edge": {1}, "follower": {1, 2}, "leader": {1}} {
		var list []router.Shard
		for _, id := range ids {
			list = append(list, router.Shard{ID: id, Home: "r", Voters: []string{"follower", "leader"}})
		}
		slots, err := router.NewSlotMap(list)
		if err != nil {
			t.Fatal(err)
		}
		all[node] = router.New(router.Config{Node: node, Slots: slots, Mesh: all, Logger: slog.New(slog.DiscardHandler), Tracer: noop.NewTracerProvider().Tracer("")})
	}
	all["follower"].Attach(1, local{func(context.Context, leader.Call) (proto.Message, error) {
		return nil, api.Refuse("not_leader", "another node leads")
	}}, &replica{leader: "leader"})
	all["leader"].Attach(1, local{func(context.Context, leader.Call) (proto.Message, error) {
		return &edgereelv1.CashResponse{BalanceMinor: 7}, nil
	}}, &replica{leader: "leader"})
	for i := range 3 {
		if balance, err := deposit(t.Context(), all["edge"]); err != nil || balance != 7 {
			t.Errorf("call %d gets the balance %d and the error %v", i+1, balance, err)
		}
	}
}
