package sqlstore

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// noteSeamless records the operators whose rounds a casino pays for. An operator is seamless from
// its creation, so one event is enough. The position lets a rewind undo the row.
func noteSeamless(ctx context.Context, tx dbTx, events []*edgereelv1.FeedEvent) error {
	var rows [][]any
	seen := map[string]bool{}
	for _, e := range events {
		if e.GetCasinoRound() != "" && !seen[e.GetOperator()] {
			seen[e.GetOperator()] = true
			rows = append(rows, []any{storable(e.GetOperator()), int64(e.GetShard()), int64(e.GetSeq())})
		}
	}
	if len(rows) == 0 {
		return nil
	}
	return tx.execEach(ctx, "INSERT INTO seamless_operators VALUES ($1, $2, $3) ON CONFLICT DO NOTHING", rows)
}

func (v *View) seamlessOperators(ctx context.Context) (map[string]bool, error) {
	var operator string
	found := map[string]bool{}
	err := v.tx.query(ctx, "SELECT DISTINCT operator FROM seamless_operators", nil, []any{&operator}, func() { found[operator] = true })
	return found, err
}
