package reporting

import (
	"cmp"
	"context"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/gateway"
)

// GetJackpotReport passes the pots' adjustments to the service, because the registry has no feed.
func (r *Relay) GetJackpotReport(ctx context.Context, req *edgereelv1.GetJackpotReportRequest) (*edgereelv1.GetJackpotReportResponse, error) {
	pots, ok := r.Pots(ctx)
	if !ok {
		return nil, api.Refuse("unavailable", "this node cannot reach the registry's leader, which has the jackpots' adjustments")
	}
	operator := cmp.Or(r.scopeOf(gateway.ClaimsOf(ctx)).Operator, req.GetFilter().GetOperator())
	req.Accounts = nil
	for _, a := range pots.Book.Accounts(operator, r.Registry().Operator) {
		req.Accounts = append(req.Accounts, &edgereelv1.JackpotAccount{Pot: a.GetPot(), Exponent: a.GetExponent(), Changes: a.GetChanges()})
	}
	return relay(ctx, r, r.service.GetJackpotReport, req)
}
