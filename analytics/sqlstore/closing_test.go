package sqlstore

import (
	"context"
	"fmt"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// closingHistory spans the end of a month. zenith is seamless, some corrections cause debts, and
// some refunds differ from their debit, as at a fractional cost.
func closingHistory(shard uint32) []*event {
	events, debts := (&history{start: "2026-02-25", days: 8}).extend(shard, 300), map[string]int64{}
	for i, e := range events {
		if e.GetResolution() == "refund" && e.GetClosesRound() && e.GetCostMinor() != 0 && i%2 == 0 {
			e.CostMinor++
			e.ChangeMinor--
		}
		switch debt := debts[e.GetWallet()]; {
		case e.GetOperator() == "zenith" && e.GetRound() != "":
			seamless(e)
		case e.GetOperator() == "zenith":
			e.Kind, e.TransactionId, e.AmountMinor, e.ChangeMinor = "open_session", "", 0, 0
		case e.GetKind() == "reverse":
			e.AmountMinor -= 700
			debts[e.GetWallet()] += 700
		case e.GetChangeMinor() > 0:
			repaid := min(debt, e.GetChangeMinor())
			e.ChangeMinor, debts[e.GetWallet()] = e.GetChangeMinor()-repaid, debt-repaid
		}
		e.DebtMinor = debts[e.GetWallet()]
	}
	return events
}

// stateAfter replays the events, and returns the balances, escrow and debt at the end of a day.
func stateAfter(events []*event, day, operator, currency string) (state [3]int64) {
	costs, wins, debts := map[string]int64{}, map[string]int64{}, map[string]int64{}
	for _, e := range events {
		if e.GetTimeMs() >= at(AddDays(day, 1)+" 00:00:00") || e.GetOperator() != operator || e.GetCurrency() != currency {
			continue
		}
		state[0], debts[e.GetWallet()] = state[0]+e.GetChangeMinor(), e.GetDebtMinor()
		if e.GetKind() == "play" {
			costs[e.GetRound()], wins[e.GetRound()] = costs[e.GetRound()]+e.GetCostMinor(), e.GetRoundWinMinor()
		}
		if e.GetClosesRound() {
			delete(costs, e.GetRound())
		}
	}
	for round, cost := range costs {
		state[1] += cost + wins[round]
	}
	for _, debt := range debts {
		state[2] += debt
	}
	return state
}

func testPeriodsClose(t *testing.T, database newDatabase) {
	f, first, second := openFixture(t, database(t), 1, 2), closingHistory(1), closingHistory(2)
	f.deliver(first...)
	f.deliver(second...)
	f.checkClosing(append(second, first...))
	f.rewindTo(first[170])
	f.checkClosing(append(second, first[:171]...))
}

func (f *fixture) checkClosing(events []*event) {
	period, seen := Filter{FromDay: "2026-02-26", ToDay: "2026-03-06"}, map[string]bool{}
	f.view(func(ctx context.Context, v *View) {
		days, months := must(v.Reconciliation(ctx, period)).GetRows(), must(v.MonthlyReconciliation(ctx, period)).GetRows()
		equal(f.t, "rows", []int{len(days), len(months)}, []int{9 * 4, 2 * 4})
		for _, r := range append(days, months...) {
			own := Filter{FromDay: r.GetDay(), ToDay: max(r.GetDay(), r.GetLastDay()), Operator: r.GetOperator(), Currency: r.GetCurrency()}
			opening, closing := stateAfter(events, AddDays(own.FromDay, -1), own.Operator, own.Currency), stateAfter(events, own.ToDay, own.Operator, own.Currency)
			name := fmt.Sprintf(" of %+v", own)
			equal(f.t, "opening figures"+name, [3]int64{r.GetOpeningMinor(), r.GetOpeningEscrowMinor(), r.GetOpeningDebtMinor()}, opening)
			equal(f.t, "closing figures"+name, [3]int64{r.GetClosingMinor(), r.GetClosingEscrowMinor(), r.GetClosingDebtMinor()}, closing)
			equal(f.t, "opening figures plus movements"+name, [3]int64{
				opening[0] + r.GetDepositsMinor() + r.GetWithdrawalsMinor() + r.GetCorrectionsMinor() + r.GetStakesMinor() + r.GetWinsMinor() +
					r.GetDebtChangeMinor() + r.GetFromCasinoMinor() + r.GetToCasinoMinor(),
				opening[1] - r.GetStakesMinor() - r.GetTurnoverMinor() - r.GetRefundRoundingMinor() + r.GetOpenWinsChangeMinor(),
				opening[2] + r.GetDebtChangeMinor(),
			}, closing)
			revenue, liability := &edgereelv1.RevenueRow{}, int64(0)
			for _, total := range must(v.Revenue(ctx, own, Grouping{OmitPlayers: true})).GetTotals() {
				revenue = total
			}
			equal(f.t, "revenue"+name, []int64{r.GetTurnoverMinor(), r.GetGgrMinor(), r.GetWinsMinor()},
				[]int64{revenue.GetTurnoverMinor(), revenue.GetGgrMinor(), revenue.GetWinsMinor() + revenue.GetFreeWinsMinor()})
			for _, row := range must(v.Liability(ctx, own)).GetRows() {
				liability += row.GetLiabilityMinor()
			}
			equal(f.t, "liability"+name, liability, closing[1])
			for figure, value := range map[string]int64{
				"escrow": closing[1], "debt": closing[2], "rounding": r.GetRefundRoundingMinor(), "casino": r.GetFromCasinoMinor(), "free wins": r.GetFreeWinsMinor(),
			} {
				seen[figure] = seen[figure] || value != 0
			}
		}
	})
	equal(f.t, "figures that the history has", seen, map[string]bool{"escrow": true, "debt": true, "rounding": true, "casino": true, "free wins": true})
}
