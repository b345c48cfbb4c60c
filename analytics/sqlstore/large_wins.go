package sqlstore

import (
	"cmp"
	"context"
	"maps"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// maxLargeWins keeps a response within the size that a node accepts.
const maxLargeWins = 10_000

// raiseWinBounds needs the lock that updateTotals takes.
func raiseWinBounds(ctx context.Context, tx dbTx, rounds []round) error {
	bounds := map[cell]int64{}
	for i := range rounds {
		if r := &rounds[i]; r.winMinor > 0 {
			bounds[r.cell()] = max(bounds[r.cell()], r.winMinor)
		}
	}
	var rows [][]any
	for c, winMinor := range bounds {
		rows = append(rows, []any{c.day, c.operator, c.game, c.currency, winMinor})
	}
	return tx.upsert(ctx, "win_bounds", "day, operator, game, currency", "win_minor", "win_minor = excluded.win_minor WHERE excluded.win_minor > t.win_minor", rows)
}

type winBound struct {
	cell

	winMinor int64
}

// LargeWins returns the largest wins of each currency. It reads only the cells whose bound
// is high enough for the list.
func (v *View) LargeWins(ctx context.Context, f Filter, minWinMinor int64, limit int) (*edgereelv1.ListLargeWinsResponse, error) {
	var c winBound
	cells, where := map[string][]winBound{}, f.conditions()
	err := v.tx.query(ctx, "SELECT day, operator, game, currency, win_minor FROM win_bounds"+where.clause()+" ORDER BY day, operator, game, currency",
		where.args, []any{&c.day, &c.operator, &c.game, &c.currency, &c.winMinor}, func() { cells[c.currency] = append(cells[c.currency], c) })
	if err != nil {
		return nil, err
	}
	res, check := &edgereelv1.ListLargeWinsResponse{}, &winsCheck{view: v}
	for _, currency := range slices.Sorted(maps.Keys(cells)) {
		wins, err := v.largestIn(ctx, cells[currency], max(1, minWinMinor), limit, check)
		if err != nil {
			return nil, err
		}
		if res.Rounds = append(res.Rounds, wins...); len(res.GetRounds()) > maxLargeWins {
			return nil, ErrTooLarge
		}
	}
	res.Coverage = deletedCoverage(v.detailsFromDay, check.deleted...)
	return res, nil
}

func (v *View) largestIn(ctx context.Context, cells []winBound, minWinMinor int64, limit int, check *winsCheck) ([]*edgereelv1.ReportedRound, error) {
	slices.SortStableFunc(cells, func(a, b winBound) int { return cmp.Compare(b.winMinor, a.winMinor) })
	var wins []*edgereelv1.ReportedRound
	var r round
	for _, c := range cells {
		if c.winMinor < minWinMinor {
			break
		}
		if err := check.add(ctx, c.cell); err != nil {
			return nil, err
		}
		err := v.tx.query(ctx, "SELECT "+roundColumns+` FROM rounds WHERE (day, operator, game, currency) = ($1, $2, $3, $4)
			AND win_minor >= $5 AND win_minor > 0 ORDER BY win_minor DESC LIMIT $6`,
			[]any{c.day, c.operator, c.game, c.currency, minWinMinor, limit}, r.fields(), func() { wins = append(wins, r.reported()) })
		if err != nil {
			return nil, err
		}
		slices.SortStableFunc(wins, func(a, b *edgereelv1.ReportedRound) int { return cmp.Compare(b.GetWinMinor(), a.GetWinMinor()) })
		if len(wins) >= limit {
			wins, minWinMinor = wins[:limit], wins[limit-1].GetWinMinor()+1
		}
	}
	return wins, nil
}
