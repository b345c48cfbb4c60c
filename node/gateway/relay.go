package gateway

import (
	"context"
	"io"
	"slices"
	"strings"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/internal/mesh/relay"
	"github.com/edgereel/edgereel/node/leader"
)

// Voters do not take an edge's word for anything (PROTOCOL 34), so an edge never
// derives requests from its caller's. It handles a public call in one of three ways:
//   - It forwards a frequent wallet call unchanged to the shard's leader.
//   - It serves a call that concerns only itself.
//   - It relays any other call to a voter, which takes all the steps of that call.

// forwardedProcedures lists the calls that an edge forwards to a shard's leader, by their
// [leader.ProcedureOf]. Their handlers must route the request once, and unchanged.
var forwardedProcedures = map[string]string{
	"GetWallet":         edgereelv1connect.PlayerServiceGetWalletProcedure,
	"OpenSession":       edgereelv1connect.PlayerServiceOpenSessionProcedure,
	"Play":              edgereelv1connect.PlayerServicePlayProcedure,
	"LookUpStep":        edgereelv1connect.PlayerServiceLookUpStepProcedure,
	"CloseSession":      edgereelv1connect.PlayerServiceCloseSessionProcedure,
	"OperatorGetWallet": edgereelv1connect.OperatorServiceGetWalletProcedure,
	"Deposit":           edgereelv1connect.OperatorServiceDepositProcedure,
	"Withdraw":          edgereelv1connect.OperatorServiceWithdrawProcedure,
	"Reverse":           edgereelv1connect.OperatorServiceReverseProcedure,
}

// localProcedures lists the procedures and whole services that an edge serves itself.
var localProcedures = []string{
	edgereelv1connect.PlayerServiceListGamesProcedure,
	edgereelv1connect.ClusterServiceStatusProcedure,
	edgereelv1connect.AccessServiceName, // an edge refuses changes, because the voter must see the client's address
	edgereelv1connect.LobbyServiceName,
	edgereelv1connect.AuditServiceName,
	edgereelv1connect.FeedServiceName,
	edgereelv1connect.TelemetryServiceName,
	edgereelv1connect.TrafficServiceName,
	edgereelv1connect.UpgradeServiceName,
	edgereelv1connect.TrustServiceName, // an edge refuses changes, so that no new key or token passes through it
	edgereelv1connect.StaffServiceIssuePersonalTokenProcedure,
}

// isRelayed reports whether an edge relays a procedure to a voter.
func isRelayed(path string) bool {
	for _, forwarded := range forwardedProcedures {
		if path == forwarded {
			return false
		}
	}
	return !isLocal(path)
}

func isLocal(path string) bool {
	service, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	return slices.Contains(localProcedures, path) || slices.Contains(localProcedures, service)
}

// Relay passes an edge's calls on to the voters.
type Relay interface {
	// IsEdge reports whether this node lacks a voter's rights.
	IsEdge() bool
	// Call has a voter serve a public call, and passes each response message to send. It
	// returns false if the voter runs a release that expects edges to serve the call.
	Call(ctx context.Context, head *edgereelv1.Forwarded, request proto.Message, send func(any) error) (bool, error)
}

func (g *Gateway) isEdge() bool { return g.cfg.Relay != nil && g.cfg.Relay.IsEdge() }

// relayToVoter is the interceptor that relays an edge's calls after their admission.
func (g *Gateway) relayToVoter(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		a := admitted(ctx)
		if a.caller.behindEdge || !g.isEdge() || !isRelayed(spec.Procedure) {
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
		if served, err := g.cfg.Relay.Call(ctx, head, request, stream.Send); served {
			if d := api.DetailOf(err); a.limited != nil && d.GetCode() == head.GetUnlessDecided() && d.GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE {
				return g.limitError(a.limited)
			}
			return err
		}
		return next(ctx, spec, &decodedStream{request: request, send: stream.Send})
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
