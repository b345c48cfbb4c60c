package sqlstore

import (
	"context"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// withJackpots lets every paid round contribute to two tiers. A paid round that stays open gets a
// prize in a further event, and has it paid however it ends.
func withJackpots(events []*event) (all []*event) {
	prizes := map[string]int64{}
	for _, e := range events {
		all = append(all, e)
		e.RoundWinMinor += prizes[e.GetRound()]
		if e.GetClosesRound() {
			e.JackpotWinMinor = prizes[e.GetRound()]
			if e.WinMinor += e.GetJackpotWinMinor(); e.GetCasinoRound() == "" {
				e.ChangeMinor += e.GetJackpotWinMinor()
			}
		}
		if e.GetCostMinor() <= 0 {
			continue
		}
		for i, tier := range []string{"mini", "grand"} {
			micros := e.GetCostMinor() * []int64{31_337, 701}[i]
			e.JackpotContributions = append(e.JackpotContributions,
				&edgereelv1.JackpotContribution{Pool: "gold", Tier: tier, Amount: &edgereelv1.JackpotAmount{Minor: micros / 1e6, Micros: micros % 1e6}})
		}
		if !e.GetClosesRound() {
			paid := proto.CloneOf(e)
			paid.Seq, paid.OpensRound, paid.CostMinor, paid.BetMinor, paid.ChangeMinor, paid.JackpotContributions = e.GetSeq()+1, false, 0, 0, 0, nil
			paid.Jackpot, paid.JackpotSeedMinor = &edgereelv1.JackpotPrize{Pool: "gold", Tier: "mini", PrizeMinor: 1001}, 1000
			paid.RoundWinMinor += 1001
			prizes[e.GetRound()], all = 1001, append(all, paid)
		}
	}
	return all
}

// countersAfter returns what a shard would have counted by the end of a day.
func countersAfter(events []*event, day string) (counters []*edgereelv1.JackpotCounter) {
	micros, paid := map[potID]int64{}, map[potID]int64{}
	for _, e := range events {
		if e.GetTimeMs() >= at(AddDays(day, 1)+" 00:00:00") {
			continue
		}
		for _, c := range e.GetJackpotContributions() {
			micros[potID{e.GetOperator(), "gold", e.GetCurrency(), c.GetTier()}] += c.GetAmount().GetMinor()*1e6 + c.GetAmount().GetMicros()
		}
		paid[potID{e.GetOperator(), "gold", e.GetCurrency(), "mini"}] += e.GetJackpot().GetPrizeMinor() - e.GetJackpotSeedMinor()
	}
	for id, n := range micros {
		counters = append(counters, &edgereelv1.JackpotCounter{
			Pot:         &edgereelv1.JackpotPotId{Operator: id.operator, Pool: id.pool, Currency: id.currency, Tier: id.tier},
			Contributed: &edgereelv1.JackpotAmount{Minor: n / 1e6, Micros: n % 1e6}, PaidMinor: paid[id],
		})
	}
	return counters
}

func (f *fixture) jackpots(period Filter, byMonth bool, accounts ...*edgereelv1.JackpotAccount) (res *edgereelv1.GetJackpotReportResponse) {
	f.view(func(ctx context.Context, v *View) { res = must(v.Jackpots(ctx, period, accounts, byMonth)) })
	return res
}

// checkPots compares the days from one on, and their months, with the shards' counters.
func (f *fixture) checkPots(events []*event, fromDay string) {
	f.t.Helper()
	period := Filter{FromDay: fromDay, ToDay: "2026-03-06"}
	days := f.jackpots(period, false)
	if len(days.GetRows()) < 8 || days.GetCoverage() != nil {
		f.t.Fatalf("the report is {%v}", days)
	}
	for _, r := range slices.Concat(days.GetRows(), f.jackpots(period, true).GetRows()) {
		var wantMinor int64
		for _, c := range countersAfter(events, max(r.GetDay(), r.GetLastDay())) {
			if potOf(c.GetPot()) == (potID{r.GetOperator(), r.GetPool(), r.GetCurrency(), r.GetTier()}) {
				wantMinor = c.GetContributed().GetMinor() - c.GetPaidMinor()
			}
		}
		equal(f.t, "closing pot, sum and seeds of "+r.String(),
			[]int64{r.GetClosingMinor(), r.GetOpeningMinor() + r.GetContributionsMinor() + r.GetSeedsMinor() + r.GetPrizesMinor(), r.GetSeedsMinor()},
			[]int64{wantMinor, wantMinor, 1000 * r.GetWins()})
	}
}

func testJackpots(t *testing.T, database newDatabase) {
	f, plain := openFixture(t, database(t), 1, 2), openFixture(t, newSQLite(t), 1, 2)
	first, second := withJackpots(closingHistory(1)), withJackpots(closingHistory(2))
	f.deliver(first...)
	f.deliver(second...)
	plain.deliver(closingHistory(1)...)
	plain.deliver(closingHistory(2)...)
	f.checkClosing(slices.Concat(first, second))
	f.checkPots(slices.Concat(first, second), "2026-02-26")
	if f.count("rounds WHERE status = 'refunded' AND jackpot_win_minor = 1001") == 0 {
		t.Error("no refund has paid a prize")
	}
	ofTheGames := func(of *fixture) (reports []any) {
		of.view(func(ctx context.Context, v *View) {
			reports = []any{must(v.Returns(ctx, spring)), must(v.LargeWins(ctx, spring, 0, 1000)).GetCoverage()}
			for _, r := range must(v.Revenue(ctx, spring, Grouping{Month: true, Game: true})).GetRows() {
				reports = append(reports, r.GetWinsMinor()-r.GetJackpotWinsMinor())
			}
		})
		return reports
	}
	equal(t, "returns, and wins less prizes", ofTheGames(f), ofTheGames(plain))

	// The first restore keeps a prize, and the second only the step that won it.
	paid := 200 + slices.IndexFunc(first[200:], func(e *event) bool { return e.GetJackpot() != nil })
	for _, kept := range [][]*event{first[:paid+1], first[:paid]} {
		f.rewindTo(kept[len(kept)-1])
		rebuilt := openFixture(t, newSQLite(t), 1, 2)
		rebuilt.deliver(kept...)
		rebuilt.deliver(second...)
		equal(t, "contents after a restore", f.everything(), rebuilt.everything())
		f.checkPots(slices.Concat(kept, second), "2026-02-26")
	}
}

func testJackpotChanges(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1)
	f.zones = map[string]string{"acme": "Asia/Tokyo"}
	f.deliver(withJackpots([]*event{spin(1, "acme", "2026-03-01 12:00:00", 1000, 0), spin(2, "zenith", "2026-03-01 12:00:00", 1000, 0)})...)
	var accounts []*edgereelv1.JackpotAccount
	for _, operator := range []string{"acme", "zenith"} {
		accounts = append(accounts, &edgereelv1.JackpotAccount{
			Pot: &edgereelv1.JackpotPotId{Operator: operator, Pool: "gold", Currency: "EUR", Tier: "mini"},
			Changes: []*edgereelv1.JackpotChange{
				{TimeMs: at("2026-03-01 14:59:59"), Kind: "adjust", Total: &edgereelv1.JackpotAmount{Minor: 500}},
				{TimeMs: at("2026-03-01 15:00:00"), Kind: "adjust", PaidMinor: 20},
				{TimeMs: at("2026-03-02 10:00:00"), Kind: "restore", Total: &edgereelv1.JackpotAmount{Minor: 3, Micros: 663_000}, PaidMinor: 10},
				{TimeMs: at("2026-03-03 10:00:00"), Kind: "adjust", PaidMinor: 505},
			},
		})
	}
	rowsOf := func(day string) []*edgereelv1.JackpotRow {
		return f.jackpots(Filter{FromDay: day, ToDay: day, Operator: "acme"}, false, accounts...).GetRows()
	}
	equal(t, "rows", rowsOf("2026-03-02"), []*edgereelv1.JackpotRow{
		{Day: "2026-03-02", Operator: "acme", Pool: "gold", Currency: "EUR", Tier: "mini", OpeningMinor: 531, AdjustmentsMinor: -20, RestoresMinor: -6, ClosingMinor: 505},
	})
	equal(t, "rows before the pool began", rowsOf("2026-02-28"), nil)
	equal(t, "rows after the pot was emptied", rowsOf("2026-03-04"), nil)
}

