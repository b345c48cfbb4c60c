package sqlstore

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// rewindSeqs is how many sequences a rewind holds in memory.
const rewindSeqs = 4096

// rewind moves the rows that a restore has lost to the void tables. It leaves the other
// tables as if those operations had never been delivered.
func rewind(ctx context.Context, tx dbTx, shard uint32, r *edgereelv1.Rewind) error {
	kept := int64(r.GetKeptSeq())
	for last := int64(r.GetLostToSeq()); last > kept; last -= rewindSeqs {
		lost := lostRange{int64(shard), max(kept, last-rewindSeqs), int64(r.GetEpoch())}
		if err := lost.undo(ctx, tx); err != nil {
			return err
		}
	}
	if err := tx.exec(ctx, "DELETE FROM seamless_operators"+inLostRange, shard, kept); err != nil {
		return err
	}
	if err := tx.exec(ctx, "DELETE FROM gaps WHERE shard = $1 AND first_seq > $2", shard, kept); err != nil {
		return err
	}
	return tx.exec(ctx, "UPDATE gaps SET last_seq = $2 WHERE shard = $1 AND last_seq > $2", shard, kept)
}

// lostRange is everything in a shard after a sequence.
type lostRange struct{ shard, afterSeq, newEpoch int64 }

const inLostRange = " WHERE shard = $1 AND seq > $2"

func (l lostRange) undo(ctx context.Context, tx dbTx) (err error) {
	var c changes
	if c.rounds, err = moveToVoid[round](ctx, tx, l, "rounds", roundColumns); err != nil {
		return err
	}
	if c.steps, err = moveToVoid[step](ctx, tx, l, "steps", stepColumns); err != nil {
		return err
	}
	if c.transactions, err = moveToVoid[transaction](ctx, tx, l, "transactions", transactionColumns); err != nil {
		return err
	}
	open, err := selectRows[round](ctx, tx, "DELETE FROM open_rounds"+inLostRange+" RETURNING "+roundColumns, l.shard, l.afterSeq)
	if err != nil {
		return err
	}
	if err := l.reopen(ctx, tx, append(open, c.rounds...)); err != nil {
		return err
	}
	departed, err := lastInTheirCells(ctx, tx, c.rounds)
	if err != nil {
		return err
	}
	return c.updateTotals(ctx, tx, subtract, departed)
}

func moveToVoid[T any, P rowOf[T]](ctx context.Context, tx dbTx, l lostRange, table, columns string) ([]T, error) {
	err := tx.exec(ctx, "INSERT INTO void_"+table+" ("+columns+", voided_by_epoch) SELECT "+columns+", CAST($3 AS BIGINT) FROM "+table+inLostRange, l.shard, l.afterSeq, l.newEpoch)
	if err != nil {
		return nil, err
	}
	return selectRows[T, P](ctx, tx, "DELETE FROM "+table+inLostRange+" RETURNING "+columns, l.shard, l.afterSeq)
}

// reopen returns each round that opened before the range to its last remaining step.
func (l lostRange) reopen(ctx context.Context, tx dbTx, rounds []round) error {
	var open []round
	var ids [][]any
	for _, r := range rounds {
		if r.openedSeq <= l.afterSeq {
			r.status, r.resolution = statusOpen, ""
			open, ids = append(open, r), append(ids, []any{r.id})
		}
	}
	var last step
	err := tx.queryEach(ctx, "SELECT "+stepColumns+" FROM steps WHERE round = $1 ORDER BY seq DESC LIMIT 1", ids, last.fields(), func(i int) {
		open[i].operation, open[i].winMinor = last.operation, last.roundWinMinor
	})
	if err != nil {
		return err
	}
	return insertRows(ctx, tx, "open_rounds", roundColumns, open)
}

// lastInTheirCells returns the deleted rounds whose wallet has no round left in their cell.
func lastInTheirCells(ctx context.Context, tx dbTx, deleted []round) ([]round, error) {
	var distinct, last []round
	var args [][]any
	seen := map[[3]string]bool{}
	for _, r := range deleted {
		if key := [3]string{r.wallet, r.day, r.game}; !seen[key] {
			seen[key], distinct, args = true, append(distinct, r), append(args, []any{r.wallet, r.day, r.game})
		}
	}
	var remaining int64
	err := tx.queryEach(ctx, "SELECT COUNT(*) FROM (SELECT 1 FROM rounds WHERE wallet = $1 AND day = $2 AND game = $3 ORDER BY round_number DESC LIMIT 1) AS newest",
		args, []any{&remaining}, func(i int) {
			if remaining == 0 {
				last = append(last, distinct[i])
			}
		})
	return last, err
}
