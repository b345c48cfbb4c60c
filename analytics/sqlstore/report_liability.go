package sqlstore

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Liability returns the totals of the rounds that were open at the end of the filter's last day,
// or that are open now if it has none.
func (v *View) Liability(ctx context.Context, f Filter) (*edgereelv1.GetLiabilityResponse, error) {
	const columns = "operator, game, currency, exponent"
	var r round
	res, keys, overflow := &edgereelv1.GetLiabilityResponse{}, []any{&r.operator, &r.game, &r.currency, &r.exponent}, false
	addRow := func(s sums) {
		held, ok := sums{s[1]}.plus(sums{s[2]})
		if overflow = overflow || !ok; s[0] != 0 {
			res.Rows = append(res.Rows, &edgereelv1.LiabilityRow{
				Operator: r.operator, Game: r.game, Currency: r.currency, Exponent: uint32(r.exponent), OpenRounds: s[0],
				StakesMinor: s[1], WinsMinor: s[2], LiabilityMinor: held[0], OldestOpenedAtMs: r.openedMS,
			})
		}
	}
	var err error
	if f.ToDay != "" {
		res.Coverage, err = v.escrowCoverage(f.ToDay), v.escrowAfter(ctx, f, f.ToDay, columns, keys, addRow)
	} else {
		var s sums
		where := f.conditions()
		err = v.tx.query(ctx, "SELECT "+columns+", COUNT(*), SUM(cost_minor), SUM(win_minor), MIN(opened_ms) FROM open_rounds"+where.clause()+" GROUP BY "+columns+" ORDER BY "+columns,
			where.args, append(keys, &s[0], (*checkedSum)(&s[1]), (*checkedSum)(&s[2]), &r.openedMS), func() { addRow(s) })
	}
	if overflow {
		return nil, ErrTooLarge
	}
	return res, err
}
