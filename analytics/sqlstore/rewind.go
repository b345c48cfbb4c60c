package sqlstore

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/edgereel/edgereel/analytics"
)

// rewindSeqs is how many sequences one transaction of a rewind undoes.
const rewindSeqs = 4096

var errRewindPruned = errors.New("the totals cannot be corrected, because the restore has lost operations whose details the retention has deleted; start the service with an empty database")

// rewind moves the rows that a restore has lost to the void tables. It leaves the other
// tables as if those operations had never been delivered.
//
// Each transaction undoes the newest rows and moves the cursor back within the lost history. After
// an interruption, the feed therefore responds to that cursor with the rest of the rewind.
func (s *Store) rewind(ctx context.Context, batch analytics.Batch) error {
	r := batch.GetRewind()
	for from := batch.From; from != batch.GetCursor(); {
		to := batch.GetCursor()
		if from.GetSeq() > r.GetKeptSeq()+rewindSeqs {
			to = analytics.BackTo(from, from.GetSeq()-rewindSeqs)
		}
		lost := lostRange{int64(from.GetShard()), int64(to.GetSeq()), int64(from.GetSeq()), int64(r.GetEpoch())}
		var prunedSeq int64
		err := s.commit(ctx, func(ctx context.Context, tx dbTx) error {
			if err := scan(ctx, tx, "SELECT last_seq FROM pruned_shards WHERE shard = $1", []any{lost.shard}, &prunedSeq); err != nil {
				return err
			}
			if prunedSeq > int64(r.GetKeptSeq()) { // the lost days must stop being final all the same
				_, err := moveCursor(ctx, tx, from, from, batch.GetWatermarkMs())
				return cmp.Or(err, revise(ctx, tx))
			}
			watermarkMS, err := moveCursor(ctx, tx, from, to, batch.GetWatermarkMs())
			if err != nil {
				return err
			}
			return lost.undo(ctx, tx, watermarkMS)
		})
		if err != nil {
			return err
		}
		if prunedSeq > int64(r.GetKeptSeq()) {
			return errRewindPruned
		}
		from = to
	}
	return nil
}

// lostRange is the newest part of a shard.
type lostRange struct{ shard, afterSeq, lastSeq, newEpoch int64 }

// inLostRange has an upper bound so that an index scan does not visit the rows that were deleted before.
const inLostRange = " WHERE shard = $1 AND seq > $2 AND seq <= $3"

func (l lostRange) args(more ...any) []any {
	return append([]any{l.shard, l.afterSeq, l.lastSeq}, more...)
}

// undo takes the shard's watermark from before the transaction.
func (l lostRange) undo(ctx context.Context, tx dbTx, watermarkMS int64) (err error) {
	if tx.isPostgres() { // without statistics, the planner would sort all of a wallet's rounds to find one
		if err := tx.exec(ctx, "SET LOCAL enable_sort = off"); err != nil {
			return err
		}
	}
	var c changes
	if c.rounds, err = moveToVoid[round](ctx, tx, l, "rounds", roundColumns); err != nil {
		return err
	}
	if c.steps, err = moveToVoid[step](ctx, tx, l, "steps", stepColumns); err != nil {
		return err
	}
	slices.SortFunc(c.steps, func(a, b step) int { return cmp.Compare(a.seq, b.seq) })
	if c.transactions, err = moveToVoid[transaction](ctx, tx, l, "transactions", transactionColumns); err != nil {
		return err
	}
	if c.openAfter, err = selectRows[round](ctx, tx, "DELETE FROM open_rounds"+inLostRange+" RETURNING "+roundColumns, l.args()...); err != nil {
		return err
	}
	if c.prizes, err = selectRows[prize](ctx, tx, "DELETE FROM jackpot_prizes"+inLostRange+" RETURNING "+prizeColumns, l.args()...); err != nil {
		return err
	}
	if c.openBefore, err = l.reopen(ctx, tx, withoutPrizes(slices.Concat(c.openAfter, c.rounds), c.prizes)); err != nil {
		return err
	}
	departed, err := lastInTheirCells(ctx, tx, c.rounds)
	if err != nil {
		return err
	}
	if err := c.updateTotals(ctx, tx, subtract, departed); err != nil {
		return err
	}
	if err := l.restate(ctx, tx, &c, watermarkMS); err != nil {
		return err
	}
	if err := l.forgetProgress(ctx, tx); err != nil {
		return err
	}
	return revise(ctx, tx)
}

