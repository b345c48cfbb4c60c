package keystore

import (
	"errors"
	"slices"

	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/api/token"
)

// These methods delegate to the current View, so the gateway and the shard leaders
// pick up rotated keys automatically.

// Verify calls [token.Verifier.Verify] with the current keys. It also accepts the tokens
// that a takeover has kept.
func (s *Store) Verify(text string) (token.Claims, error) {
	v := s.View()
	claims, err := v.verifier.Verify(text)
	if errors.Is(err, token.ErrWrongAudience) {
		return v.verifyKept(text)
	}
	return claims, err
}

// Revoked reports whether a verified token or its signing key has been revoked. A player's
// token is revoked with the token that issued it. Shards check whether the player was blocked,
// and invitations control join tokens.
func (s *Store) Revoked(c *token.Claims) bool {
	v := s.View()
	if s.keyExpired(v, c.KeyID) || slices.Contains(v.endedKeys, c.KeyID) {
		return true
	}
	if c.IssuedBy != nil {
		c = c.IssuedBy
	}
	return c.Player == "" && !c.HasRole(token.RoleJoin) && c.Generation < v.Record().LowestNumber(c.Tenant(), c.Holder())
}

// Issuer returns the token issuer, or nil on a node that cannot sign tokens.
func (s *Store) Issuer() *token.Issuer { return s.View().Issuer }

// Seal encrypts a session's seed with the current key; see seeds.Ring.Seal. It may be
// called only on a voter.
func (s *Store) Seal(seed [32]byte, wallet [16]byte, session uint64, epoch uint32) (sealed []byte, keyID string, err error) {
	return s.View().Ring.Seal(seed, wallet, session, epoch)
}

// Open decrypts a seed that Seal encrypted; see seeds.Ring.Open. It may be called only
// on a voter.
func (s *Store) Open(sealed []byte, keyID string, wallet [16]byte, session uint64, epoch uint32) ([32]byte, error) {
	return s.View().Ring.Open(sealed, keyID, wallet, session, epoch)
}

// Lookup returns the keyed digest under which the player directory stores a player's
// wallet; see seeds.Directory.Lookup. The node must have a directory key.
func (s *Store) Lookup(operator, player, currency string) [32]byte {
	return s.View().Directory.Lookup(operator, player, currency)
}

// SealIdentity encrypts a player's ID; see seeds.Directory.SealIdentity. It may be
// called only on a voter.
func (s *Store) SealIdentity(wallet [16]byte, player string) (identity, wrappedKey []byte, err error) {
	return s.View().Directory.SealIdentity(wallet, player)
}

// OpenIdentity reverses SealIdentity.
func (s *Store) OpenIdentity(wallet [16]byte, identity, wrappedKey []byte) (string, error) {
	return s.View().Directory.OpenIdentity(wallet, identity, wrappedKey)
}

// Policy returns an operator's access policy.
func (s *Store) Policy(operator string) signing.Policy { return s.View().Record().Policies[operator] }
