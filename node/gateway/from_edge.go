package gateway

import (
	"context"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/router"
)

// ServeRelayed serves a public call that an edge has relayed, as if its caller had sent
// it to this node. It passes each response message to send.
func (g *Gateway) ServeRelayed(ctx context.Context, head *edgereelv1.Forwarded, request proto.Message, send func(any) error) error {
	// An edge lists games itself, but needs their details from a voter.
	if p := procedures[head.GetProcedure()]; p != nil && p.Has(api.Local) && p.Path != edgereelv1connect.PlayerServiceListGamesProcedure {
		return notFromEdge(head.GetProcedure())
	}
	return g.serveBehindEdge(ctx, head, head.GetProcedure(), nil, &decodedStream{request: request, send: send})
}

// ServeForwarded serves a wallet call that an edge has forwarded to this node's replica
// of a shard. The call passes through the same authorization and handler as a public
// call. The identity that the edge states is ignored.
func (g *Gateway) ServeForwarded(ctx context.Context, head *edgereelv1.Forwarded, request proto.Message, shard router.Local) (response proto.Message, err error) {
	if head.GetCredentials() == nil {
		return nil, api.Refuse("not_here", "the node that was asked is an edge that does not forward tokens, and must be upgraded")
	}
	if statement, ok := request.(*edgereelv1.GetStatementRequest); ok {
		return g.serveWatch(ctx, head.GetCredentials(), statement, shard)
	}
	path, found := forwardedPaths[leader.ProcedureOf(request)]
	if !found {
		return nil, notFromEdge(leader.ProcedureOf(request))
	}
	err = g.serveBehindEdge(ctx, head, path, shard, &decodedStream{request: request, send: func(message any) error {
		response = message.(proto.Message)
		return nil
	}})
	return response, err
}

func notFromEdge(procedure string) error {
	return api.Refuse("not_here", "voters do not accept %s from an edge", procedure)
}

func (g *Gateway) serveBehindEdge(ctx context.Context, head *edgereelv1.Forwarded, path string, shard router.Local, stream connect.ServerStream) error {
	c := g.callerBehindEdge(head.GetCredentials())
	c.shard, c.edgeRestriction = shard, head.GetUnlessDecided()
	return g.server.Call(context.WithValue(ctx, callerKey{}, c), path, nil, stream)
}

// admitBehindEdge authorizes a call from an edge. Rate limits are the edge's business.
// An edge can restrict a call to the retry of a committed operation, but it cannot lift
// that restriction.
func (a *admission) admitBehindEdge(request any) error {
	granted, err := a.gateway.permit(a.caller, a.procedure, request)
	a.grant = granted
	// An expiry by the edge's clock counts too, because the edge may conceal the result.
	if code := a.caller.edgeRestriction; a.unlessDecided == "" && (code == string(leader.CodeRateLimited) || code == string(leader.CodeTokenExpired)) {
		a.unlessDecided = code
	}
	return err
}

func isBehindEdge(ctx context.Context) bool {
	c, ok := ctx.Value(callerKey{}).(*caller)
	return ok && c.behindEdge
}

// serveWatch serves one poll of a WatchWallet call, which waits at the edge so that it
// occupies no voter. The response has only the fields that a player may see.
func (g *Gateway) serveWatch(ctx context.Context, credentials *edgereelv1.Credentials, req *edgereelv1.GetStatementRequest, shard router.Local) (proto.Message, error) {
	watch := procedures[edgereelv1connect.LobbyServiceWatchWalletProcedure]
	granted, err := g.permit(g.callerBehindEdge(credentials), watch, &edgereelv1.WatchWalletRequest{Wallet: req.GetWallet()})
	if err != nil {
		return nil, err
	}
	ask := &edgereelv1.GetStatementRequest{Wallet: req.GetWallet(), Limit: usualLines, Cursor: req.GetCursor()}
	response, err := shard.Serve(ctx, leader.Call{Principal: granted.principal, Request: ask})
	if err != nil {
		return nil, err
	}
	page, _ := response.(*edgereelv1.GetStatementResponse)
	visible := &edgereelv1.GetStatementResponse{Position: page.GetPosition(), Wallet: page.GetWallet(), Seamless: page.GetSeamless()}
	for _, line := range page.GetLines() {
		shown := &edgereelv1.StatementLine{
			WalletSeq: line.GetWalletSeq(), TimeMs: line.GetTimeMs(), Kind: line.GetKind(), ChangeMinor: line.GetChangeMinor(), BalanceMinor: line.GetBalanceMinor(),
			Jackpot: line.GetJackpot(),
		}
		if page.GetSeamless() { // for showCasinoBalance
			shown.Step, shown.CostMinor, shown.PaidMinor = line.GetStep(), line.GetCostMinor(), line.GetPaidMinor()
			shown.CasinoRound, shown.CasinoBalanceMinor = line.GetCasinoRound(), line.GetCasinoBalanceMinor()
			shown.Delivery = line.GetDelivery()
		}
		visible.Lines = append(visible.Lines, shown)
	}
	return visible, nil
}
