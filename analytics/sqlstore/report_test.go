package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// testReports compares each report with one that is computed from the rounds themselves.
func testReports(t *testing.T, database newDatabase) {
	f, h := openFixture(t, database(t), 1, 2), &history{}
	f.execute(fmt.Sprint("UPDATE store_state SET wallets = ", chunkWallets-10)) // the sets of players span two chunks
	f.deliver(h.extend(1, 300)...)
	f.deliver(h.extend(2, 200)...)
	f.view(func(_ context.Context, v *View) {
		for _, check := range []func(*testing.T, *View){h.checkRevenue, h.checkLiability, h.checkLargeWins, h.checkReconciliation, h.checkTransactions, h.checkRounds} {
			check(t, v)
		}
	})
}

func (h *history) revenue(by Grouping, include func(*edgereelv1.ReportedRound) bool) (sorted []*edgereelv1.RevenueRow) {
	rows, seen := map[string]*edgereelv1.RevenueRow{}, map[string]bool{}
	for _, r := range h.rounds {
		if r.GetStatus() == "open" || !include(r) {
			continue
		}
		c := by.group(cell{r.GetDay(), r.GetOperator(), r.GetGame(), r.GetCurrency()})
		row := &edgereelv1.RevenueRow{Day: c.day, Operator: c.operator, Game: c.game, Currency: c.currency}
		if by.Month {
			row.Month, row.Day = c.day, ""
		}
		if by.Hour {
			row.HourMs = r.GetClosedAtMs() / hourMS * hourMS
		}
		key := fmt.Sprint(row.GetHourMs(), c)
		if rows[key] == nil {
			rows[key] = row
		}
		if row = rows[key]; !seen[key+r.GetWallet()] && !by.Hour {
			seen[key+r.GetWallet()] = true
			row.Players++
		}
		switch {
		case r.GetStatus() == "refunded":
			row.RefundedRounds++
			row.RefundsMinor += r.GetCostMinor()
			continue
		case r.GetGrant() != "":
			row.FreeRounds++
			row.FreeStakesMinor += r.GetBetMinor()
			row.FreeWinsMinor += r.GetWinMinor()
		default:
			row.Rounds++
			row.TurnoverMinor += r.GetCostMinor()
			row.WinsMinor += r.GetWinMinor()
			row.GgrMinor += r.GetCostMinor() - r.GetWinMinor()
		}
		row.NetMinor += r.GetCostMinor() - r.GetWinMinor()
	}
	for _, key := range slices.Sorted(maps.Keys(rows)) {
		sorted = append(sorted, rows[key])
	}
	return sorted
}

func (h *history) checkRevenue(t *testing.T, v *View) {
	type round = *edgereelv1.ReportedRound
	for _, test := range []struct {
		filter  Filter
		by      Grouping
		include func(round) bool
	}{
		{march, Grouping{Day: true, Operator: true, Game: true}, func(round) bool { return true }},
		{Filter{FromDay: "2026-03-11", ToDay: "2026-03-11"}, Grouping{Hour: true}, func(r round) bool { return r.GetDay() == "2026-03-11" }},
		{Filter{Operator: "acme", Currency: "JPY"}, Grouping{Game: true}, func(r round) bool { return r.GetOperator() == "acme" && r.GetCurrency() == "JPY" }},
		{Filter{LimitGames: true, Games: []string{"g0", "g2"}}, Grouping{Day: true}, func(r round) bool { return r.GetGame() != "g1" }},
		{Filter{LimitGames: true, Games: []string{"g0"}, Game: "g1"}, Grouping{}, func(round) bool { return false }},
		{Filter{LimitGames: true}, Grouping{}, func(round) bool { return false }},
	} {
		equal(t, fmt.Sprintf("revenue of %+v", test.filter), must(v.Revenue(t.Context(), test.filter, test.by)),
			&edgereelv1.GetRevenueResponse{Rows: h.revenue(test.by, test.include), Totals: h.revenue(Grouping{}, test.include)})
	}
}

func (h *history) checkLiability(t *testing.T, v *View) {
	got, want := map[string][2]int64{}, map[string][2]int64{}
	for _, r := range h.rounds {
		if key := r.GetOperator() + r.GetGame() + r.GetCurrency(); r.GetStatus() == "open" {
			want[key] = [2]int64{want[key][0] + 1, want[key][1] + r.GetCostMinor() + r.GetWinMinor()}
		}
	}
	for _, r := range must(v.Liability(t.Context(), Filter{})).GetRows() {
		got[r.GetOperator()+r.GetGame()+r.GetCurrency()] = [2]int64{r.GetOpenRounds(), r.GetLiabilityMinor()}
	}
	if equal(t, "liability", got, want); len(want) == 0 {
		t.Error("the history has no open round")
	}
}

