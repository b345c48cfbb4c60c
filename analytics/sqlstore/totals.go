package sqlstore

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
)

// The signs with which rows enter the totals.
const (
	add      int64 = 1
	subtract int64 = -1
)

const hourMS = 3_600_000

// cell is the finest unit of a daily report.
type cell struct{ day, operator, game, currency string }

func (r *round) cell() cell { return cell{r.day, r.operator, r.game, r.currency} }

// totalKey identifies a row in any table of totals. Fields that the table lacks are zero.
type totalKey struct {
	cell

	exponent, hourMS, epoch, shard   int64
	moduleDigest, mode, lastFinalDay string
	pool, tier                       string
}

// totalsTable describes a table of sums.
type totalsTable struct {
	name, keys, sums string
	keyValues        func(totalKey) []any
	// isEmpty is the condition for deleting a row after a subtraction.
	isEmpty string
}

const (
	accountKeys = "day, operator, currency, exponent"
	gameKeys    = "day, operator, game, currency, exponent"
	revenueSums = "rounds, turnover_minor, wins_minor, free_rounds, free_stakes_minor, free_wins_minor, refunded_rounds, refunds_minor, jackpot_wins_minor"
	noRounds    = "rounds + free_rounds + refunded_rounds = 0"
)

func accountValues(k totalKey) []any { return []any{k.day, k.operator, k.currency, k.exponent} }

func gameValues(k totalKey) []any { return []any{k.day, k.operator, k.game, k.currency, k.exponent} }

var (
	dailyTotals      = &totalsTable{name: "daily_totals", keys: gameKeys, keyValues: gameValues, sums: revenueSums, isEmpty: noRounds}
	dailyBrandTotals = &totalsTable{name: "daily_brand_totals", keys: accountKeys, keyValues: accountValues, sums: revenueSums, isEmpty: noRounds}
	// The keys of monthlyTotals have a month as their day.
	monthlyTotals = &totalsTable{name: "monthly_totals", keys: "month, operator, game, currency, exponent", keyValues: gameValues, sums: revenueSums, isEmpty: noRounds}
	hourlyTotals  = &totalsTable{
		name: "hourly_totals", keys: gameKeys + ", hour_ms", sums: revenueSums, isEmpty: noRounds,
		keyValues: func(k totalKey) []any { return append(gameValues(k), k.hourMS) },
	}
	dailyReturns = &totalsTable{
		name: "daily_returns", keys: gameKeys + ", module_digest, mode", sums: "rounds, turnover_minor, wins_minor, return_x1000000, bets_minor", isEmpty: "rounds = 0",
		keyValues: func(k totalKey) []any { return append(gameValues(k), k.moduleDigest, k.mode) },
	}
	dailyBalances = &totalsTable{
		name: "daily_balances", keys: accountKeys, keyValues: accountValues, isEmpty: "operations = 0",
		sums: "operations, change_minor, stakes_minor, wins_minor, transactions, deposits_minor, withdrawals_minor, corrections_minor",
	}
)

// sums holds the values of a table's sums, in their order.
type sums [9]int64

// plus returns false if a sum overflows.
func (s sums) plus(other sums) (sums, bool) {
	for i, n := range other {
		if (s[i]+n > s[i]) != (n > 0) {
			return sums{}, false
		}
		s[i] += n
	}
	return s, true
}

// increments collects what to add to each row. A row has several only if one would overflow.
type increments map[*totalsTable]map[totalKey][]sums

func (in increments) add(table *totalsTable, key totalKey, s sums) {
	if in[table] == nil {
		in[table] = map[totalKey][]sums{}
	}
	parts := in[table][key]
	if last := len(parts) - 1; last >= 0 {
		if sum, ok := parts[last].plus(s); ok {
			parts[last] = sum
			return
		}
	}
	in[table][key] = append(parts, s)
}

