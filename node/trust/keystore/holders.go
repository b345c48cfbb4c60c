package keystore

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
)

// NewClaims returns the claims of a new token that is not personal. isBrand and isStudio say
// what the holder's name stands for. A token in a brand's name is limited to the brand, unless
// it is an administrator's or has only the studio role. A name that is not known, and so may be
// mistyped, gets a wider scope only if the request asks for that.
func NewClaims(req *edgereelv1.IssueTokenRequest, isBrand, isStudio bool) (token.Claims, error) {
	holder, roles := req.GetHolder(), req.GetRoles()
	c := token.Claims{Operator: holder, Roles: slices.Compact(slices.Sorted(slices.Values(roles)))}
	known, admin := append(token.BrandRoles(), token.RoleAdmin, token.RoleStudio), c.HasRole(token.RoleAdmin)
	readsAllBrands := !admin && !isBrand && c.HasRole(token.RoleAuditor)
	pushesForAllStudios := !isStudio && slices.Equal(c.Roles, []string{token.RoleStudio})
	switch {
	case len(roles) == 0 || slices.ContainsFunc(roles, func(r string) bool { return !slices.Contains(known, r) }):
		return c, fmt.Errorf("roles must be one or more of %s", strings.Join(known, ", "))
	case admin && HasNarrowRole(roles):
		return c, errors.New("the admin role can be combined only with operator, auditor and studio; a brand's own administrator has the role staff-tokens")
	case !isBrand && (c.HasRole(token.RoleOperator) || HasNarrowRole(roles)):
		return c, fmt.Errorf("there is no operator %q: correct the id, or add it with `edgereel operator create`; for one of its staff, pass --operator", holder)
	case !admin && (isBrand || isStudio) && c.HasRole(token.RoleStudio) && len(c.Roles) > 1:
		return c, errors.New("a studio's token can have no other role: issue two tokens")
	case readsAllBrands && !req.GetAllBrands():
		return c, fmt.Errorf("there is no operator %q: correct the id; for one brand's auditor, pass --operator, and to read every brand, --all-brands (all_brands)", holder)
	case pushesForAllStudios && !req.GetAllStudios():
		return c, fmt.Errorf("there is no studio %q: correct the name; for one studio's staff, pass --studio, and to push for every studio, --all-studios (all_studios)", holder)
	case req.GetAllBrands() && isBrand && !admin, req.GetAllStudios() && isStudio && !admin:
		return c, fmt.Errorf("a token in the name of %q is limited to that brand or studio: choose another name", holder)
	}
	c.Limited = isBrand && !admin && !c.HasRole(token.RoleStudio) && !slices.Equal(c.Roles, []string{token.RoleOperator})
	return c, nil
}

// HasNarrowRole reports whether the roles include one other than operator, auditor, admin and studio.
func HasNarrowRole(roles []string) bool {
	return slices.ContainsFunc(roles, func(r string) bool {
		return r != token.RoleOperator && r != token.RoleAuditor && r != token.RoleAdmin && r != token.RoleStudio
	})
}

// SignToken issues a token with the tenant, holder and roles of c. v.Issuer must be set.
func (v *View) SignToken(c token.Claims, number uint64, life time.Duration) (string, error) {
	switch {
	case c.Subject != "":
		return v.Issuer.Personal(c.Operator, c.Subject, c.Roles, number, life)
	case c.Limited:
		return v.Issuer.Brand(c.Operator, c.Roles, number, life)
	}
	return v.Issuer.Numbered(c.Operator, c.Roles, number, life)
}

// holderKey returns a key of Record.Holders. No holder's name contains a tab.
func holderKey(tenant token.Tenant, holder string) string {
	if tenant == "" {
		return holder
	}
	return string(tenant) + "\t" + holder
}

// RevokeHolder revokes a holder's tokens below a number. An empty tenant stands for all
// tenants.
func (r *Record) RevokeHolder(tenant token.Tenant, holder string, lowest uint64) {
	key := holderKey(tenant, holder)
	r.Holders[key] = max(r.Holders[key], lowest)
}

// LowestNumber returns the lowest serial number of a holder's tokens that is not revoked.
func (r *Record) LowestNumber(tenant token.Tenant, holder string) uint64 {
	return max(r.Holders[holder], r.Holders[holderKey(tenant, holder)])
}

func (r *Record) revokes(t issuedToken) bool { return t.number < r.LowestNumber(t.tenant, t.holder) }

// tenantOf returns the tenant of the token that e records. The events of v0.3.0 name no operator.
func (e Event) tenantOf(holder string, roles []string) token.Tenant {
	c := token.Claims{Roles: roles, Limited: e.Operator != ""}
	if i := strings.LastIndexByte(holder, '/'); i > 0 && token.CheckPersonal(holder[i+1:], roles) == nil {
		c.Subject = holder[i+1:]
	}
	return c.Tenant()
}
