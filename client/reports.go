package client

import (
	"context"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// reportCall is longer than a node waits for the analytics service.
const reportCall = 12 * time.Second

// Reports reads reports and round history. It is safe for concurrent use.
type Reports struct{ handle }

// Reports returns a Reports that authenticates with an auditor, operator or studio token.
func (c *Client) Reports(token string) *Reports { return &Reports{handle{c: c, token: token}} }

// GetRevenue returns turnover, wins and gross gaming revenue.
func (r *Reports) GetRevenue(ctx context.Context, req *edgereelv1.GetRevenueRequest) (*edgereelv1.GetRevenueResponse, error) {
	return invoke(ctx, &r.handle, operation{kind: "get_revenue", timeout: reportCall}, (*node).GetRevenue, req)
}

// GetReturns returns the actual and the declared return to player.
func (r *Reports) GetReturns(ctx context.Context, req *edgereelv1.GetReturnsRequest) (*edgereelv1.GetReturnsResponse, error) {
	return invoke(ctx, &r.handle, operation{kind: "get_returns", timeout: reportCall}, (*node).GetReturns, req)
}

// GetLiability returns the money that open rounds hold.
func (r *Reports) GetLiability(ctx context.Context, req *edgereelv1.GetLiabilityRequest) (*edgereelv1.GetLiabilityResponse, error) {
	return invoke(ctx, &r.handle, operation{kind: "get_liability", timeout: reportCall}, (*node).GetLiability, req)
}

// ListLargeWins returns the largest wins in each currency.
func (r *Reports) ListLargeWins(ctx context.Context, req *edgereelv1.ListLargeWinsRequest) (*edgereelv1.ListLargeWinsResponse, error) {
	return invoke(ctx, &r.handle, operation{kind: "list_large_wins", timeout: reportCall}, (*node).ListLargeWins, req)
}

// GetReconciliation returns each day's change in the players' balances.
func (r *Reports) GetReconciliation(ctx context.Context, req *edgereelv1.GetReconciliationRequest) (*edgereelv1.GetReconciliationResponse, error) {
	return invoke(ctx, &r.handle, operation{kind: "get_reconciliation", timeout: reportCall}, (*node).GetReconciliation, req)
}

// GetJackpotReport returns each day's change in the jackpots.
func (r *Reports) GetJackpotReport(ctx context.Context, req *edgereelv1.GetJackpotReportRequest) (*edgereelv1.GetJackpotReportResponse, error) {
	return invoke(ctx, &r.handle, operation{kind: "get_jackpot_report", timeout: reportCall}, (*node).GetJackpotReport, req)
}

// ListTransactions returns a page of payments.
func (r *Reports) ListTransactions(ctx context.Context, req *edgereelv1.ListTransactionsRequest) (*edgereelv1.ListTransactionsResponse, error) {
	return invoke(ctx, &r.handle, operation{kind: "list_transactions", timeout: reportCall}, (*node).ListTransactions, req)
}

// ListRounds returns a page of a wallet's rounds.
func (r *Reports) ListRounds(ctx context.Context, req *edgereelv1.ListRoundsRequest) (*edgereelv1.ListRoundsResponse, error) {
	return invoke(ctx, &r.handle, operation{kind: "list_rounds", timeout: reportCall}, (*node).ListRounds, req)
}

// GetRound returns a round with its steps.
func (r *Reports) GetRound(ctx context.Context, req *edgereelv1.GetRoundRequest) (*edgereelv1.GetRoundResponse, error) {
	return invoke(ctx, &r.handle, operation{kind: "get_round", timeout: reportCall}, (*node).GetRound, req)
}