func (in increments) addRound(r *round) {
	key := totalKey{cell: r.cell(), exponent: r.exponent}
	prizeMinor, gameWinMinor := r.jackpot.winMinor, r.winMinor-r.jackpot.winMinor
	var revenue sums
	switch {
	case r.status == statusRefunded:
		revenue = sums{2: prizeMinor, 6: 1, r.costMinor, prizeMinor}
	case r.grant != "":
		revenue = sums{3: 1, r.freeStakeMinor, r.winMinor}
	default:
		revenue = sums{1, r.costMinor, r.winMinor, 8: prizeMinor}
		if r.costMinor > 0 {
			// A fractional cost is debited now rounded up and now down, so dividing by it would be biased.
			betMinor := cmp.Or(r.betMinor, r.costMinor)
			returned := min(math.Round(1e6*float64(gameWinMinor)/float64(betMinor)), 1<<62)
			in.add(dailyReturns, totalKey{cell: key.cell, exponent: r.exponent, moduleDigest: r.moduleDigest, mode: r.mode}, sums{1, r.costMinor, gameWinMinor, int64(returned), betMinor})
		}
	}
	in.addPartial(r, key)
	in.add(dailyTotals, key, revenue)
	in.add(dailyBrandTotals, r.balanceKey(), revenue)
	in.add(monthlyTotals, totalKey{cell: cell{monthOf(r.day), r.operator, r.game, r.currency}, exponent: r.exponent}, revenue)
	key.hourMS = r.timeMS - r.timeMS%hourMS
	in.add(hourlyTotals, key, revenue)
}

func (o *operation) balanceKey() totalKey {
	return totalKey{cell: cell{day: o.day, operator: o.operator, currency: o.currency}, exponent: o.exponent}
}

func (in increments) addStep(s *step) {
	in.add(dailyBalances, s.balanceKey(), sums{1, s.changeMinor, s.costMinor, s.winMinor})
	in.addMovement(&s.operation, s.winMinor-s.costMinor)
}

func (in increments) addTransaction(t *transaction) {
	var deposit, withdrawal, correction int64
	switch t.kind {
	case "deposit":
		deposit = t.amountMinor
	case "withdraw":
		withdrawal = t.amountMinor
	default:
		correction = t.amountMinor
	}
	in.add(dailyBalances, t.balanceKey(), sums{1, t.changeMinor, 0, 0, 1, deposit, withdrawal, correction})
	in.addCorrection(t)
	in.addMovement(&t.operation, t.amountMinor)
}

// updateTotals adds the rows to the totals or subtracts them. The wallets of the rounds in
// players join or leave their cells' sets of players.
func (c *changes) updateTotals(ctx context.Context, tx dbTx, sign int64, players []round) error {
	in := increments{}
	for i := range c.rounds {
		in.addRound(&c.rounds[i])
	}
	for s := range c.allSteps() {
		in.addStep(s)
	}
	in.addEscrow(c)
	in.addJackpots(c)
	if err := findReversedKinds(ctx, tx, c.transactions); err != nil {
		return err
	}
	for i := range c.transactions {
		in.addTransaction(&c.transactions[i])
	}
	numbers, err := readWalletNumbers(ctx, tx, players)
	if err != nil {
		return err
	}
	// From here until the commit, the other shards wait.
	var wallets int64
	if err := scan(ctx, tx, "SELECT wallets FROM store_state FOR UPDATE", nil, &wallets); err != nil {
		return err
	}
	if err := numberNewWallets(ctx, tx, numbers, wallets); err != nil {
		return err
	}
	for table, rows := range in {
		if err := table.update(ctx, tx, sign, rows); err != nil {
			return err
		}
	}
	return updatePlayers(ctx, tx, sign, players, numbers)
}

func (t *totalsTable) update(ctx context.Context, tx dbTx, sign int64, rows map[totalKey][]sums) error {
	var assignments []string
	for column := range strings.SplitSeq(t.sums, ", ") {
		assignments = append(assignments, column+" = "+tx.plus("t."+column, "excluded."+column))
	}
	var keys [][]any
	passes := map[int][][]any{}
	for key, parts := range rows {
		for pass, part := range slices.DeleteFunc(parts, func(s sums) bool { return s == sums{} }) {
			row := t.keyValues(key)
			keys = append(keys, row)
			for i := range assignments {
				row = append(row, sign*part[i])
			}
			passes[pass] = append(passes[pass], row)
		}
	}
	for pass := range len(passes) {
		if err := tx.upsert(ctx, t.name, t.keys, t.sums, strings.Join(assignments, ", "), passes[pass]); err != nil {
			return err
		}
	}
	if sign == add || len(keys) == 0 {
		return nil
	}
	return tx.execEach(ctx, "DELETE FROM "+t.name+" WHERE ("+t.keys+") = ("+placeholders(len(keys[0]))+") AND "+t.isEmpty, keys)
}
