package reporting

import (
	"cmp"
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/gateway"
)

// GetJackpotReport passes the pots' adjustments to the service, because the registry has no feed.
func (r *Relay) GetJackpotReport(ctx context.Context, req *edgereelv1.GetJackpotReportRequest) (*edgereelv1.GetJackpotReportResponse, error) {
	accounts, err := r.JackpotAccounts(ctx, cmp.Or(r.scopeOf(gateway.ClaimsOf(ctx)).Operator, req.GetFilter().GetOperator()))
	if err != nil {
		return nil, err
	}
	req.Accounts = nil
	for _, a := range accounts {
		req.Accounts = append(req.Accounts, &edgereelv1.JackpotAccount{Pot: a.GetPot(), Exponent: a.GetExponent(), Changes: a.GetChanges()})
	}
	return relay(ctx, r, r.service.GetJackpotReport, req)
}
