package token

import (
	"errors"
	"time"
)

// issuedBy identifies the token that requested a player's token or a round link.
type issuedBy struct {
	Subject string `json:"subject,omitempty"`
	Number  uint64 `json:"number,omitempty"`
	Cluster bool   `json:"cluster,omitempty"`
}

func issuedByOf(by *Claims) *issuedBy {
	return &issuedBy{Subject: by.Subject, Number: by.Generation, Cluster: by.Tenant() == TenantCluster}
}

// SeamlessPlayerBy is like [Issuer.Player], but the token is revoked together with by. It also sets
// [Claims.Generation], and [Claims.SealedCasinoToken], which may be nil.
func (i Issuer) SeamlessPlayerBy(by Claims, player, wallet string, generation uint64, sealedCasinoToken []byte, ttl time.Duration) (string, error) {
	if player == "" || wallet == "" {
		return "", errors.New("issue player token: player and wallet are required")
	}
	return i.issue(privateClaims{
		Operator: by.Operator, Player: player, Wallet: wallet, Roles: []string{RolePlayer}, Generation: generation, Casino: sealedCasinoToken,
		By: issuedByOf(&by),
	}, ttl)
}

// claims returns claims with the token's tenant, holder and number, or nil if b is nil.
func (b *issuedBy) claims(operator string) *Claims {
	if b == nil {
		return nil
	}
	claims := &Claims{Operator: operator, Subject: b.Subject, Generation: b.Number}
	if b.Cluster {
		claims.Roles = []string{RoleAuditor}
	}
	return claims
}
