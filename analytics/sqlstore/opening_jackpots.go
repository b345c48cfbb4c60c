package sqlstore

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// A database lacks the contributions and prizes of pruned records, and of those that v0.4.0 has
// copied. In both cases it asks for the shard's counters, and stores the difference.

// moveJackpotCursor keeps the copy of a shard's cursor current, because v0.8.0 reads it.
func moveJackpotCursor(ctx context.Context, tx dbTx, shard uint32, to string) error {
	return tx.exec(ctx, "INSERT INTO jackpot_cursors VALUES ($1, $2, 0, 0) ON CONFLICT (shard) DO UPDATE SET cursor = excluded.cursor", shard, to)
}

// needsCounters waits for a first jackpot, because only then is every voter known to have counters.
func needsCounters(ctx context.Context, tx dbTx, shard int64) (needs bool, _ error) {
	err := tx.query(ctx, "SELECT shard FROM jackpot_cursors WHERE shard = $1 AND ignored_until_ms > 0 AND compared = 0 AND EXISTS (SELECT 1 FROM daily_jackpots)",
		[]any{shard}, []any{new(int64)}, func() { needs = true })
	return needs, err
}

// storeOpeningJackpots stores a shard's counters, less what the database has copied up to them.
func storeOpeningJackpots(ctx context.Context, tx dbTx, shard int64, counters []*edgereelv1.JackpotCounter) error {
	for _, statement := range []string{"DELETE FROM opening_jackpots WHERE shard = $1", "UPDATE jackpot_cursors SET compared = 1 WHERE shard = $1"} {
		if err := tx.exec(ctx, statement, shard); err != nil {
			return err
		}
	}
	var keys, rows [][]any
	for _, c := range counters {
		p := potOf(c.GetPot())
		keys = append(keys, []any{shard, p.operator, p.pool, p.currency, p.tier})
	}
	var minor, micros checkedSum
	err := tx.queryEach(ctx, "SELECT COALESCE(SUM("+fundChange+"), 0), COALESCE(SUM(contributions_micros), 0) FROM daily_jackpots WHERE (shard, "+potColumns+") = ($1, $2, $3, $4, $5)",
		keys, []any{&minor, &micros}, func(i int) {
			lacking, c := fund{}, counters[i]
			lacking.add(c.GetContributed().GetMinor()-c.GetPaidMinor()-int64(minor), c.GetContributed().GetMicros()-int64(micros))
			if lacking != (fund{}) {
				rows = append(rows, append(keys[i], lacking.minor, lacking.micros))
			}
		})
	if err != nil {
		return err
	}
	return tx.insert(ctx, "opening_jackpots", "shard, "+potColumns+", fund_minor, fund_micros", rows)
}

// jackpotCoverage names the last day of a period on which v0.4.0 may have ignored jackpots.
func (v *View) jackpotCoverage(ctx context.Context, f Filter) (*edgereelv1.ReportCoverage, error) {
	var untilMS int64
	var days []string
	where := f.withoutDays().conditions()
	err := scan(ctx, v.tx, "SELECT COALESCE(MAX(ignored_until_ms), 0) FROM jackpot_cursors JOIN opening_jackpots USING (shard)"+where.clause(), where.args, &untilMS)
	if _, last := v.daysAt(f.Operator, untilMS); untilMS != 0 && last >= f.FromDay {
		days = []string{min(last, f.ToDay)}
	}
	return deletedCoverage("", days...), err
}
