package gateway

import (
	"cmp"
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

const (
	usualLines = 100
	mostLines  = 500
	// mostKeyBytes bounds a transaction id, as the ledger does.
	mostKeyBytes = 64
)

// LookUpTransaction returns the status of a transaction ID.
func (o *operators) LookUpTransaction(ctx context.Context, req *edgereelv1.LookUpTransactionRequest) (*edgereelv1.LookUpTransactionResponse, error) {
	res := &edgereelv1.LookUpTransactionResponse{}
	if n := len(req.GetTransactionId()); n == 0 || n > mostKeyBytes {
		return nil, invalid("a transaction id must have 1 to %d bytes", mostKeyBytes)
	}
	if id, sentToCasino := wallet.ParseCasinoID(req.GetTransactionId()); sentToCasino && req.GetWallet() == "" {
		return res, o.routeTo(ctx, o.cfg.Router.Slots().Of(id.Bet.Slot()), req, res)
	}
	return res, o.route(ctx, req, res)
}

// GetStatement returns a page of a wallet's operations.
func (o *operators) GetStatement(ctx context.Context, req *edgereelv1.GetStatementRequest) (*edgereelv1.GetStatementResponse, error) {
	limit := cmp.Or(req.GetLimit(), usualLines)
	switch {
	case limit > mostLines:
		return nil, invalid("limit is %d; it must be 1 to %d", limit, mostLines)
	case req.GetFromMs() < 0 || req.GetToMs() < 0 || req.GetToMs() != 0 && req.GetToMs() <= req.GetFromMs():
		return nil, invalid("to_ms must be greater than from_ms, and neither may be negative")
	}
	res := &edgereelv1.GetStatementResponse{}
	ask := &edgereelv1.GetStatementRequest{
		Wallet: req.GetWallet(), FromMs: req.GetFromMs(), ToMs: req.GetToMs(), Limit: limit, Cursor: req.GetCursor(), NewestFirst: req.GetNewestFirst(),
	}
	return res, o.route(ctx, ask, res)
}
