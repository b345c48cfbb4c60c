package leader

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
)

// maxDeclined is how many cancellations of refused bets may wait in one outbox. Nearly all of them
// refund nothing, so they must neither stop play nor fill the outbox.
const maxDeclined = 8

// payDebts delivers the wins and refunds that a player is owed. A player who is still owed money
// places no new bet, and the error says what helps.
func (s *Service) payDebts(ctx context.Context, p *spin, casino CasinoWallet, player pam.Player) error {
	box, err := s.deliverDebts(ctx, p.step.Wallet)
	if err == nil && needsToken(&box) {
		if _, err := casino.Balance(ctx, player); err != nil {
			return casinoRefusal(err)
		}
		s.keepToken(ctx, p, player)
		box, err = s.deliverDebts(ctx, p.step.Wallet)
	}
	switch {
	case err != nil || !owesPlayer(&box):
		return err
	case !s.sender.active():
		return notReady(errNoBet)
	case needsToken(&box):
		return refuse(CodeCasinoRefused, "the casino refuses an earlier win even with the player's valid token")
	}
	return unconfirmedDebt()
}

func unconfirmedDebt() error {
	return refuse(wallet.CodeCasinoUnavailable, "the casino has not yet confirmed an earlier win or refund")
}

// deliverDebts waits for a delivery in progress, sends what is still owed, and returns the outbox.
func (s *Service) deliverDebts(ctx context.Context, id wallet.ID) (box wallet.Outbox, err error) {
	if box = s.outboxOf(id); awaitsMoney(&box) {
		err = await(ctx, s.sender.running(id))
		box = s.outboxOf(id)
	}
	if err == nil && owesPlayer(&box) {
		err = await(ctx, s.sender.start(ctx, id, forPlayer))
		box = s.outboxOf(id)
	}
	return box, err
}

// awaitsMoney reports whether a delivery in progress may raise the player's balance.
func awaitsMoney(box *wallet.Outbox) bool {
	return owesPlayer(box) || slices.ContainsFunc(box.Items, func(item wallet.OutboxItem) bool { return item.Declined })
}

func owesPlayer(box *wallet.Outbox) bool {
	return slices.ContainsFunc(box.Items, func(item wallet.OutboxItem) bool { return isOwed(box, &item) })
}

// needsToken reports whether the casino has rejected every stored token for an item that is owed.
func needsToken(box *wallet.Outbox) bool {
	return slices.ContainsFunc(box.Items, func(item wallet.OutboxItem) bool { return isOwed(box, &item) && pam.Code(item.Refusal).IsSession() })
}

// isOwed reports whether an item must leave the outbox before the next bet.
func isOwed(box *wallet.Outbox, item *wallet.OutboxItem) bool {
	if item.Kind == wallet.ItemWin {
		return isUnpaidWin(*item)
	}
	return box.Status(item) == wallet.ItemPending && (!item.Declined || isExcess(box, item))
}

// isExcess reports whether maxDeclined cancellations of refused bets are older than an item.
func isExcess(box *wallet.Outbox, item *wallet.OutboxItem) bool {
	older := 0
	for i := 0; i < len(box.Items) && box.Items[i].ItemID != item.ItemID; i++ {
		if box.Items[i].Declined {
			older++
		}
	}
	return older >= maxDeclined
}
