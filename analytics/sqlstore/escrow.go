package sqlstore

import (
	"context"
	"slices"
)

// dailyEscrow holds each day's change in the open rounds.
var dailyEscrow = &totalsTable{
	name: "daily_escrow", keys: gameKeys, keyValues: gameValues, sums: "open_rounds, stakes_minor, wins_minor, refund_rounding_minor",
	isEmpty: "(open_rounds, stakes_minor, wins_minor, refund_rounding_minor) = (0, 0, 0, 0)",
}

// addEscrow adds the difference that each step makes to what its round holds.
func (in increments) addEscrow(c *changes) {
	if len(c.steps) == 0 {
		return
	}
	rounds, held := map[string]round{}, map[string]sums{}
	for _, r := range slices.Concat(c.openAfter, c.rounds) {
		rounds[r.id] = r
	}
	for _, r := range c.openBefore {
		held[r.id] = sums{1, r.costMinor, r.winMinor}
	}
	for i := range c.steps {
		s := &c.steps[i]
		r, before := rounds[s.round], held[s.round]
		after, roundingMinor := sums{1, r.costMinor, s.roundWinMinor}, int64(0)
		if r.status != statusOpen && r.seq == s.seq {
			if after = (sums{}); r.status == statusRefunded {
				roundingMinor = r.costMinor + s.costMinor
			}
		}
		held[s.round] = after
		key := totalKey{cell: cell{s.day, s.operator, r.game, s.currency}, exponent: s.exponent}
		in.add(dailyEscrow, key, sums{after[0] - before[0], after[1] - before[1], after[2] - before[2], roundingMinor})
	}
}

// escrowAfter sums the number, the stakes and the wins of the rounds that were open at the end of a
// day. It subtracts the later changes from the present, which is fast for recent days.
func (v *View) escrowAfter(ctx context.Context, f Filter, day, columns string, keys []any, row func(sums)) error {
	where := f.withoutDays().conditions()
	source := "(SELECT operator, game, currency, exponent, 1 AS open_rounds, cost_minor AS stakes_minor, win_minor AS wins_minor FROM open_rounds" +
		" UNION ALL SELECT operator, game, currency, exponent, -open_rounds, -stakes_minor, -wins_minor FROM daily_escrow WHERE day > " + where.arg(day) + ") AS held"
	_, err := v.sum(ctx, sumQuery{source: source, where: where, sums: "open_rounds, stakes_minor, wins_minor", columns: columns, keys: keys}, row)
	return err
}
