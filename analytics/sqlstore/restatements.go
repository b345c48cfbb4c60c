package sqlstore

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// maxRestatements limits the size of a report's coverage.
const maxRestatements = 1000

var restatements = &totalsTable{
	name: "restatements", keys: accountKeys + ", epoch, last_final_day", sums: "operations, payments_minor, stakes_minor, wins_minor",
	keyValues: func(k totalKey) []any { return append(accountValues(k), k.epoch, k.lastFinalDay) },
}

// restate records what the lost rows take from days that were final. It needs the lock that
// updateTotals takes, and the shard's watermark from before the transaction.
func (l lostRange) restate(ctx context.Context, tx dbTx, c *changes, watermarkMS int64) error {
	// The first shard that rewinds lowers the watermark, so the others need the one from before.
	var othersMS, finalMS int64
	err := scan(ctx, tx, "SELECT final_ms, COALESCE((SELECT MIN(watermark_ms) FROM cursors WHERE shard <> $1), $2) FROM store_state", []any{l.shard, watermarkMS}, &finalMS, &othersMS)
	if err != nil {
		return err
	}
	finalMS = max(finalMS, min(watermarkMS, othersMS))
	if err := tx.exec(ctx, "UPDATE store_state SET final_ms = $1", finalMS); err != nil {
		return err
	}
	all, err := readShardCalendars(ctx, tx, l.shard)
	if err != nil {
		return err
	}
	in, lastFinalDays := increments{}, map[string]string{}
	lose := func(o *operation, s sums) {
		if lastFinalDays[o.operator] == "" {
			lastFinalDays[o.operator] = AddDays(all.of(o.operator, l.shard).day(finalMS), -1)
		}
		key := o.balanceKey()
		if key.epoch, key.lastFinalDay = l.newEpoch, lastFinalDays[o.operator]; o.day <= key.lastFinalDay {
			in.add(restatements, key, s)
		}
	}
	for s := range c.allSteps() {
		lose(&s.operation, sums{1, 0, s.costMinor, s.winMinor})
	}
	for i := range c.transactions {
		lose(&c.transactions[i].operation, sums{1, c.transactions[i].amountMinor})
	}
	return restatements.update(ctx, tx, add, in[restatements])
}

// restatements lists the restores that have changed a period. A cumulative report has also
// changed if a later day than the restated one was final.
func (v *View) restatements(ctx context.Context, f Filter, cumulative bool) (list []*edgereelv1.Restatement, _ error) {
	where := Filter{ToDay: f.ToDay, Operator: f.Operator, Currency: f.Currency}.conditions()
	if cumulative {
		where.and("last_final_day >= ?", f.FromDay)
	} else {
		where.and("day >= ?", f.FromDay)
	}
	var key totalKey
	if f.LimitGames { // a studio must not see a brand's money
		err := v.tx.query(ctx, "SELECT DISTINCT day, epoch FROM restatements"+where.clause()+" ORDER BY day, epoch", where.args, []any{&key.day, &key.epoch}, func() {
			list = append(list, &edgereelv1.Restatement{Day: key.day, Epoch: uint32(key.epoch)})
		})
		return list, err
	}
	var operations int64
	var payments, stakes, wins bigTotal
	statement := fmt.Sprintf("SELECT %[1]s, SUM(operations), %[2]s(payments_minor), %[2]s(stakes_minor), %[2]s(wins_minor) FROM restatements%[3]s GROUP BY %[1]s ORDER BY %[1]s LIMIT %[4]d",
		"day, epoch, operator, currency, exponent", v.tx.exactSum(), where.clause(), maxRestatements)
	err := v.tx.query(ctx, statement, where.args, []any{&key.day, &key.epoch, &key.operator, &key.currency, &key.exponent, &operations, &payments, &stakes, &wins}, func() {
		list = append(list, &edgereelv1.Restatement{
			Day: key.day, Epoch: uint32(key.epoch), Operator: key.operator, Currency: key.currency, Exponent: uint32(key.exponent),
			Operations: operations, PaymentsMinor: payments.clamped(), StakesMinor: stakes.clamped(), WinsMinor: wins.clamped(),
		})
	})
	return list, err
}

// addLostIntervals restates each day of the period that ended in a lost interval, because the old
// cluster may have reported it as final. Without a period, it lists every interval.
func (v *View) addLostIntervals(ctx context.Context, c *edgereelv1.ReportCoverage, f Filter) error {
	intervals, err := readLostIntervals(ctx, v.tx)
	ended := map[uint32]map[string]bool{}
	var all []*edgereelv1.LostInterval
	for _, l := range intervals {
		epoch := uint32(l.epoch)
		if ended[epoch] == nil {
			ended[epoch], all = map[string]bool{}, append(all, &edgereelv1.LostInterval{Epoch: epoch, FromMs: l.fromMS})
		}
		whole := all[len(all)-1]
		whole.FromMs, whole.UntilMs = min(whole.GetFromMs(), l.fromMS), max(whole.GetUntilMs(), l.untilMS)
		for _, operator := range v.calendars.operators(f.Operator) {
			// A restore repeats a lost change of zone at the beginning of the interval.
			zones := v.calendars.of(operator, l.shard)
			for day, end := max(f.FromDay, zones.before(l.seq).day(l.fromMS)), zones.day(l.untilMS); day < end && day <= f.ToDay; day = AddDays(day, 1) {
				ended[epoch][day] = true
			}
		}
	}
	c.LostIntervals = slices.DeleteFunc(all, func(l *edgereelv1.LostInterval) bool { return f.ToDay != "" && len(ended[l.GetEpoch()]) == 0 })
	for _, r := range c.GetRestatements() {
		delete(ended[r.GetEpoch()], r.GetDay())
	}
	for epoch, days := range ended {
		for day := range days {
			c.Restatements = append(c.Restatements, &edgereelv1.Restatement{Day: day, Epoch: epoch})
		}
	}
	slices.SortStableFunc(c.GetRestatements(), func(a, b *edgereelv1.Restatement) int {
		return cmp.Or(cmp.Compare(a.GetDay(), b.GetDay()), cmp.Compare(a.GetEpoch(), b.GetEpoch()))
	})
	return err
}
