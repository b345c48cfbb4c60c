package sqlstore

import (
	"context"
	"errors"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// seamless converts an event of a transfer wallet.
func seamless(e *event) *event {
	e.CasinoRound, e.ChangeMinor = "casino-"+e.GetRound(), 0
	return e
}

func testSeamless(t *testing.T, database newDatabase) {
	const noon = "2026-03-01 12:00:00"
	opening, refund := seamless(spin(3, "nova", noon, 40, 0)), seamless(spin(4, "nova", noon, -40, 0))
	opening.ClosesRound = false
	refund.Kind, refund.Resolution, refund.Round, refund.OpensRound = "resolve", "refund", opening.GetRound(), false
	f := openFixture(t, database(t), 1)
	want := func(when string, row *edgereelv1.ReconciliationRow) {
		t.Helper()
		row.Day, row.Currency = "2026-03-01", "EUR"
		f.view(func(ctx context.Context, v *View) {
			got := must(v.Reconciliation(ctx, Filter{FromDay: row.GetDay(), ToDay: row.GetDay(), Operator: row.GetOperator()}))
			row.CorrectionsSplit = true
			equal(t, when, got.GetRows(), []*edgereelv1.ReconciliationRow{row})
		})
	}
	rewindTo := func(kept uint64) {
		f.respond(1, kept, &edgereelv1.FollowResponse{Rewind: &edgereelv1.Rewind{KeptSeq: kept, LostToSeq: 5, Epoch: 2}})
	}
	f.deliver(spin(1, "acme", noon, 10, 25), seamless(spin(2, "nova", noon, 100, 30)), opening)
	last := seamless(spin(5, "nova", noon, 10, 500))
	refund.CasinoRound = opening.GetCasinoRound()
	f.deliver(refund, last)
	want("a transfer brand", &edgereelv1.ReconciliationRow{Operator: "acme", StakesMinor: -10, WinsMinor: 25, ClosingMinor: 15, TurnoverMinor: 10, GgrMinor: -15})
	want("a seamless brand", &edgereelv1.ReconciliationRow{
		Operator: "nova", StakesMinor: -110, WinsMinor: 530, FromCasinoMinor: 110, ToCasinoMinor: -530, TurnoverMinor: 110, GgrMinor: -420,
	})
	equal(t, "turnover", f.turnoverByDay("nova"), map[string]int64{"2026-03-01": 110})
	equal(t, "payments", f.count("transactions"), 0)

	finds := func(operator string, e *event, want bool) {
		t.Helper()
		f.view(func(ctx context.Context, v *View) {
			got, err := v.CasinoRound(ctx, Filter{Operator: operator}, e.GetCasinoRound(), "")
			if want && got.GetRound().GetRound() != e.GetRound() || !want && !errors.Is(err, ErrUnknownRound) {
				t.Errorf("%s finds %s as {%v}, %v", operator, e.GetCasinoRound(), got, err)
			}
		})
	}
	finds("nova", opening, true)
	finds("nova", last, true)
	finds("acme", last, false)

	rewindTo(3)
	finds("nova", opening, true)
	finds("nova", last, false)
	want("after a rewind", &edgereelv1.ReconciliationRow{
		Operator: "nova", StakesMinor: -140, WinsMinor: 30, FromCasinoMinor: 140, ToCasinoMinor: -30, TurnoverMinor: 100, GgrMinor: 70, ClosingEscrowMinor: 40,
	})
	rewindTo(1)
	f.deliver(spin(2, "nova", noon, 10, 25))
	want("a transfer brand with the id of a lost one", &edgereelv1.ReconciliationRow{
		Operator: "nova", StakesMinor: -10, WinsMinor: 25, ClosingMinor: 15, TurnoverMinor: 10, GgrMinor: -15,
	})
}
