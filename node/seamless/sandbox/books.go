package sandbox

import (
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/node/seamless/pam"
)

// Round is what the ledger says about a round that a seamless wallet has played.
type Round struct {
	CostMinor int64
	// PaidMinor is valid unless the round is open. PrizeMinor is the part that came from a jackpot.
	PaidMinor, PrizeMinor int64
	Open                  bool
}

// Differences compares a wallet's books with the ledger's rounds, which are keyed by the id that
// the casino sees. It describes every debit that has not ended in exactly one round or one refund,
// every round without its debit, and every win that was not delivered. The outboxes must be empty.
func Differences(entries []Entry, ledger map[string]Round) (found []string) {
	books := map[string]map[string]int64{}
	for id := range ledger {
		books[id] = map[string]int64{}
	}
	for _, e := range entries {
		if books[e.RoundID] == nil {
			books[e.RoundID] = map[string]int64{}
		}
		books[e.RoundID][e.Type] += e.AmountMinor
		if wantMinor := ledger[e.RoundID].PrizeMinor; e.Type == pam.TypeDeposit && e.Prize.AmountMinor != wantMinor {
			found = append(found, fmt.Sprintf("casino round %s: the win names a jackpot prize of %d instead of %d", e.RoundID, e.Prize.AmountMinor, wantMinor))
		}
	}
	for _, id := range slices.Sorted(maps.Keys(books)) {
		booked := books[id]
		round, played := ledger[id]
		want := map[string]int64{pam.TypeWithdraw: round.CostMinor}
		switch {
		case !played:
			want = map[string]int64{pam.TypeWithdraw: booked[pam.TypeWithdraw], pam.TypeCancel: booked[pam.TypeWithdraw]}
		case !round.Open:
			want[pam.TypeDeposit] = round.PaidMinor
		}
		if !maps.Equal(booked, want) {
			found = append(found, fmt.Sprintf("casino round %s: the casino has booked %v, but should have %v", id, booked, want))
		}
	}
	return found
}