func (h *history) checkLargeWins(t *testing.T, v *View) {
	for limit, minWinMinor := range map[int]int64{1: 0, 7: 0, 40: 0, 1000: 250} {
		got, want := map[string][]int64{}, map[string][]int64{}
		for _, r := range h.rounds {
			if r.GetStatus() == "closed" && r.GetWinMinor() >= minWinMinor {
				wins := append(want[r.GetCurrency()], r.GetWinMinor())
				slices.Sort(wins)
				slices.Reverse(wins)
				want[r.GetCurrency()] = wins[:min(limit, len(wins))]
			}
		}
		for _, r := range must(v.LargeWins(t.Context(), march, minWinMinor, limit)).GetRounds() {
			got[r.GetCurrency()] = append(got[r.GetCurrency()], r.GetWinMinor())
		}
		equal(t, fmt.Sprint("large wins up to ", limit), got, want)
	}
}

func (h *history) checkReconciliation(t *testing.T, v *View) {
	// The period starts after the first day, and ends with a day without activity.
	rows, closing := must(v.Reconciliation(t.Context(), Filter{FromDay: "2026-03-11", ToDay: "2026-03-13"})).GetRows(), map[string]int64{}
	equal(t, "rows", len(rows), 3*4)
	for _, r := range rows {
		moved := r.GetDepositsMinor() + r.GetWithdrawalsMinor() + r.GetCorrectionsMinor() + r.GetStakesMinor() + r.GetWinsMinor()
		payments := r.GetDepositsMinor()/5000 - r.GetWithdrawalsMinor()/70 - r.GetCorrectionsMinor()/3
		if r.GetOpeningMinor()+moved != r.GetClosingMinor() || r.GetDebtChangeMinor() != 0 || payments != r.GetTransactions() {
			t.Errorf("the row does not add up: %v", r)
		}
		closing[r.GetOperator()+r.GetCurrency()] = r.GetClosingMinor()
	}
	equal(t, "closing balances", closing, h.balances)
}

func (h *history) checkTransactions(t *testing.T, v *View) {
	var got, want []string
	for _, e := range h.events {
		if e.GetTransactionId() != "" && e.GetOperator() == "acme" && e.GetTimeMs() >= at("2026-03-11 00:00:00") {
			want = append(want, e.GetWallet()+e.GetTransactionId())
		}
	}
	for token, more := "", true; more; more = token != "" {
		page := must(v.Transactions(t.Context(), Filter{FromDay: "2026-03-11", Operator: "acme"}, "", token, 4))
		for _, found := range page.GetTransactions() {
			got = append(got, found.GetWallet()+found.GetTransactionId())
		}
		token = page.GetNextPageToken()
	}
	equal(t, "transactions", slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want)))
}

func (h *history) checkRounds(t *testing.T, v *View) {
	var got, want []*edgereelv1.ReportedRound
	for i, r := range slices.Backward(h.rounds) {
		if r.GetWallet() == "s1w0" {
			want = append(want, r)
		}
		if i%5 != 0 {
			continue
		}
		found := must(v.Round(t.Context(), Filter{Operator: r.GetOperator()}, r.GetRound(), ""))
		equal(t, "round", found.GetRound(), r)
		equal(t, "steps of "+r.GetRound(), len(found.GetSteps()), len(slices.DeleteFunc(slices.Clone(h.events), func(e *event) bool { return e.GetRound() != r.GetRound() })))
		if _, err := v.Round(t.Context(), Filter{Operator: "other"}, r.GetRound(), ""); !errors.Is(err, ErrUnknownRound) {
			t.Errorf("another operator's round returned %v", err)
		}
	}
	for token, more := "", true; more; more = token != "" {
		page := must(v.Rounds(t.Context(), Filter{}, "s1w0", token, 2))
		got, token = append(got, page.GetRounds()...), page.GetNextPageToken()
	}
	equal(t, "round history", got, want)
	middle := want[len(want)/2]
	narrow := Filter{Game: middle.GetGame(), OpenedFromMS: want[len(want)-1].GetOpenedAtMs() + 1, OpenedToMS: middle.GetOpenedAtMs() + 1}
	equal(t, "filtered rounds", must(v.Rounds(t.Context(), narrow, "s1w0", "", 1000)).GetRounds(), slices.DeleteFunc(want, func(r *edgereelv1.ReportedRound) bool {
		return r.GetGame() != narrow.Game || r.GetOpenedAtMs() < narrow.OpenedFromMS || r.GetOpenedAtMs() >= narrow.OpenedToMS
	}))
}

