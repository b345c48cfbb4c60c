package sqlstore

import (
	"context"
	"slices"
	"strconv"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// A rewind reaches only a database that held the lost operations. This file stores what the ledger
// itself says about a restore, which is the same for every database.

const lostIntervalColumns = "shard, epoch, cluster, seq, from_ms, until_ms"

// lostInterval is the time that a shard lacks before the epoch that begins at seq.
type lostInterval struct {
	cluster                            string
	shard, epoch, seq, fromMS, untilMS int64
}

func (l *lostInterval) fields() []any {
	return []any{&l.shard, &l.epoch, &l.cluster, &l.seq, &l.fromMS, &l.untilMS}
}

func (l *lostInterval) precedes(e *edgereelv1.EpochStart) bool {
	return api.SameEpoch(e, &edgereelv1.EpochStart{Epoch: uint32(l.epoch), Cluster: l.cluster})
}

// readLostIntervals omits the restores that a later one has undone. A cursor lacks the epochs that
// the ledger has pruned.
func readLostIntervals(ctx context.Context, tx dbTx) (list []lostInterval, _ error) {
	var l lostInterval
	var cursor string
	err := tx.query(ctx, "SELECT "+lostIntervalColumns+", cursor FROM lost_intervals JOIN cursors USING (shard) ORDER BY epoch, shard", nil, append(l.fields(), &cursor), func() {
		c, _ := api.ParseCursor(cursor) // the store has formatted it
		if epochs := c.GetEpochs(); slices.ContainsFunc(epochs, l.precedes) || len(epochs) > 0 && l.epoch < int64(epochs[0].GetEpoch()) {
			list = append(list, l)
		}
	})
	return list, err
}

// UnreadRestores implements [analytics.Restating].
func (s *Store) UnreadRestores(ctx context.Context, shard uint32) (unread []*edgereelv1.Cursor, _ error) {
	c, err := s.Cursor(ctx, shard)
	if err != nil || len(c.GetEpochs()) < 2 {
		return nil, err
	}
	var known []lostInterval
	if err := s.db.write(ctx, func(tx dbTx) (err error) {
		known, err = readLostIntervals(ctx, tx)
		return err
	}); err != nil {
		return nil, err
	}
	for _, e := range c.GetEpochs()[1:] {
		if !slices.ContainsFunc(known, func(l lostInterval) bool { return l.shard == int64(shard) && l.precedes(e) }) {
			unread = append(unread, analytics.BackTo(c, e.GetFirstSeq()-1))
		}
	}
	return unread, nil
}

// WriteRestores implements [analytics.Restating].
func (s *Store) WriteRestores(ctx context.Context, res *edgereelv1.FollowResponse) error {
	return s.commit(ctx, func(ctx context.Context, tx dbTx) error {
		// The lock keeps two instances from adding the same payment.
		if err := scan(ctx, tx, "SELECT cursor FROM cursors WHERE shard = $1 FOR UPDATE", []any{res.GetCursor().GetShard()}, new(string)); err != nil {
			return err
		}
		return storeRestores(ctx, tx, res)
	})
}

func storeRestores(ctx context.Context, tx dbTx, res *edgereelv1.FollowResponse) error {
	var rows [][]any
	for _, e := range res.GetEvents() {
		if e.GetKind() != "new_epoch" {
			continue
		}
		fromMS, _ := strconv.ParseInt(e.GetDetails()["lost_from_ms"], 10, 64) // both are 0 if the event lacks them
		if untilMS, _ := strconv.ParseInt(e.GetDetails()["lost_until_ms"], 10, 64); fromMS != 0 && untilMS != 0 {
			rows = append(rows, []any{int64(e.GetShard()), int64(e.GetEpoch()), e.GetDetails()["cluster"], int64(e.GetSeq()), fromMS, untilMS})
		}
	}
	err := tx.upsert(ctx, "lost_intervals", "shard, epoch, cluster", "seq, from_ms, until_ms", "seq = excluded.seq, from_ms = excluded.from_ms, until_ms = excluded.until_ms", rows)
	if err != nil || len(res.GetVoidedPayments()) == 0 {
		return err
	}
	return storeVoided(ctx, tx, int64(res.GetCursor().GetShard()), res.GetVoidedPayments())
}

// voidTransaction is a row of void_transactions.
type voidTransaction struct {
	transaction

	voidedByEpoch int64
}

func (t *voidTransaction) fields() []any { return append(t.transaction.fields(), &t.voidedByEpoch) }

// storeVoided adds the payments that no rewind has voided.
func storeVoided(ctx context.Context, tx dbTx, shard int64, payments []*edgereelv1.VoidedPayment) error {
	all, err := readShardCalendars(ctx, tx, shard)
	if err != nil {
		return err
	}
	var rows []voidTransaction
	var keys [][]any
	for _, p := range payments {
		e := p.GetPayment()
		t := transactionOf(e, operationOf(e, all.of(storable(e.GetOperator()), shard).day(e.GetTimeMs())))
		rows, keys = append(rows, voidTransaction{t, int64(p.GetVoidedByEpoch())}), append(keys, []any{storable(t.id), t.wallet, t.epoch, t.seq})
	}
	var stored int64
	var missing []voidTransaction
	err = tx.queryEach(ctx, "SELECT COUNT(*) FROM void_transactions WHERE transaction_id = $1 AND wallet = $2 AND epoch = $3 AND seq = $4", keys, []any{&stored}, func(i int) {
		if stored == 0 {
			missing = append(missing, rows[i])
		}
	})
	if err != nil {
		return err
	}
	return insertRows(ctx, tx, "void_transactions", transactionColumns+", voided_by_epoch", missing)
}
