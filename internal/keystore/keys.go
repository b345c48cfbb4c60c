package keystore

import (
	"slices"

	"github.com/edgereel/edgereel/api/token"
)

// The gateway and the leaders keep the Store, and each call goes to the keys of that moment.

// Verify is that of [token.Verifier].
func (s *Store) Verify(text string) (token.Claims, error) { return s.View().verifier.Verify(text) }

// Revoked says whether a verified token was ended. Shards end players' tokens, and a
// join token ends with its invitation.
func (s *Store) Revoked(c *token.Claims) bool {
	v := s.View()
	return slices.Contains(v.endedKeys, c.KeyID) || c.Player == "" && !c.HasRole(token.RoleJoin) && c.Generation < v.NumberOf(c.Operator)
}

// Issuer is nil on a node that only verifies.
func (s *Store) Issuer() *token.Issuer { return s.View().Issuer }

// Seal is that of seeds.Ring, on a voter.
func (s *Store) Seal(seed [32]byte, wallet [16]byte, session uint64, epoch uint32) (sealed []byte, keyID string, err error) {
	return s.View().Ring.Seal(seed, wallet, session, epoch)
}

// Open is that of seeds.Ring, on a voter.
func (s *Store) Open(sealed []byte, keyID string, wallet [16]byte, session uint64, epoch uint32) ([32]byte, error) {
	return s.View().Ring.Open(sealed, keyID, wallet, session, epoch)
}

// Lookup is that of seeds.Directory, on a node that has one.
func (s *Store) Lookup(operator, player, currency string) [32]byte {
	return s.View().Directory.Lookup(operator, player, currency)
}

// SealIdentity is that of seeds.Directory, on a voter.
func (s *Store) SealIdentity(wallet [16]byte, player string) (identity, wrappedKey []byte, err error) {
	return s.View().Directory.SealIdentity(wallet, player)
}
