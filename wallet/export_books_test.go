package wallet

// EscrowAndPromotion returns the balances of two house accounts.
func (s *Shard) EscrowAndPromotion(operator, currency string) (escrowMinor, promotionMinor int64) {
	house := s.house()
	return house[houseAccount{operator, currency, houseEscrow}], house[houseAccount{operator, currency, housePromotion}]
}