func (l lostRange) forgetProgress(ctx context.Context, tx dbTx) error {
	for _, statement := range []string{
		"DELETE FROM seamless_operators WHERE shard = $1 AND seq > $2",
		"DELETE FROM casino_rounds WHERE shard = $1 AND seq > $2",
		"DELETE FROM shard_time_zones WHERE shard = $1 AND seq > $2",
		"DELETE FROM guessed_time_zones WHERE shard = $1 AND seq > $2",
		"DELETE FROM gaps WHERE shard = $1 AND first_seq > $2",
		"UPDATE gaps SET last_seq = $2 WHERE shard = $1 AND last_seq > $2",
		"UPDATE gaps SET balances_seq = 0 WHERE shard = $1 AND balances_seq > $2",
	} {
		if err := tx.exec(ctx, statement, l.shard, l.afterSeq); err != nil {
			return err
		}
	}
	if err := tx.exec(ctx, "UPDATE jackpot_cursors SET compared = 0 WHERE shard = $1", l.shard); err != nil {
		return err
	}
	return publishZones(ctx, tx, l.shard)
}

func moveToVoid[T any, P rowOf[T]](ctx context.Context, tx dbTx, l lostRange, table, columns string) ([]T, error) {
	err := tx.exec(ctx, "INSERT INTO void_"+table+" ("+columns+", voided_by_epoch) SELECT "+columns+", CAST($4 AS BIGINT) FROM "+table+inLostRange, l.args(l.newEpoch)...)
	if err != nil {
		return nil, err
	}
	return selectRows[T, P](ctx, tx, "DELETE FROM "+table+inLostRange+" RETURNING "+columns, l.args()...)
}

// reopen returns each round that opened before the range to its last remaining step, or to its
// opening if its steps were deleted or pruned.
func (l lostRange) reopen(ctx context.Context, tx dbTx, rounds []round) (open []round, _ error) {
	var ids, old [][]any
	for _, r := range rounds {
		if r.openedSeq <= l.afterSeq {
			r.status, r.resolution, r.seq, r.timeMS, r.winMinor = statusOpen, "", r.openedSeq, r.openedMS, 0
			open, ids, old = append(open, r), append(ids, []any{r.id, l.afterSeq}), append(old, []any{r.id})
		}
	}
	var last step
	err := tx.queryEach(ctx, "SELECT win_minor FROM opening_wins WHERE round = $1", old, []any{&last.roundWinMinor}, func(i int) { open[i].winMinor = last.roundWinMinor })
	if err != nil {
		return nil, err
	}
	err = tx.queryEach(ctx, "SELECT "+stepColumns+" FROM steps WHERE round = $1 AND seq <= $2 ORDER BY seq DESC LIMIT 1", ids, last.fields(), func(i int) {
		open[i].operation, open[i].winMinor = last.operation, last.roundWinMinor
	})
	if err != nil {
		return nil, err
	}
	return open, insertRows(ctx, tx, "open_rounds", roundColumns, open)
}

// lastInTheirCells returns the deleted rounds whose wallet has no round left in their cell. It looks
// at earlier rounds first, because most later ones are deleted rows that the index still has.
func lastInTheirCells(ctx context.Context, tx dbTx, deleted []round) (last []round, _ error) {
	byNumber := slices.SortedFunc(slices.Values(deleted), func(a, b round) int { return cmp.Compare(a.number, b.number) })
	var distinct []round
	var args [][]any
	seen := map[[3]string]bool{}
	for _, r := range byNumber {
		if key := [3]string{r.wallet, r.day, r.game}; !seen[key] {
			seen[key], distinct, args = true, append(distinct, r), append(args, []any{r.wallet, r.day, r.game, r.number})
		}
	}
	const inCell = "(SELECT 1 FROM rounds WHERE wallet = $1 AND day = $2 AND game = $3 AND round_number "
	var remaining int64
	err := tx.queryEach(ctx, "SELECT COALESCE("+inCell+"<= $4 ORDER BY round_number DESC LIMIT 1), "+inCell+"> $4 ORDER BY round_number LIMIT 1), 0)",
		args, []any{&remaining}, func(i int) {
			if remaining == 0 {
				last = append(last, distinct[i])
			}
		})
	return last, err
}
