package cli

import (
	"fmt"
	"io"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

type casinoDebtReport struct {
	WinsMinor   int64              `json:"wins_minor"`   // the wins that the casino has not acknowledged
	StakesMinor int64              `json:"stakes_minor"` // the stakes of cancelled bets that it may have booked
	Items       []outboxItemReport `json:"items"`        // the items that make up both sums
}

// newCasinoDebtReport returns nil if the node has not reported a debt, not even one of 0.
func newCasinoDebtReport(debt *edgereelv1.CasinoDebt) *casinoDebtReport {
	if debt == nil {
		return nil
	}
	return &casinoDebtReport{debt.GetWinsMinor(), debt.GetStakesMinor(), newOutboxItemReports(debt.GetItems())}
}

// addRows writes rows of wallet show's table.
func (r *casinoDebtReport) addRows(table io.Writer, exponent uint32, currency string) {
	if len(r.Items) == 0 {
		fmt.Fprintln(table, "casino owes\tnothing")
		return
	}
	money := func(minor int64) string { return amount(minor, exponent, currency) }
	fmt.Fprintf(table, "casino owes\t%s: %s of wins, and %s of cancelled bets\n",
		money(r.WinsMinor+r.StakesMinor), money(r.WinsMinor), money(r.StakesMinor))
	for _, item := range r.Items {
		fmt.Fprintf(table, "\t%s, %s, %s\n", item.Transaction, money(item.AmountMinor), item.describeStatus())
	}
	if slices.ContainsFunc(r.Items, isUnansweredWin) {
		fmt.Fprintln(table, "\tThe casino may have booked a win without responding, so check its records.")
	}
}

func isUnansweredWin(item outboxItemReport) bool {
	return item.Kind == wallet.ItemWin.String() && item.Status != string(wallet.ItemRefused)
}

// describeDelivery says that the casino has not acknowledged a round's win or refund, or returns "".
func describeDelivery(delivery string) string {
	switch wallet.ItemStatus(delivery) {
	case "", wallet.ItemAcknowledged, wallet.ItemEnded:
		return ""
	case wallet.ItemSettled:
		return "settled by staff"
	default:
		return "not acknowledged by the casino (" + delivery + ")"
	}
}
