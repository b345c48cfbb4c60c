package wallet

import "crypto/sha256"

// Purposes keep other ids apart from transaction ids. They are part of the stored keys.
const (
	purposeGrant       = "grant"
	purposeCancelGrant = "cancel grant"
	purposeChargedBack = "charged back"
)

// purposeKey returns the key under which a wallet's id is stored among the transaction ids.
func purposeKey(wallet ID, id, purpose string) cashKey {
	sum := sha256.Sum256(appendString(appendString(appendString(nil, string(wallet[:])), id), purpose))
	return cashKey{id: id, packed: ID(sum[:16])}
}

func (s *Shard) keyUsed(key cashKey) bool {
	_, found, expired := s.cashOf(key)
	return found || expired
}
