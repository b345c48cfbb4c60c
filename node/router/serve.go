package router

import (
	"context"

	"go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/internal/forward"
	"github.com/edgereel/edgereel/node/leader"
)

// unreachable is for an attempt that surely had no effect.
func unreachable(text string) error {
	return api.Refuse("unreachable", "%s", text)
}

// unresolved is for an attempt nobody can say the effect of. What the mesh says
// of it (addresses, peers) is for the log, not for players.
func (r *Router) unresolved(ctx context.Context, node string, err error) error {
	r.cfg.Logger.DebugContext(ctx, "a forwarded call is unresolved", "leader", node, "error", err)
	return api.Refuse("unresolved", "the shard's leader %s did not answer", node)
}

// NewRequest gives an empty request message of a procedure shards answer, nil
// for any other.
func NewRequest(procedure string) proto.Message { return leader.NewRequest(procedure) }

// ServeForwarded answers a call another node's gateway sent here.
func (r *Router) ServeForwarded(ctx context.Context, body []byte) ([]byte, error) {
	// The mesh brought the caller's trace; a span of this node's own carries it
	// on, so that what the leader does is recorded here.
	ctx, span := r.cfg.Tracer.Start(ctx, "forwarded", trace.WithSpanKind(trace.SpanKindServer))
	defer span.End()
	return forward.Server{NewRequest: NewRequest, Answer: r.answer}.Serve(ctx, body)
}

func (r *Router) answer(ctx context.Context, head *edgereelv1.Forwarded, req proto.Message) (proto.Message, error) {
	r.mu.Lock()
	var local Local
	var replica Replica
	if st := r.shards[head.GetShard()]; st != nil {
		local, replica = st.local, st.replica
	}
	r.mu.Unlock()
	if local == nil {
		return nil, unreachable("this node has no replica of the shard")
	}
	if sent := head.GetSlotMap(); sent != 0 && sent != r.cfg.Slots.checksum {
		return nil, r.otherShards(replica.Leader())
	}
	return local.Serve(ctx, leader.Call{Principal: head.GetPrincipal(), Request: req, UnlessDecided: head.GetUnlessDecided()})
}

// otherShards refuses a sender that lists other shards. It may seek wallets in the wrong
// shard, or leave a shard out where it asks all (PROTOCOL 1). The wrong list may also be
// this node's, so a follower lets the sender go on to the leader.
func (r *Router) otherShards(leads string) error {
	const text = "the node that was asked and node %s differ in the shards of their node.yaml"
	if leads != r.cfg.Node {
		return &forward.Refusal{Err: api.Refuse("not_leader", text, r.cfg.Node), Leader: leads}
	}
	return api.Refuse("not_here", text, r.cfg.Node)
}