func testPrunedJackpots(t *testing.T, database newDatabase) {
	events := withJackpots(closingHistory(1))
	f, prunedSeq := prunedFixture(t, database, events, 100)
	f.deliver(events[100:250]...)
	f.sendBalances(events[:250], prunedSeq)
	f.deliver(events[250:]...)
	f.checkPots(events, "2026-02-28")
	f.rewindTo(events[199])
	f.sendBalances(events[:200], prunedSeq)
	f.checkPots(events[:200], "2026-02-28")
}

// An earlier release has copied the first events, either before the pool began or after.
func testJackpotsAfterMigration(t *testing.T, database newDatabase) {
	early := withJackpots(closingHistory(1))
	late := slices.Concat(closingHistory(1)[:100], withJackpots(closingHistory(1)[100:]))
	for i, events := range [][]*event{early, late} {
		f := releasedDatabase(t, database, events[:100]...)
		f.ok(f.Prepare(t.Context(), []uint32{1}))
		equal(t, "need for balances without a jackpot", must(f.NeedsBalances(t.Context(), 1)), false)
		f.deliver(events[100:]...)
		f.sendBalances(events, 0)
		f.checkPots(events, "2026-02-28")
		equal(t, "incomplete days", f.jackpots(spring, true).GetCoverage().GetDeletedDays(), [][]string{{"2026-02-27"}, nil}[i])
	}
}
