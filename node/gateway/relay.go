package gateway

import (
	"context"
	"io"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/mesh/relay"
)

// forwardedPaths maps the [leader.ProcedureOf] of each [api.Forwarded] procedure's request to
// the procedure's path.
var forwardedPaths = func() map[string]string {
	paths := map[string]string{}
	for _, p := range procedures {
		if p.Has(api.Forwarded) {
			paths[leader.ProcedureOf(relay.NewRequest(p.Path))] = p.Path
		}
	}
	return paths
}()

// Relay passes an edge's calls on to the voters.
type Relay interface {
	// IsEdge reports whether this node lacks a voter's rights.
	IsEdge() bool
	// Call has a voter serve a public call, and passes each response message to send.
	Call(ctx context.Context, head *edgereelv1.Forwarded, request proto.Message, send func(any) error) error
}

func (g *Gateway) isEdge() bool { return g.cfg.Relay != nil && g.cfg.Relay.IsEdge() }

// relayToVoter is the interceptor that relays an edge's calls after their admission.
func (g *Gateway) relayToVoter(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		a := admitted(ctx)
		if a.caller.behindEdge || !g.isEdge() || a.procedure.Has(api.Forwarded|api.Local) {
			return next(ctx, spec, stream)
		}
		request := relay.NewRequest(spec.Procedure)
		if err := stream.Receive(request); err != nil {
			return err
		}
		head := &edgereelv1.Forwarded{Procedure: spec.Procedure, Credentials: a.caller.credentials}
		if a.limited != nil {
			head.UnlessDecided = string(leader.CodeRateLimited)
		}
		err := g.cfg.Relay.Call(ctx, head, request, stream.Send)
		if d := api.DetailOf(err); a.limited != nil && d.GetCode() == head.GetUnlessDecided() && d.GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE {
			return g.limitError(a.limited)
		}
		return err
	}
}

// decodedStream is the stream of a call whose request has already been decoded.
type decodedStream struct {
	request proto.Message
	send    func(any) error
}

func (s *decodedStream) Receive(message any) error {
	if s.request == nil {
		return io.EOF
	}
	proto.Merge(message.(proto.Message), s.request)
	s.request = nil
	return nil
}

func (*decodedStream) SendHeaders() error       { return nil }
func (s *decodedStream) Send(message any) error { return s.send(message) }
