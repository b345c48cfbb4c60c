package sqlstore

import (
	"cmp"
	"context"
	"maps"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// fundChange is what a row of daily_jackpots adds to its pot, besides its contributions_micros.
const fundChange = "contributions_minor + seeds_minor - prizes_minor"

// fund is the money in a pot. micros is from 0 to 999,999.
type fund struct{ minor, micros int64 }

// add takes millionths of any size and sign, and returns the change in whole units.
func (f *fund) add(minor, micros int64) int64 {
	const million = 1_000_000
	micros += f.micros
	f.micros = (micros%million + million) % million
	minor += (micros - f.micros) / million
	f.minor += minor
	return minor
}

type potID struct{ operator, pool, currency, tier string }

func potOf(id *edgereelv1.JackpotPotId) potID {
	return potID{storable(id.GetOperator()), id.GetPool(), id.GetCurrency(), id.GetTier()}
}

func (p *potID) fields(more ...any) []any {
	return append([]any{&p.operator, &p.pool, &p.currency, &p.tier}, more...)
}

func comparePots(a, b potID) int {
	return cmp.Or(cmp.Compare(a.operator, b.operator), cmp.Compare(a.pool, b.pool), cmp.Compare(a.currency, b.currency), cmp.Compare(a.tier, b.tier))
}

// potHistory has a pot's opening fund, and by day its potSums and its changes in the registry.
type potHistory struct {
	fund     fund
	exponent int64
	played   map[string]sums
	changes  map[string][]*edgereelv1.JackpotChange
}

// Jackpots returns a row for each day or month and each pot that had money or activity in it. The
// ledger has the contributions and the prizes, and the registry's accounts have all other changes.
func (v *View) Jackpots(ctx context.Context, f Filter, accounts []*edgereelv1.JackpotAccount, byMonth bool) (*edgereelv1.GetJackpotReportResponse, error) {
	pots, err := v.potHistories(ctx, f, accounts)
	if err != nil {
		return nil, err
	}
	res, ids := &edgereelv1.GetJackpotReportResponse{}, slices.SortedFunc(maps.Keys(pots), comparePots)
	for day := f.FromDay; day <= f.ToDay; {
		period := Grouping{Day: !byMonth, Month: byMonth}.group(cell{day: day}).day
		days := f.within(period, period)
		for _, id := range ids {
			if row, active := pots[id].advance(days); active {
				if row.Operator, row.Pool, row.Currency, row.Tier = id.operator, id.pool, id.currency, id.tier; byMonth {
					row.LastDay = days.ToDay
				}
				res.Rows = append(res.Rows, row)
			}
		}
		if day = AddDays(days.ToDay, 1); len(res.GetRows()) > MaxRows {
			return nil, ErrTooLarge
		}
	}
	res.Coverage, err = v.jackpotCoverage(ctx, f)
	return res, err
}

// advance moves to the end of a period. It rounds day by day, so that a month is the sum of its days.
func (p *potHistory) advance(days Filter) (row *edgereelv1.JackpotRow, active bool) {
	row = &edgereelv1.JackpotRow{Day: days.FromDay, Exponent: uint32(p.exponent), OpeningMinor: p.fund.minor}
	for day := days.FromDay; day <= days.ToDay; day = AddDays(day, 1) {
		s := p.played[day]
		active = active || p.fund.minor != 0 || s != sums{} || len(p.changes[day]) > 0
		row.ContributionsMinor += p.fund.add(s[0], s[1])
		row.Wins += s[2]
		row.PrizesMinor += p.fund.add(-s[3], 0)
		row.SeedsMinor += p.fund.add(s[4], 0)
		for _, c := range p.changes[day] {
			if changeMinor := p.apply(c); c.GetKind() == "restore" {
				row.RestoresMinor += changeMinor
			} else {
				row.AdjustmentsMinor += changeMinor
			}
		}
	}
	row.ClosingMinor = p.fund.minor
	return row, active
}

func (p *potHistory) apply(c *edgereelv1.JackpotChange) int64 {
	return p.fund.add(c.GetTotal().GetMinor()-c.GetPaidMinor(), c.GetTotal().GetMicros())
}

func (v *View) potHistories(ctx context.Context, f Filter, accounts []*edgereelv1.JackpotAccount) (map[potID]*potHistory, error) {
	pots := map[potID]*potHistory{}
	of := func(id potID, exponent int64) *potHistory {
		if pots[id] == nil {
			pots[id] = &potHistory{played: map[string]sums{}, changes: map[string][]*edgereelv1.JackpotChange{}}
		}
		pots[id].exponent = max(pots[id].exponent, exponent) // opening_jackpots has none
		return pots[id]
	}
	for _, a := range accounts {
		id := potOf(a.GetPot())
		if cmp.Or(f.Operator, id.operator) != id.operator || cmp.Or(f.Currency, id.currency) != id.currency || v.calendars[id.operator] == nil {
			continue
		}
		p := of(id, int64(a.GetExponent()))
		for _, c := range a.GetChanges() {
			if day := v.calendars.of(id.operator, 1).day(c.GetTimeMs()); day < f.FromDay {
				p.apply(c)
			} else {
				p.changes[day] = append(p.changes[day], c)
			}
		}
	}
	const columns = potColumns + ", exponent"
	var id potID
	var exponent int64
	var day string
	q := sumQuery{where: f.withoutDays().conditions(), sums: "fund_minor, fund_micros", columns: columns, keys: id.fields(&exponent)}
	q.source = "(SELECT " + potColumns + ", 0 AS exponent, fund_minor, fund_micros FROM opening_jackpots UNION ALL SELECT " + columns + ", " + fundChange +
		", contributions_micros FROM daily_jackpots WHERE day < " + q.where.arg(f.FromDay) + ") AS earlier"
	if _, err := v.sum(ctx, q, func(s sums) { of(id, exponent).fund.add(s[0], s[1]) }); err != nil {
		return nil, err
	}
	q = sumQuery{source: dailyJackpots.name, where: f.conditions(), sums: potSums, columns: columns + ", day", keys: id.fields(&exponent, &day)}
	_, err := v.sum(ctx, q, func(s sums) { of(id, exponent).played[day] = s })
	return pots, err
}
