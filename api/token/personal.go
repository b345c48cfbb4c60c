package token

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// rolePersonal marks a personal token, and grants nothing by itself. Valid tokens are signed with
// it, so it cannot change.
const rolePersonal = "personal"

// subjectPattern allows only one spelling of a name, so subjects are compared as bytes.
var subjectPattern = regexp.MustCompile(`^[a-z0-9][a-z0-9._@-]{0,63}$`)

type personalClaims struct {
	Subject string   `json:"subject"`
	Roles   []string `json:"roles,omitempty"`
	// Payment replaces Roles in an approval.
	Payment string `json:"payment,omitempty"`
}

// Holder returns the name under which the token is listed, revoked and recorded as an
// actor. For a personal token that is "OPERATOR/SUBJECT".
func (c Claims) Holder() string {
	if c.Subject == "" {
		return c.Operator
	}
	return c.Operator + "/" + c.Subject
}

// Personal issues a token to one person at a tenant, which is an operator or a studio.
// See [Issuer.Numbered] for number.
func (i Issuer) Personal(tenant, subject string, roles []string, number uint64, ttl time.Duration) (string, error) {
	if err := CheckPersonal(subject, roles); err != nil {
		return "", fmt.Errorf("issue personal token: %w", err)
	}
	personal := &personalClaims{Subject: subject, Roles: roles}
	return i.issue(privateClaims{Operator: tenant, Roles: []string{rolePersonal}, Generation: number, Personal: personal}, ttl)
}

// CheckPersonal returns an error unless a personal token may have the subject and roles.
func CheckPersonal(subject string, roles []string) error {
	if !subjectPattern.MatchString(subject) {
		return errors.New("the name must have 1 to 64 lower-case letters, digits and the characters . _ @ -, and start with a letter or digit")
	}
	if !areBrandRoles(roles) && !slices.Equal(roles, []string{RoleStudio}) {
		return fmt.Errorf("a studio's staff can have the role studio, and an operator's staff the roles %s", strings.Join(brandRoles, ", "))
	}
	return nil
}

// addTo sets the subject and roles of a personal token. It does nothing if p is nil.
func (p *personalClaims) addTo(claims *Claims) error {
	if p == nil {
		return nil
	}
	approval := p.Payment != "" && len(p.Roles) == 0 && p.Subject != ""
	if !slices.Equal(claims.Roles, []string{rolePersonal}) || !approval && CheckPersonal(p.Subject, p.Roles) != nil {
		return ErrMalformed
	}
	claims.Subject, claims.Roles, claims.PaymentDigest = p.Subject, p.Roles, p.Payment
	return nil
}
