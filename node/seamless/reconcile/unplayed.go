package reconcile

import (
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

// compareUnplayed compares a bet that the ledger has cancelled or does not know.
func (r *roundCheck) compareUnplayed() {
	switch bet, win, refund := r.booked[wallet.ItemBet], r.booked[wallet.ItemWin], r.booked[wallet.ItemCancel]; {
	case win != nil && bet != nil:
		r.add(UnknownRound, wallet.ItemWin, "the casino has a bet of %s and a win of %s in a round that the ledger does not have", bet, win)
	case win != nil:
		r.add(UnknownRound, wallet.ItemWin, "the casino has a win of %s in a round that the ledger does not have", win).Do = findTheBet
	case bet != nil && refund != nil:
		r.compareRefundedBet(bet, refund)
	case bet != nil:
		r.compareLoneBet(bet)
	case refund != nil && refund.amountMinor != 0: // a wallet may record a cancellation that found no bet as 0
		r.compareLoneRefund(refund)
	case !r.notBooked && r.abandonedMS != 0 && r.period.has(r.abandonedMS) && r.mayBeInEarlierFile():
		r.add(NearEdge, wallet.ItemCancel, "the file lacks the refund of an earlier bet, which is due if the casino has booked that bet")
	}
}

func (r *roundCheck) mayBeInEarlierFile() bool {
	return r.intent == nil || r.period.nearStart(r.intent.timeMS)
}

// matchesIntent adds an entry if the ledger has sent another amount than a row has.
func (r *roundCheck) matchesIntent(b *booking, differs Kind) bool {
	if r.intent == nil || b.amountMinor == r.intent.amountMinor && b.currency.Code == r.currency.Code {
		return true
	}
	r.add(differs, b.Kind, "the casino has booked %s for a cancelled bet of %s", b, moneytext.Of(r.intent.amountMinor, r.currency))
	return false
}

func (r *roundCheck) compareRefundedBet(bet, refund *booking) {
	switch {
	case refund.amountMinor != bet.amountMinor || refund.currency != bet.currency:
		r.add(RefundDiffers, wallet.ItemCancel, "the casino has refunded %s for a bet of %s", refund, bet)
	case r.wallet == "":
		r.add(UnknownRound, wallet.ItemCancel, "the casino has taken and refunded a bet of %s that the ledger does not have", bet).Do = refundedInFull
	case !r.matchesIntent(bet, BetDiffers):
		r.found[len(r.found)-1].Do = refundedInFull
	}
}

func (r *roundCheck) compareLoneBet(bet *booking) {
	switch known := r.wallet != ""; {
	case !r.matchesIntent(bet, BetDiffers), bet.amountMinor == 0:
	case r.item(wallet.ItemCancel).GetStatus() == string(wallet.ItemUnmatched):
		// The item expires without an alert, and the next day's file no longer has the bet.
		r.add(MissingRefund, wallet.ItemBet, "the casino has taken %s for a bet that was not played, and has rejected its cancellation", bet).Do = awaitUnmatched
	case r.item(wallet.ItemCancel) != nil:
	case known && !r.notBooked && (r.abandonedMS == 0 || r.period.nearEnd(r.abandonedMS)):
		r.add(NearEdge, wallet.ItemBet, "the file lacks the cancellation of a bet of %s that was not played", bet)
	case known:
		r.add(MissingRefund, wallet.ItemBet, "the casino has taken %s for a bet that was not played, and has not refunded it", bet)
	default:
		r.add(UnknownBet, wallet.ItemBet, "the casino has taken %s for a round that the ledger does not have, and has not refunded it", bet)
	}
}

func (r *roundCheck) compareLoneRefund(refund *booking) {
	switch {
	case r.wallet == "":
		r.add(RefundWithoutBet, wallet.ItemCancel, "the casino has refunded %s for a bet that neither the file nor the ledger has", refund)
	case r.notBooked, r.item(wallet.ItemCancel).GetStatus() == string(wallet.ItemUnmatched), !r.mayBeInEarlierFile():
		r.add(RefundWithoutBet, wallet.ItemCancel, "the casino has refunded %s for a bet that it has not booked", refund)
	case r.matchesIntent(refund, RefundDiffers):
		r.add(NearEdge, wallet.ItemCancel, "the file lacks the earlier bet of a refund of %s", refund)
	}
}
