package wallet

// Owner returns a wallet's operator and currency, which never change. Unlike View, it does
// not unpack the wallet.
func (s *Shard) Owner(id ID) (operator string, currency Currency, ok bool) {
	if a := s.accounts[id]; a != nil {
		return a.operator, a.currency, true
	}
	r := reader{b: s.wallets.get(id)}
	if r.b == nil {
		return "", Currency{}, false
	}
	operator, currency.Code = r.name(s.names.list), r.name(s.names.list)
	currency.Exponent = r.byte() & walletExponent
	return operator, currency, true
}
