package sqlstore

import (
	"cmp"
	"context"
	"math/big"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Grouping says what splits the rows of a revenue report, besides the currency.
type Grouping struct {
	Month, Day, Hour, Operator, Game bool
	// OmitPlayers skips the count of distinct players.
	OmitPlayers bool
}

// group returns the cell of a row. Its day is a month if the rows are split only by that.
func (g Grouping) group(c cell) cell {
	switch {
	case g.Day:
	case g.Month:
		c.day = monthOf(c.day)
	default:
		c.day = ""
	}
	if !g.Operator {
		c.operator = ""
	}
	if !g.Game {
		c.game = ""
	}
	return c
}

// needsGames reports whether the totals of a brand's whole catalogue are too coarse for a report.
func needsGames(f Filter, by Grouping) bool { return by.Game || f.Game != "" || f.LimitGames }

// Revenue returns the totals of closed rounds.
func (v *View) Revenue(ctx context.Context, f Filter, by Grouping) (res *edgereelv1.GetRevenueResponse, err error) {
	res = &edgereelv1.GetRevenueResponse{}
	if res.Rows, res.NextPageToken, err = v.revenueRows(ctx, f, by); err != nil || res.GetNextPageToken() != "" {
		return res, err
	}
	whole := Grouping{OmitPlayers: by.OmitPlayers}
	if by == whole && f.Page.Token == "" {
		res.Totals = res.GetRows()
		return res, nil
	}
	f.Page = Page{}
	res.Totals, _, err = v.revenueRows(ctx, f, whole)
	return res, err
}

func (v *View) revenueRows(ctx context.Context, f Filter, by Grouping) (rows []*edgereelv1.RevenueRow, next string, err error) {
	q := sumQuery{sums: revenueSums, page: f.Page}
	if q.source, q.where, err = v.revenueSource(ctx, f, by); err != nil {
		return nil, "", err
	}
	var key totalKey
	var month string
	groupIf := func(wanted bool, column string, field any) {
		if wanted {
			q.columns, q.keys = q.columns+column+", ", append(q.keys, field)
		}
	}
	groupIf(by.Month, monthColumn, &month)
	groupIf(by.Day, "day", &key.day)
	groupIf(by.Hour, "hour_ms", &key.hourMS)
	groupIf(by.Operator, "operator", &key.operator)
	groupIf(by.Game, "game", &key.game)
	q.columns, q.keys = q.columns+"currency, exponent", append(q.keys, &key.currency, &key.exponent)
	if next, err = v.sum(ctx, q, func(s sums) { rows = append(rows, revenueRow(month, key, s)) }); err != nil {
		return nil, "", err
	}
	// Free wins are never negative, so a net result above the gross one has wrapped around.
	if slices.ContainsFunc(rows, func(r *edgereelv1.RevenueRow) bool { return r.GetNetMinor() > r.GetGgrMinor() }) {
		return nil, "", ErrTooLarge
	}
	if by.Hour || by.OmitPlayers || len(rows) == 0 {
		return rows, next, nil
	}
	periodOf := func(r *edgereelv1.RevenueRow) string { return cmp.Or(r.GetDay(), r.GetMonth()) }
	if by.Day || by.Month {
		f = f.within(periodOf(rows[0]), periodOf(rows[len(rows)-1]))
	}
	players, err := v.countPlayers(ctx, f, by)
	for _, r := range rows {
		r.Players = players[cell{periodOf(r), r.GetOperator(), r.GetGame(), r.GetCurrency()}]
	}
	return rows, next, err
}

// revenueSource selects the coarsest totals that are fine enough.
func (v *View) revenueSource(ctx context.Context, f Filter, by Grouping) (string, *conditions, error) {
	switch {
	case by.Hour:
		return hourlyTotals.name, f.conditions(), nil
	case !needsGames(f, by):
		return dailyBrandTotals.name, f.conditions(), nil
	case by.Day:
		return dailyTotals.name, f.conditions(), nil
	}
	days, err := v.activeDays(ctx, f)
	var months, otherDays []string
	for _, day := range days {
		if f.coversMonth(monthOf(day)) {
			months = append(months, monthOf(day))
		} else {
			otherDays = append(otherDays, day)
		}
	}
	const columns = "operator, game, currency, exponent, " + revenueSums
	where := f.withoutDays().conditions()
	return "(SELECT month AS day, " + columns + " FROM monthly_totals WHERE month = ANY(" + where.arg(slices.Compact(months)) + ")" +
		" UNION ALL SELECT day, " + columns + " FROM daily_totals WHERE day = ANY(" + where.arg(otherDays) + ")) AS totals", where, err
}

// activeDays lists the days on which a round has closed, in any game.
func (v *View) activeDays(ctx context.Context, f Filter) (days []string, _ error) {
	var day string
	where := f.withoutGames().conditions()
	err := v.tx.query(ctx, "SELECT DISTINCT day FROM daily_brand_totals"+where.clause()+" ORDER BY day", where.args, []any{&day}, func() { days = append(days, day) })
	return days, err
}

func revenueRow(month string, key totalKey, s sums) *edgereelv1.RevenueRow {
	row := &edgereelv1.RevenueRow{
		Month: month, Day: key.day, HourMs: key.hourMS, Operator: key.operator, Game: key.game, Currency: key.currency, Exponent: uint32(key.exponent),
		Rounds: s[0], TurnoverMinor: s[1], WinsMinor: s[2], FreeRounds: s[3], FreeStakesMinor: s[4], FreeWinsMinor: s[5], RefundedRounds: s[6], RefundsMinor: s[7],
		JackpotWinsMinor: s[8],
	}
	row.GgrMinor = row.GetTurnoverMinor() - row.GetWinsMinor()
	row.NetMinor = row.GetGgrMinor() - row.GetFreeWinsMinor()
	return row
}

// Returns returns the actual return to player. The node adds what the games declare.
func (v *View) Returns(ctx context.Context, f Filter) (res *edgereelv1.GetReturnsResponse, err error) {
	var key totalKey
	res = &edgereelv1.GetReturnsResponse{}
	q := sumQuery{
		source: dailyReturns.name, sums: dailyReturns.sums, where: f.conditions(), page: f.Page,
		columns: "game, module_digest, mode, currency, exponent", keys: []any{&key.game, &key.moduleDigest, &key.mode, &key.currency, &key.exponent},
	}
	res.NextPageToken, err = v.sum(ctx, q, func(s sums) {
		rounds, turnover, wins, returned, bets := s[0], s[1], s[2], s[3], s[4]
		mean := new(big.Rat).Mul(big.NewRat(returned, rounds*1e6), big.NewRat(bets, turnover))
		res.Rows = append(res.Rows, &edgereelv1.ReturnRow{
			Game: key.game, ModuleDigest: key.moduleDigest, Mode: key.mode, Currency: key.currency, Exponent: uint32(key.exponent),
			Rounds: rounds, TurnoverMinor: turnover, WinsMinor: wins,
			ActualRtp: big.NewRat(wins, turnover).FloatString(6), MeanRtp: mean.FloatString(6),
		})
	})
	return res, err
}