// Months and days give the same figures before and after their players were counted, and after a
// restore has changed them.
func testMonths(t *testing.T, database newDatabase) {
	type round = *edgereelv1.ReportedRound
	f, h := openFixture(t, database(t), 1), &history{start: "2026-01-25", days: 45}
	f.execute(fmt.Sprint("UPDATE store_state SET wallets = ", chunkWallets-10))
	check := func(when string) {
		f.view(func(ctx context.Context, v *View) {
			for _, filter := range []Filter{
				spring,
				{FromDay: "2026-02-01", ToDay: "2026-02-28", Operator: "acme"},
				{FromDay: "2026-01-28", ToDay: "2026-03-03", Game: "g1"},
				{FromDay: "2026-02-01", ToDay: "2026-02-28", LimitGames: true, Games: []string{"g0", "g2"}},
			} {
				include := func(r round) bool {
					return filter.FromDay <= r.GetDay() && r.GetDay() <= filter.ToDay && (filter.Operator == "" || r.GetOperator() == filter.Operator) &&
						(filter.Game == "" || r.GetGame() == filter.Game) && (!filter.LimitGames || r.GetGame() != "g1")
				}
				for _, by := range []Grouping{{}, {Day: true}, {Month: true, Operator: true}, {Game: true}, {Month: true, Game: true}} {
					equal(t, fmt.Sprintf("revenue %s of %+v by %+v", when, filter, by), must(v.Revenue(ctx, filter, by)),
						&edgereelv1.GetRevenueResponse{Rows: h.revenue(by, include), Totals: h.revenue(Grouping{}, include)})
				}
			}
		})
	}
	events := h.extend(1, 400)
	f.deliver(events...)
	check("with some periods counted")
	f.settle()
	equal(t, "counted months", f.rowsOf("SELECT period FROM player_periods WHERE counted = 1 AND length(period) = 7 ORDER BY period"), []string{"2026-01", "2026-02"})
	check("with all periods counted")

	kept := events[70]
	f.rewindTo(kept)
	h.rounds = slices.DeleteFunc(h.rounds, func(r round) bool { return r.GetClosedAtMs() > kept.GetTimeMs() })
	check("after a restore")
}

func testPages(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1)
	f.deliver((&history{start: "2026-02-26", days: 6}).extend(1, 200)...)
	type page interface {
		proto.Message
		GetNextPageToken() string
	}
	f.view(func(ctx context.Context, v *View) {
		revenue := func(by Grouping) func(Filter) (page, error) {
			return func(f Filter) (page, error) { return v.Revenue(ctx, f, by) }
		}
		for name, report := range map[string]func(Filter) (page, error){
			"by day": revenue(Grouping{Day: true, Operator: true, Game: true}), "by month": revenue(Grouping{Month: true, Game: true}), "by hour": revenue(Grouping{Hour: true}),
			"returns":        func(f Filter) (page, error) { return v.Returns(ctx, f) },
			"reconciliation": func(f Filter) (page, error) { return v.Reconciliation(ctx, f) },
			"months":         func(f Filter) (page, error) { return v.MonthlyReconciliation(ctx, f) },
		} {
			filter := Filter{FromDay: "2026-02-27", ToDay: "2026-03-05"}
			whole := must(report(filter))
			joined, pages := whole.ProtoReflect().New().Interface(), 0
			for filter.Page.Limit = 5; pages == 0 || filter.Page.Token != ""; pages++ {
				next := must(report(filter))
				proto.Merge(joined, next)
				filter.Page.Token = next.GetNextPageToken()
			}
			joined.ProtoReflect().Clear(joined.ProtoReflect().Descriptor().Fields().ByName("next_page_token"))
			equal[proto.Message](t, name, joined, whole)
			filter.Page.Token = "WzFd"
			if _, err := report(filter); pages < 2 || !errors.Is(err, ErrPageToken) {
				t.Errorf("%s has %d pages, and a wrong token returned %v", name, pages, err)
			}
		}
	})
}

func testReturns(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1)
	f.deliver(spin(1, "acme", "2026-03-01 12:00:00", 10, 30), spin(2, "zenith", "2026-03-02 12:00:00", 90, 0))
	f.view(func(ctx context.Context, v *View) {
		equal(t, "returns", must(v.Returns(ctx, march)).GetRows(), []*edgereelv1.ReturnRow{
			{Game: "g0", Currency: "EUR", Rounds: 2, TurnoverMinor: 100, WinsMinor: 30, ActualRtp: "0.300000", MeanRtp: "1.500000"},
		})
	})
	// A mode that costs 1.25 bets debits 3 and 2 in turn for a bet of 2.
	up, down := spin(3, "ante", "2026-03-02 13:00:00", 3, 2), spin(4, "ante", "2026-03-02 14:00:00", 2, 2)
	up.BetMinor, down.BetMinor = 2, 2
	f.deliver(up, down)
	f.view(func(ctx context.Context, v *View) {
		brand := march
		brand.Operator = "ante"
		equal(t, "mean RTP at a fractional cost", must(v.Returns(ctx, brand)).GetRows()[0].GetMeanRtp(), "0.800000")
	})
}
