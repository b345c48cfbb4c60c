package sqlstore

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/analytics"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// A gap affects more than its own days. All later balances lack it, a round that opened in it has no
// cost on the day on which it closes, and it may have set a time zone. For pruned records, the
// ledger's balances make up for the first of these; see opening.go.

// partialRounds counts the rounds whose opening is in a gap, on the day on which they close or continue.
var partialRounds = &totalsTable{name: "partial_rounds", keys: gameKeys, keyValues: gameValues, sums: "rounds, continued", isEmpty: "rounds + continued = 0"}

// addPartial also counts a refund, whose amount tells the round's cost but not its wins.
func (in increments) addPartial(r *round, key totalKey) {
	if r.status == statusClosed && r.betMinor == 0 && r.costMinor == 0 && r.freeStakeMinor == 0 {
		in.add(partialRounds, key, sums{1})
	} else if r.status == statusRefunded && r.betMinor == 0 {
		in.add(partialRounds, key, sums{1: 1})
	}
}

// insertGap takes the shard's watermark from before the batch.
func insertGap(ctx context.Context, tx dbTx, batch analytics.Batch, afterMS int64) error {
	beforeMS, pruned := batch.GetWatermarkMs(), int64(0)
	if p := batch.GetPruned(); p != nil {
		beforeMS, pruned = p.GetBeginsMs(), 1
	}
	return tx.exec(ctx, "INSERT INTO gaps (shard, first_seq, last_seq, after_ms, before_ms, pruned) VALUES ($1, $2, $3, $4, $5, $6)",
		int64(batch.From.GetShard()), batch.GetGap().GetFromSeq(), batch.GetGap().GetToSeq(), afterMS, beforeMS, pruned)
}

// A gap is replaced if the database has the balances that it left. They cannot be told apart from
// those of a write-off that came before they were read.
type gap struct{ records, afterMS, beforeMS, pruned, replaced int64 }

func (g *gap) fields() []any {
	return []any{&g.records, &g.afterMS, &g.beforeMS, &g.pruned, &g.replaced}
}

// readGaps also makes a search say that it cannot find what the ledger had pruned.
func (v *View) readGaps(ctx context.Context) (err error) {
	v.gaps, err = selectRows[gap](ctx, v.tx, `SELECT last_seq - first_seq + 1, after_ms, before_ms, pruned, CASE WHEN balances_seq > 0 AND NOT EXISTS (
		SELECT 1 FROM gaps WHERE shard = g.shard AND pruned = 0 AND first_seq <= g.balances_seq) THEN 1 ELSE 0 END FROM gaps AS g`)
	for _, g := range v.gaps {
		if g.pruned != 0 {
			_, last := v.daysAt("", g.beforeMS)
			v.detailsFromDay = max(v.detailsFromDay, AddDays(last, 1))
		}
	}
	return err
}

// addGaps counts the missing records that a report depends on. Pruned records are certain to matter to
// a period, so it names their last day as deleted.
func (v *View) addGaps(ctx context.Context, c *edgereelv1.ReportCoverage, f Filter, cumulative bool) (err error) {
	var needsRecords bool
	if len(v.gaps) > 0 && f.ToDay != "" {
		if needsRecords, err = v.needsEarlierGaps(ctx, f, cumulative); err != nil {
			return err
		}
	}
	var lastPruned string
	for _, g := range v.gaps {
		first, _ := v.daysAt(f.Operator, g.afterMS)
		_, last := v.daysAt(f.Operator, g.beforeMS)
		lacksBalances := cumulative && g.replaced == 0
		if f.ToDay == "" && (!cumulative || lacksBalances) || first <= f.ToDay && (lacksBalances || needsRecords || g.beforeMS == 0 || last >= f.FromDay) {
			if c.MissingRecords += uint64(g.records); g.pruned != 0 {
				lastPruned = max(lastPruned, last)
			}
		}
	}
	if lastPruned != "" && f.ToDay != "" {
		c.DeletedDays = []string{min(lastPruned, f.ToDay)}
		c.MissingRecords++
	}
	return nil
}

// needsEarlierGaps reports whether a period has a guessed time zone or a round without its opening.
// Such a round was in the escrow of all days before it was first seen.
func (v *View) needsEarlierGaps(ctx context.Context, f Filter, cumulative bool) (needs bool, _ error) {
	var untilMS int64
	where := Filter{Operator: f.Operator}.conditions()
	if err := scan(ctx, v.tx, "SELECT COALESCE(MAX(until_ms), 0) FROM guessed_time_zones"+where.clause(), where.args, &untilMS); err != nil {
		return false, err
	}
	// The true zone may have been a day ahead of UTC.
	needs = untilMS != 0 && f.FromDay <= time.UnixMilli(untilMS).UTC().AddDate(0, 0, 1).Format(time.DateOnly)
	if needs || f.OnlyPayments {
		return needs, nil
	}
	if where = f.conditions().and("rounds > 0"); cumulative {
		where = f.withoutDays().conditions().and("day >= ?", f.FromDay)
	}
	err := v.tx.query(ctx, "SELECT day FROM partial_rounds"+where.clause()+" LIMIT 1", where.args, []any{new(string)}, func() { needs = true })
	return needs, err
}
