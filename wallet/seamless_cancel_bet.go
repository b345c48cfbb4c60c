package wallet

// The casino refunds a cancelled bet when it receives the cancellation, which stays in the outbox
// until then.

// cancel irrevocably replaces a bet with its cancellation.
func (s *Shard) cancel(bet *OutboxItem) {
	*bet = OutboxItem{ItemID: ItemID{bet.Bet, ItemCancel}, Game: bet.Game, GrantID: bet.GrantID, AmountMinor: bet.AmountMinor, Epoch: s.epoch, TimeMS: s.nowMS}
}

// cancelDebit cancels the bet of a round whose first step failed.
func (s *Shard) cancelDebit(a *account, debit Debit) CasinoResult {
	if !a.seamless() {
		return CasinoResult{}
	}
	box := outboxOf(a)
	if bet := box.find(ItemID{debit.Bet, ItemBet}); bet != nil {
		box.balanceMinor = saturatingAdd(debit.BalanceMinor, bet.AmountMinor)
		s.cancel(bet)
	}
	a.packedOutbox = box.pack()
	return CasinoResult{Bet: debit.Bet, BalanceMinor: box.balanceMinor}
}
