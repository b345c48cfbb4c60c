package sqlstore

import (
	"context"
	"errors"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

var errUnknownCasinoRound = fmt.Errorf("%w, but they lack the casino's ids of the newest rounds, of deleted ones, and of those that a service up to v0.7.0 has copied; "+
	"`edgereel wallet transaction` searches the ledger", ErrUnknownRound)

func insertCasinoRounds(ctx context.Context, tx dbTx, rows [][]any) error {
	if len(rows) == 0 {
		return nil
	}
	return tx.upsert(ctx, "casino_rounds", "casino_round", "shard, seq, time_ms, day, round",
		"shard = excluded.shard, seq = excluded.seq, time_ms = excluded.time_ms, day = excluded.day, round = excluded.round", rows)
}

// CasinoRound is like [View.Round], for the id by which a seamless operator's casino knows the round.
func (v *View) CasinoRound(ctx context.Context, f Filter, casinoRound, pageToken string) (*edgereelv1.GetRoundResponse, error) {
	var id string
	var openedMS int64
	err := v.tx.query(ctx, "SELECT round, time_ms FROM casino_rounds WHERE casino_round = $1", []any{casinoRound}, []any{&id, &openedMS}, func() {})
	if err != nil {
		return nil, err
	}
	res, err := v.Round(ctx, f, id, pageToken)
	// After a restore, another round can have the same number.
	if errors.Is(err, ErrUnknownRound) || err == nil && res.GetRound().GetOpenedAtMs() != openedMS {
		return nil, errUnknownCasinoRound
	}
	return res, err
}
