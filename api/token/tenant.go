package token

import (
	"errors"
	"slices"
	"time"
)

// Tenant says whose token it is. Each kind of tenant has its own names, so a brand, a studio
// and an administrator can all be called "acme".
type Tenant string

const (
	// TenantBrand limits a token to the operator that [Claims.Operator] names.
	TenantBrand Tenant = "brand"
	// TenantStudio marks the token of a studio or of a build server.
	TenantStudio Tenant = "studio"
	// TenantCluster marks the token of an administrator or an auditor of the whole cluster.
	TenantCluster Tenant = "cluster"
)

// roleLimited marks a token from [Issuer.Brand], and grants nothing by itself. Valid tokens are
// signed with it, so it cannot change.
const roleLimited = "limited"

// Tenant returns the token's tenant. No other code may infer it from roles or names.
func (c Claims) Tenant() Tenant {
	switch {
	case c.Limited:
		return TenantBrand
	case c.Subject == "" && (c.HasRole(RoleAdmin) || c.HasRole(RoleAuditor) || c.HasRole(RoleJoin)):
		return TenantCluster
	case c.HasRole(RoleStudio) && !c.HasRole(RoleOperator):
		return TenantStudio
	}
	return TenantBrand
}

// AuditsCluster reports whether the token may read the records of every brand.
func (c Claims) AuditsCluster() bool { return c.Tenant() == TenantCluster && c.HasRole(RoleAuditor) }

// AdminPrefix marks an administrator in the result of [Claims.Actor].
const AdminPrefix = "admin:"

// Actor returns the token's name in the audit log. It is the holder, except that an
// administrator's token in a brand's name must not pass for the brand.
func (c Claims) Actor() string {
	if c.HasRole(RoleAdmin) && c.HasRole(RoleOperator) {
		return AdminPrefix + c.Holder()
	}
	return c.Holder()
}

// Brand issues a token for an operator's servers. All its roles are limited to that operator.
// See [Issuer.Numbered] for number.
func (i Issuer) Brand(operator string, roles []string, number uint64, ttl time.Duration) (string, error) {
	switch {
	case !areBrandRoles(roles):
		return "", errors.New("issue brand token: at least one role is required, and all must be roles at a brand")
	case slices.Equal(roles, []string{RoleOperator}): // every release limits this role
		return i.Numbered(operator, roles, number, ttl)
	}
	return i.issue(privateClaims{Operator: operator, Roles: []string{roleLimited}, Generation: number, Limited: roles}, ttl)
}

type limitedRoles []string

// addTo sets the roles of a token from [Issuer.Brand]. It does nothing if l is nil.
func (l limitedRoles) addTo(claims *Claims) error {
	if l == nil {
		return nil
	}
	if !slices.Equal(claims.Roles, []string{roleLimited}) || !areBrandRoles(l) {
		return ErrMalformed
	}
	claims.Roles, claims.Limited = l, true
	return nil
}
