package sqlstore

import (
	"context"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Grouping says what splits the rows of a revenue report, besides the currency.
type Grouping struct{ Day, Hour, Operator, Game bool }

func (g Grouping) group(c cell) cell {
	if !g.Day {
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

// checkedSum is the result of a sum in SQL, which may be above 64 bits.
type checkedSum int64

// Scan implements sql.Scanner.
func (c *checkedSum) Scan(value any) error {
	n, fits := value.(int64)
	if digits, ok := value.(string); ok { // PostgreSQL's NUMERIC
		var err error
		n, err = strconv.ParseInt(digits, 10, 64)
		fits = err == nil
	}
	if *c = checkedSum(n); !fits {
		return ErrTooLarge
	}
	return nil
}

// sumBy adds up a table's sums for each value of the key columns, which it scans into keys.
func (v *View) sumBy(ctx context.Context, table *totalsTable, f Filter, columns string, keys []any, row func(sums)) error {
	var s sums
	selected, function := columns, "SUM"
	if table.exact {
		function = v.tx.exactSum()
	}
	for i, column := range strings.Split(table.sums, ", ") {
		selected, keys = selected+", "+function+"("+column+")", append(keys, (*checkedSum)(&s[i]))
	}
	where, rows := f.conditions(), 0
	statement := fmt.Sprintf("SELECT %s FROM %s%s GROUP BY %s ORDER BY %[4]s LIMIT %d", selected, table.name, where.clause(), columns, maxRows+1)
	err := v.tx.query(ctx, statement, where.args, keys, func() {
		rows++
		row(s)
	})
	if rows > maxRows {
		return ErrTooLarge
	}
	return err
}

// Revenue returns the totals of closed rounds.
func (v *View) Revenue(ctx context.Context, f Filter, by Grouping) (*edgereelv1.GetRevenueResponse, error) {
	players, currencyPlayers, err := v.countPlayers(ctx, f, by)
	if err != nil {
		return nil, err
	}
	table := dailyTotals
	if by.Hour {
		table, players = hourlyTotals, nil
	}
	var key totalKey
	var columns string
	var keys []any
	groupIf := func(wanted bool, column string, field any) {
		if wanted {
			columns, keys = columns+column+", ", append(keys, field)
		}
	}
	groupIf(by.Day, "day", &key.day)
	groupIf(by.Hour, "hour_ms", &key.hourMS)
	groupIf(by.Operator, "operator", &key.operator)
	groupIf(by.Game, "game", &key.game)
	res, totals, overflow := &edgereelv1.GetRevenueResponse{}, map[totalKey]sums{}, false
	err = v.sumBy(ctx, table, f, columns+"currency, exponent", append(keys, &key.currency, &key.exponent), func(s sums) {
		res.Rows = append(res.Rows, revenueRow(key, s, players[key.cell]))
		currency := totalKey{cell: cell{currency: key.currency}, exponent: key.exponent}
		total, ok := totals[currency].plus(s)
		totals[currency], overflow = total, overflow || !ok
	})
	if overflow {
		return nil, ErrTooLarge
	}
	for _, key := range slices.SortedFunc(maps.Keys(totals), compareAccounts) {
		res.Totals = append(res.Totals, revenueRow(key, totals[key], currencyPlayers[key.currency]))
	}
	// Free wins are never negative, so a net result above the gross one has wrapped around.
	wrapped := func(r *edgereelv1.RevenueRow) bool { return r.GetNetMinor() > r.GetGgrMinor() }
	if slices.ContainsFunc(res.GetRows(), wrapped) || slices.ContainsFunc(res.GetTotals(), wrapped) {
		return nil, ErrTooLarge
	}
	return res, err
}

func revenueRow(key totalKey, s sums, players int64) *edgereelv1.RevenueRow {
	row := &edgereelv1.RevenueRow{
		Day: key.day, HourMs: key.hourMS, Operator: key.operator, Game: key.game, Currency: key.currency, Exponent: uint32(key.exponent), Players: players,
		Rounds: s[0], TurnoverMinor: s[1], WinsMinor: s[2], FreeRounds: s[3], FreeStakesMinor: s[4], FreeWinsMinor: s[5], RefundedRounds: s[6], RefundsMinor: s[7],
	}
	row.GgrMinor = row.GetTurnoverMinor() - row.GetWinsMinor()
	row.NetMinor = row.GetGgrMinor() - row.GetFreeWinsMinor()
	return row
}

// Returns returns the actual return to player. The node adds what the games declare.
func (v *View) Returns(ctx context.Context, f Filter) (*edgereelv1.GetReturnsResponse, error) {
	var key totalKey
	res := &edgereelv1.GetReturnsResponse{}
	keys := []any{&key.game, &key.moduleDigest, &key.mode, &key.currency, &key.exponent}
	return res, v.sumBy(ctx, dailyReturns, f, "game, module_digest, mode, currency, exponent", keys, func(s sums) {
		rounds, turnover, wins, returned, bets := s[0], s[1], s[2], s[3], s[4]
		mean := new(big.Rat).Mul(big.NewRat(returned, rounds*1e6), big.NewRat(bets, turnover))
		res.Rows = append(res.Rows, &edgereelv1.ReturnRow{
			Game: key.game, ModuleDigest: key.moduleDigest, Mode: key.mode, Currency: key.currency, Exponent: uint32(key.exponent),
			Rounds: rounds, TurnoverMinor: turnover, WinsMinor: wins,
			ActualRtp: big.NewRat(wins, turnover).FloatString(6), MeanRtp: mean.FloatString(6),
		})
	})
}

// Liability returns the totals of open rounds.
func (v *View) Liability(ctx context.Context, f Filter) (*edgereelv1.GetLiabilityResponse, error) {
	const columns = "operator, game, currency, exponent"
	var r round
	var count, heldMinor int64
	res, where := &edgereelv1.GetLiabilityResponse{}, f.conditions()
	return res, v.tx.query(ctx, "SELECT "+columns+", COUNT(*), SUM(cost_minor), SUM(cost_minor + win_minor), MIN(opened_ms) FROM open_rounds"+where.clause()+" GROUP BY "+columns+" ORDER BY "+columns,
		where.args, []any{&r.operator, &r.game, &r.currency, &r.exponent, &count, (*checkedSum)(&r.costMinor), (*checkedSum)(&heldMinor), &r.openedMS}, func() {
			res.Rows = append(res.Rows, &edgereelv1.LiabilityRow{
				Operator: r.operator, Game: r.game, Currency: r.currency, Exponent: uint32(r.exponent), OpenRounds: count,
				StakesMinor: r.costMinor, WinsMinor: heldMinor - r.costMinor, LiabilityMinor: heldMinor, OldestOpenedAtMs: r.openedMS,
			})
		})
}
