package router

import (
	"context"

	"go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/telemetry/spans"
)

// unreachable returns the error for an attempt that definitely had no effect.
func unreachable(text string) error {
	return api.Refuse("unreachable", "%s", text)
}

// unresolved returns the error for an attempt with an unknown effect. The cause
// contains internal addresses, so it is logged but not returned.
func (r *Router) unresolved(ctx context.Context, node string, err error) error {
	r.cfg.Logger.DebugContext(ctx, "a forwarded call is unresolved", "leader", node, "error", err)
	return api.Refuse("unresolved", "the shard's leader %s did not answer", node)
}

// ServeForwarded handles a call that a voter's gateway has forwarded. It trusts the
// caller's identity that the voter states.
func (r *Router) ServeForwarded(ctx context.Context, body []byte) ([]byte, error) {
	return r.ServeThrough(ctx, body, func(ctx context.Context, head *edgereelv1.Forwarded, req proto.Message, shard Local) (proto.Message, error) {
		return shard.Serve(ctx, leader.Call{Principal: head.GetPrincipal(), Request: req, UnlessDecided: head.GetUnlessDecided()})
	})
}

// Authorizer establishes who made a forwarded call, and passes the call to the shard.
type Authorizer func(ctx context.Context, head *edgereelv1.Forwarded, req proto.Message, shard Local) (proto.Message, error)

// ServeThrough handles a forwarded call by passing it through authorize.
func (r *Router) ServeThrough(ctx context.Context, body []byte, authorize Authorizer) ([]byte, error) {
	// Continue the caller's trace in a local span, so that this node records the
	// leader's work.
	ctx, span := r.cfg.Tracer.Start(ctx, "forwarded", trace.WithSpanKind(trace.SpanKindServer))
	defer span.End()
	answer := func(ctx context.Context, head *edgereelv1.Forwarded, req proto.Message) (proto.Message, error) {
		res, err := r.answer(ctx, head, req, authorize)
		spans.SetShard(ctx, head.GetShard())
		spans.SetError(ctx, err)
		return res, err
	}
	return meshcall.Server{NewRequest: leader.NewRequest, Answer: answer}.Serve(ctx, body)
}

func (r *Router) answer(ctx context.Context, head *edgereelv1.Forwarded, req proto.Message, authorize Authorizer) (proto.Message, error) {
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
	if r.Slots().givenAway(head.GetShard(), req) {
		return nil, api.Refuse("not_here", "the node that was asked does not know the wallet's shard yet")
	}
	return authorize(ctx, head, req, local)
}

// otherShards returns the error for a sender whose shard list differs from this
// node's. Such a sender could route wallets to the wrong shard, or miss a shard in a
// cluster-wide call (PROTOCOL 1). Only the leader rejects the call. A follower
// redirects it to the leader, because the follower's own list may be the one that is
// wrong.
func (r *Router) otherShards(leads string) error {
	const text = "the node that was asked and node %s differ in the shards of their node.yaml"
	if leads != r.cfg.Node {
		return &meshcall.Refusal{Err: api.Refuse("not_leader", text, r.cfg.Node), Leader: leads}
	}
	return api.Refuse("not_here", text, r.cfg.Node)
}
