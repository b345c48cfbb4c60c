package reports

import (
	"cmp"
	"context"

	"github.com/edgereel/edgereel/analytics/sqlstore"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// GetRevenue implements ReportService.
func (s *Service) GetRevenue(ctx context.Context, req *edgereelv1.GetRevenueRequest) (*edgereelv1.GetRevenueResponse, error) {
	q := query{filter: req.GetFilter(), maxDays: maxDays, forStudios: true, page: pageOf(req)}
	by := sqlstore.Grouping{OmitPlayers: req.GetOmitPlayers()}
	for _, name := range req.GetGroupBy() {
		switch name {
		case "month":
			by.Month = true
		case "day":
			by.Day = true
		case "hour":
			by.Hour, q.maxDays = true, maxHourlyDays
		case "operator":
			by.Operator = true
		case "game":
			by.Game = true
		case "currency":
		default:
			return nil, api.Refuse("invalid", "cannot group by %.40q; use month, day, hour, operator, game or currency", name)
		}
	}
	return serve(ctx, s, req, q, func(v *sqlstore.View, f sqlstore.Filter) (*edgereelv1.GetRevenueResponse, error) {
		return v.Revenue(ctx, f, by)
	})
}

// GetReturns implements ReportService.
func (s *Service) GetReturns(ctx context.Context, req *edgereelv1.GetReturnsRequest) (*edgereelv1.GetReturnsResponse, error) {
	q := query{filter: req.GetFilter(), maxDays: maxDays, forStudios: true, page: pageOf(req)}
	return serve(ctx, s, req, q, func(v *sqlstore.View, f sqlstore.Filter) (*edgereelv1.GetReturnsResponse, error) {
		return v.Returns(ctx, f)
	})
}

// GetLiability implements ReportService.
func (s *Service) GetLiability(ctx context.Context, req *edgereelv1.GetLiabilityRequest) (*edgereelv1.GetLiabilityResponse, error) {
	q := query{filter: req.GetFilter(), cumulative: true}
	if f, day := req.GetFilter(), req.GetDay(); day != "" && f.GetFromDay() == "" && f.GetToDay() == "" {
		q.filter = &edgereelv1.ReportFilter{ToDay: day, Operator: f.GetOperator(), Game: f.GetGame(), Currency: f.GetCurrency()}
		q.maxDays = 1
	}
	return serve(ctx, s, req, q, func(v *sqlstore.View, f sqlstore.Filter) (*edgereelv1.GetLiabilityResponse, error) {
		return v.Liability(ctx, f)
	})
}

// ListLargeWins implements ReportService.
func (s *Service) ListLargeWins(ctx context.Context, req *edgereelv1.ListLargeWinsRequest) (*edgereelv1.ListLargeWinsResponse, error) {
	if least := req.GetMinWinMinor(); least < 0 || least > 0 && req.GetFilter().GetCurrency() == "" {
		return nil, api.Refuse("invalid", "a minimum win must be positive and needs a currency")
	}
	q := query{filter: req.GetFilter(), maxDays: maxDays, limit: cmp.Or(req.GetLimit(), defaultWins)}
	return serve(ctx, s, req, q, func(v *sqlstore.View, f sqlstore.Filter) (*edgereelv1.ListLargeWinsResponse, error) {
		return v.LargeWins(ctx, f, req.GetMinWinMinor(), int(q.limit))
	})
}

// GetReconciliation implements ReportService.
func (s *Service) GetReconciliation(ctx context.Context, req *edgereelv1.GetReconciliationRequest) (*edgereelv1.GetReconciliationResponse, error) {
	q := query{filter: req.GetFilter(), maxDays: maxDays, cumulative: true, withoutGames: true, page: pageOf(req)}
	return serve(ctx, s, req, q, func(v *sqlstore.View, f sqlstore.Filter) (*edgereelv1.GetReconciliationResponse, error) {
		if req.GetByMonth() {
			return v.MonthlyReconciliation(ctx, f)
		}
		return v.Reconciliation(ctx, f)
	})
}

// GetJackpotReport implements ReportService.
func (s *Service) GetJackpotReport(ctx context.Context, req *edgereelv1.GetJackpotReportRequest) (*edgereelv1.GetJackpotReportResponse, error) {
	q := query{filter: req.GetFilter(), maxDays: maxDays, cumulative: true, withoutGames: true, uncached: true}
	return serve(ctx, s, req, q, func(v *sqlstore.View, f sqlstore.Filter) (*edgereelv1.GetJackpotReportResponse, error) {
		return v.Jackpots(ctx, f, req.GetAccounts(), req.GetByMonth())
	})
}

// ListTransactions implements ReportService.
func (s *Service) ListTransactions(ctx context.Context, req *edgereelv1.ListTransactionsRequest) (*edgereelv1.ListTransactionsResponse, error) {
	q := query{filter: req.GetFilter(), limit: cmp.Or(req.GetLimit(), defaultPage), withoutGames: true, uncached: true}
	if req.GetTransactionId() == "" {
		q.maxDays = maxDays
	}
	return serve(ctx, s, req, q, func(v *sqlstore.View, f sqlstore.Filter) (*edgereelv1.ListTransactionsResponse, error) {
		return v.Transactions(ctx, f, req.GetTransactionId(), req.GetPageToken(), int(q.limit))
	})
}

// ListRounds implements ReportService.
func (s *Service) ListRounds(ctx context.Context, req *edgereelv1.ListRoundsRequest) (*edgereelv1.ListRoundsResponse, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, api.Refuse("invalid", "%s", err)
	}
	q := query{limit: cmp.Or(req.GetLimit(), defaultPage)}
	return serve(ctx, s, req, q, func(v *sqlstore.View, f sqlstore.Filter) (*edgereelv1.ListRoundsResponse, error) {
		f.Game, f.OpenedFromMS, f.OpenedToMS = req.GetGame(), req.GetFromMs(), req.GetToMs()
		return v.Rounds(ctx, f, id.String(), req.GetPageToken(), int(q.limit))
	})
}

// GetRound implements ReportService.
func (s *Service) GetRound(ctx context.Context, req *edgereelv1.GetRoundRequest) (*edgereelv1.GetRoundResponse, error) {
	atCasino, sentToCasino := wallet.ParseCasinoID(req.GetRound())
	if _, err := wallet.ParseRef(req.GetRound()); err != nil && !sentToCasino {
		return nil, api.Refuse("invalid", "%s", err)
	}
	return serve(ctx, s, req, query{}, func(v *sqlstore.View, f sqlstore.Filter) (*edgereelv1.GetRoundResponse, error) {
		if sentToCasino {
			return v.CasinoRound(ctx, f, atCasino.Bet.String(), req.GetPageToken())
		}
		return v.Round(ctx, f, req.GetRound(), req.GetPageToken())
	})
}
