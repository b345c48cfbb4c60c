package token

import (
	"errors"
	"slices"
	"time"
)

// RoundLink names the only round that a token may read.
type RoundLink struct {
	Round    string `json:"round"`
	Language string `json:"language"`
}

// RoundLinkBy issues a token that reads one round of by's operator, and is revoked together with by.
func (i Issuer) RoundLinkBy(by Claims, link RoundLink, ttl time.Duration) (string, error) {
	if link.Round == "" {
		return "", errors.New("issue round link: a round is required")
	}
	return i.issue(privateClaims{Operator: by.Operator, Roles: []string{RoleRoundLink}, RoundLink: &link, By: issuedByOf(&by)}, ttl)
}

// addTo sets the round of a token from [Issuer.RoundLinkBy]. It does nothing if l is nil.
func (l *RoundLink) addTo(claims *Claims) error {
	if l == nil {
		return nil
	}
	if !slices.Equal(claims.Roles, []string{RoleRoundLink}) || l.Round == "" {
		return ErrMalformed
	}
	claims.RoundLink = l
	return nil
}
