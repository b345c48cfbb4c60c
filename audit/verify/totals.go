package verify

import (
	"maps"
	"math/big"
	"slices"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/wallet"
)

// Total is the money of one currency. Its sums can exceed 64 bits.
type Total struct {
	Currency      string   `json:"currency"`
	Rounds        int64    `json:"rounds"`         // closed rounds, including free and refunded ones
	StakesMinor   *big.Int `json:"stakes_minor"`   // what players paid for open and closed rounds, less refunds
	WinsMinor     *big.Int `json:"wins_minor"`     // what closed rounds paid
	Payments      int64    `json:"payments"`       // deposits, withdrawals, reversals, chargebacks and corrections
	PaymentsMinor *big.Int `json:"payments_minor"` // their sum, in which money that left a wallet is negative
	ChangeMinor   *big.Int `json:"change_minor"`   // the change in the players' balances
}

// totals holds a Total for each currency. It shares no code with the change feed, so that
// each can be checked against the other.
type totals map[string]*Total

func (all totals) of(currency string) *Total {
	if all[currency] == nil {
		all[currency] = &Total{Currency: currency, StakesMinor: new(big.Int), WinsMinor: new(big.Int), PaymentsMinor: new(big.Int), ChangeMinor: new(big.Int)}
	}
	return all[currency]
}

func (all totals) add(f *check.Fact, op wallet.Op, prizeMinor int64) {
	var rounds, stakeMinor, winMinor, payments, paymentMinor int64
	switch o := op.(type) {
	case *wallet.Deposit, *wallet.Correction:
		payments, paymentMinor = 1, f.AmountMinor
	case *wallet.Withdraw, *wallet.Chargeback:
		payments, paymentMinor = 1, -f.AmountMinor
	case *wallet.Reverse:
		payments, paymentMinor = 1, f.WinMinor-f.CostMinor-f.ShortfallMinor
	case *wallet.Play, *wallet.PayJackpot:
		if stakeMinor = f.CostMinor; !f.RoundOpen {
			rounds, winMinor = 1, f.RoundWinMinor
		}
	case *wallet.Resolve:
		switch {
		case !f.Resolved:
			return
		case o.Resolution == wallet.Refund:
			rounds, stakeMinor, winMinor = 1, prizeMinor-f.WinMinor, prizeMinor
		default:
			rounds, winMinor = 1, f.WinMinor
		}
	default:
		return
	}
	all.of(f.Currency).add(&Total{
		Rounds: rounds, StakesMinor: big.NewInt(stakeMinor), WinsMinor: big.NewInt(winMinor),
		Payments: payments, PaymentsMinor: big.NewInt(paymentMinor), ChangeMinor: big.NewInt(f.BalanceMinor - f.BalanceBeforeMinor),
	})
}

func (t *Total) add(other *Total) {
	t.Rounds += other.Rounds
	t.Payments += other.Payments
	t.StakesMinor.Add(t.StakesMinor, other.StakesMinor)
	t.WinsMinor.Add(t.WinsMinor, other.WinsMinor)
	t.PaymentsMinor.Add(t.PaymentsMinor, other.PaymentsMinor)
	t.ChangeMinor.Add(t.ChangeMinor, other.ChangeMinor)
}

// sumTotals adds up the shards, and sorts the result by currency.
func sumTotals(shards []*inspection) []Total {
	all, sorted := totals{}, []Total{}
	for _, s := range shards {
		if s.first.audit == nil {
			continue
		}
		for currency, t := range s.first.audit.totals {
			all.of(currency).add(t)
		}
	}
	for _, currency := range slices.Sorted(maps.Keys(all)) {
		sorted = append(sorted, *all[currency])
	}
	return sorted
}
