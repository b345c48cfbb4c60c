package leader

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

// This file tells staff what a casino owes a player, and whether that stops the player's bets.

// stuckAfterMS is the age at which an item is no longer on its way, even if this leader has not
// tried to send it.
const stuckAfterMS = 60_000

// casinoDebt sums the wins and the stakes that a casino has yet to pay to a player.
func (s *Service) casinoDebt(ctx context.Context, box *wallet.Outbox) *edgereelv1.CasinoDebt {
	debt := &edgereelv1.CasinoDebt{}
	for i := range box.Items {
		item := &box.Items[i]
		mayBeBooked := !item.Declined && !item.Unmatched
		switch {
		case item.AmountMinor == 0:
			continue
		case item.Kind == wallet.ItemWin:
			debt.WinsMinor += item.AmountMinor
		case item.Kind == wallet.ItemCancel && mayBeBooked:
			debt.StakesMinor += item.AmountMinor
		default:
			continue
		}
		debt.Items = append(debt.Items, s.describeItem(ctx, box, item))
	}
	return debt
}

// explainStuckDebt says why payDebts would refuse a bet. It returns "" if the player is owed
// nothing, or if the debt is on its way or a launch with a new token may deliver it.
func (s *Service) explainStuckDebt(box *wallet.Outbox) string {
	for i := range box.Items {
		item := &box.Items[i]
		if !isOwed(box, item) {
			continue
		}
		what := "a win of "
		if item.Kind != wallet.ItemWin {
			what = "the refund of a bet of "
		}
		what += moneytext.Of(item.AmountMinor, box.Currency)
		isOverdue := s.sender.lastError(item.ItemID) != "" || box.TimeMS-item.TimeMS >= stuckAfterMS
		switch {
		case item.Approver != "":
			return fmt.Sprintf("Staff have begun to settle %s. No bet is placed until a second approver agrees.", what)
		case pam.Code(item.Refusal).IsSession():
		case item.Refusal != "":
			return fmt.Sprintf("The casino has refused %s. No bet is placed until it pays, or staff settle that.", what)
		case isOverdue:
			return fmt.Sprintf("The casino has not confirmed %s. No bet is placed until it does.", what)
		}
	}
	return ""
}
