package sqlstore

import (
	"context"
	"math/big"

	"github.com/edgereel/edgereel/analytics"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// A database that starts after pruned history asks for each shard's balances. What the pruned records
// have left is those balances less the movements that the database has copied up to them.

var shardMovements = &totalsTable{
	name: "shard_movements", keys: "shard, " + accountColumns, sums: "balance_minor, net_minor", isEmpty: "(balance_minor, net_minor) = (0, 0)",
	keyValues: func(k totalKey) []any { return []any{k.shard, k.operator, k.currency, k.exponent} },
}

func (in increments) addMovement(o *operation, netMinor int64) {
	in.add(shardMovements, totalKey{cell: cell{operator: o.operator, currency: o.currency}, exponent: o.exponent, shard: o.shard}, sums{o.changeMinor, netMinor})
}

// pendingGap returns the end of a shard's pruned records, or 0 if no balances have to replace them.
func pendingGap(ctx context.Context, tx dbTx, shard int64) (lastSeq int64, _ error) {
	err := scan(ctx, tx, "SELECT last_seq FROM gaps WHERE shard = $1 AND pruned = 1 AND balances_seq = 0", []any{shard}, &lastSeq)
	return lastSeq, err
}

// NeedsBalances implements [analytics.Accounting].
func (s *Store) NeedsBalances(ctx context.Context, shard uint32) (bool, error) {
	var gapSeq int64
	var counters bool
	err := s.db.write(ctx, func(tx dbTx) (err error) {
		if gapSeq, err = pendingGap(ctx, tx, int64(shard)); err == nil {
			counters, err = needsCounters(ctx, tx, int64(shard))
		}
		return err
	})
	return gapSeq != 0 || counters, err
}

// storeBalances stores a page of balances, unless another instance has stored all of them.
func (s *Store) storeBalances(ctx context.Context, tx dbTx, batch analytics.Batch, currentZones map[string]Zone) error {
	shard, seq, b := int64(batch.From.GetShard()), batch.GetCursor().GetSeq(), batch.GetBalances()
	if !b.GetMore() {
		if err := storeOpeningJackpots(ctx, tx, shard, b.GetJackpots()); err != nil {
			return err
		}
	}
	gapSeq, err := pendingGap(ctx, tx, shard)
	if err != nil || gapSeq == 0 {
		return err
	}
	zones := zoneFollower{tx: tx, log: s.cfg.Logger, shard: shard, current: currentZones}
	if zones.calendars, err = readShardCalendars(ctx, tx, shard); err != nil {
		return err
	}
	operators := map[string]bool{}
	for _, t := range b.GetTotals() {
		operators[t.GetOperator()] = true
	}
	for _, e := range b.GetOldRounds() {
		operators[e.GetOperator()] = true
	}
	for name := range operators { // an operator without remaining events has no calendar yet
		if _, err := zones.dayOf(ctx, &edgereelv1.FeedEvent{Operator: name, Seq: seq, TimeMs: batch.GetWatermarkMs()}); err != nil {
			return err
		}
	}
	if err := zones.store(ctx); err != nil {
		return err
	}
	if err := storeOldRounds(ctx, tx, b.GetOldRounds(), gapSeq, zones.calendars); err != nil || b.GetMore() {
		return err
	}
	if err := storeOpeningBalances(ctx, tx, shard, b.GetTotals()); err != nil {
		return err
	}
	return tx.exec(ctx, "UPDATE gaps SET balances_seq = $2 WHERE shard = $1 AND pruned = 1", shard, int64(seq))
}

// storeOldRounds adds the open rounds that the database has not seen, and completes those whose
// opening it lacks. It leaves daily_escrow alone, so that they count as open on all earlier days.
func storeOldRounds(ctx context.Context, tx dbTx, openings []*edgereelv1.FeedEvent, gapSeq int64, all calendars) error {
	known, err := takeOpenRounds(ctx, tx, openings)
	if err != nil {
		return err
	}
	var open []round
	var wins [][]any
	continued := map[totalKey][]sums{}
	for _, e := range openings {
		r, calendar := newRound(e), all[storable(e.GetOperator())][int64(e.GetShard())]
		switch seen, ok := known[r.id]; {
		case !ok:
			r.operation = operationOf(e, calendar.day(e.GetTimeMs()))
			r.seq, r.openedSeq, r.winMinor = gapSeq, gapSeq, e.GetRoundWinMinor()
			wins = append(wins, []any{r.id, r.winMinor})
		case seen.betMinor == 0: // only an opening has the bet
			r.operation, r.openedSeq, r.winMinor = seen.operation, seen.openedSeq, seen.winMinor
			continued[totalKey{cell: cell{calendar.day(seen.openedMS), r.operator, r.game, r.currency}, exponent: r.exponent}] = []sums{{1: 1}}
		default:
			r = seen
		}
		open = append(open, r)
	}
	if err := insertRows(ctx, tx, "open_rounds", roundColumns, open); err != nil {
		return err
	}
	if err := tx.upsert(ctx, "opening_wins", "round", "win_minor", "win_minor = excluded.win_minor", wins); err != nil {
		return err
	}
	// Like every update of the shared totals, this one holds the lock of store_state.
	if err := revise(ctx, tx); err != nil {
		return err
	}
	return partialRounds.update(ctx, tx, add, continued)
}

func storeOpeningBalances(ctx context.Context, tx dbTx, shard int64, totals []*edgereelv1.BalanceTotal) error {
	type figures struct{ balance, net bigTotal }
	opening := map[account]*figures{}
	of := func(a account) *figures {
		if opening[a] == nil {
			opening[a] = &figures{}
		}
		return opening[a]
	}
	for _, t := range totals {
		o := of(account{storable(t.GetOperator()), storable(t.GetCurrency()), int64(t.GetExponent())})
		o.balance.n.Add(&o.balance.n, big.NewInt(t.GetBalanceMinor()))
		o.net.n.Add(&o.net.n, big.NewInt(t.GetBalanceMinor()-t.GetDebtMinor()))
	}
	var a account
	var moved figures
	err := tx.query(ctx, "SELECT "+accountColumns+", balance_minor, net_minor FROM shard_movements WHERE shard = $1", []any{shard}, a.fields(&moved.balance, &moved.net), func() {
		o := of(a)
		o.balance.n.Sub(&o.balance.n, &moved.balance.n)
		o.net.n.Sub(&o.net.n, &moved.net.n)
	})
	if err != nil {
		return err
	}
	var rows [][]any
	for a, o := range opening {
		rows = append(rows, []any{shard, a.operator, a.currency, a.exponent, o.balance.clamped(), o.net.clamped()})
	}
	if err := tx.exec(ctx, "DELETE FROM opening_balances WHERE shard = $1", shard); err != nil {
		return err
	}
	return tx.insert(ctx, "opening_balances", "shard, "+accountColumns+", balance_minor, net_minor", rows)
}
