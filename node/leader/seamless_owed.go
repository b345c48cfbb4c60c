package leader

import (
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// ShowLastBalance puts the casino's last known balance into a player's wallet, with what is owed.
// The ledger adds a win to that balance before the casino has it, so an unpaid one is taken out.
func ShowLastBalance(box *wallet.Outbox, message *edgereelv1.Wallet) {
	balanceMinor := box.BalanceMinor
	for _, item := range box.Items {
		if isUnpaidWin(item) {
			balanceMinor = max(balanceMinor-item.AmountMinor, 0)
		}
	}
	message.BalanceMinor = balanceMinor
	message.Owed = owedPayments(box)
}

// owedPayments lists the items of an outbox that the player is waiting for.
func owedPayments(box *wallet.Outbox) (owed []*edgereelv1.OwedPayment) {
	for _, item := range box.Items {
		if !isUnpaidWin(item) && !isUnreturnedStake(item) {
			continue
		}
		payment := &edgereelv1.OwedPayment{
			Kind:        item.Kind.String(),
			AmountMinor: item.AmountMinor,
			Delivery:    string(box.Status(&item)),
		}
		if item.Kind == wallet.ItemWin {
			payment.Round = ref(box.Wallet, item.Round)
		}
		owed = append(owed, payment)
	}
	return owed
}

func isUnpaidWin(item wallet.OutboxItem) bool {
	return item.Kind == wallet.ItemWin && item.AmountMinor > 0
}

// isUnreturnedStake is false for a bet that the casino has declined, or says that it does not have.
func isUnreturnedStake(item wallet.OutboxItem) bool {
	mayBeBooked := !item.Declined && !item.Unmatched
	return item.Kind == wallet.ItemCancel && item.AmountMinor > 0 && mayBeBooked
}

// waitsForWin reports whether err refuses a bet of a player who is owed a win. Such a bet is never sent.
func (s *Service) waitsForWin(call *Call, err error) bool {
	req, isStep := call.Request.(*edgereelv1.PlayRequest)
	if !isStep || !isCasinoRefusal(err) {
		return false
	}
	id, _ := wallet.ParseID(req.GetWallet()) // the handler has validated it
	return slices.ContainsFunc(s.outboxOf(id).Items, isUnpaidWin)
}
