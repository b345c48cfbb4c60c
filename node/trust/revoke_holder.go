package trust

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// allTenants is the value of RevokeRequest.tenant that accepts an ambiguous name.
const allTenants = "all"

// revocation is a request to revoke a holder's tokens.
type revocation struct {
	*edgereelv1.RevokeRequest

	caller token.Claims
	// tenant is empty if the name is revoked for every tenant.
	tenant token.Tenant
}

func (r revocation) names(tenant token.Tenant, holder string) bool {
	return holder == r.GetHolder() && (r.tenant == "" || r.tenant == tenant)
}

func parseRevocation(caller token.Claims, req *edgereelv1.RevokeRequest) (revocation, error) {
	r := revocation{req, caller, token.Tenant(req.GetTenant())}
	if !caller.HasRole(token.RoleAdmin) {
		r.tenant = cmp.Or(r.tenant, token.TenantBrand)
		if r.tenant != token.TenantBrand || req.GetUnlisted() || req.GetHolder() == caller.Operator || brandOf(req.GetHolder()) != caller.Operator {
			return r, errOnlyOwnStaff(caller)
		}
	}
	switch r.tenant {
	case "", token.TenantBrand, token.TenantStudio, token.TenantCluster:
	case allTenants:
		r.tenant = ""
	default:
		return r, api.Refuse("invalid", "tenant must be brand, studio, cluster or all")
	}
	return r, nil
}

// brandOf returns the operator in the name of a brand's token holder.
func brandOf(holder string) string {
	if i := strings.LastIndexByte(holder, '/'); i >= 0 {
		return holder[:i]
	}
	return holder
}

func (s *Service) revokeHolder(ctx context.Context, e keystore.Event, req *edgereelv1.RevokeRequest) (*edgereelv1.RevokeResponse, error) {
	r, err := parseRevocation(gateway.ClaimsOf(ctx), req)
	if err != nil {
		return nil, err
	}
	v, err := s.latest(ctx)
	if err != nil {
		return nil, err
	}
	ended, err := s.endedBy(r, v)
	if err != nil {
		return nil, err
	}
	e.Action = "tokens revoked"
	if r.GetBeforeNumber() > 0 {
		e.About += fmt.Sprint(" before number ", r.GetBeforeNumber())
	}
	if r.tenant != "" {
		e.About += " (" + string(r.tenant) + ")"
	}
	if slices.Contains(s.tenantsOf(r, ended), string(token.TenantBrand)) {
		e.Operator = brandOf(r.GetHolder())
	}
	err = s.changeAsked(ctx, e, func(v *keystore.View, next *keystore.Record) (err error) {
		if ended, err = s.endedBy(r, v); err != nil { // a token may have been issued meanwhile
			return err
		}
		if len(ended) == 0 && !r.caller.HasRole(token.RoleAdmin) {
			return errUnchanged // a brand must not be able to fill the audit log
		}
		next.DropSpentRevocations(s.tokens(), s.knowsOperator, s.Store.Now())
		next.RevokeHolder(r.tenant, r.GetHolder(), cmp.Or(r.GetBeforeNumber(), next.Seq))
		return nil
	})
	if err != nil && !errors.Is(err, errUnchanged) {
		return nil, err
	}
	res := &edgereelv1.RevokeResponse{}
	for _, t := range ended[max(0, len(ended)-tokensPerPage):] {
		t.Revoked = true
		res.Tokens = append(res.Tokens, s.tokenMessage(t))
	}
	return res, nil
}

// endedBy returns the recorded tokens that a revocation would end, or the reason to refuse it.
func (s *Service) endedBy(r revocation, v *keystore.View) (ended []keystore.Issued, _ error) {
	holder, nextSeq := r.GetHolder(), v.Record().Seq+1
	lowest := cmp.Or(r.GetBeforeNumber(), nextSeq)
	known := r.GetUnlisted() || s.namesBrand(r) || v.Record().LowestNumber(r.tenant, holder) > 0
	for t := range s.issued(v) {
		if !r.names(t.Tenant, t.Holder) {
			continue
		}
		// Players' tokens can outlast the token that issued them, so it counts for a while longer.
		if known = true; !t.Revoked && t.Number < lowest && t.Expires.Add(playerTokenLife).After(s.Store.Now()) {
			ended = append(ended, t)
		}
	}
	const choose = "Choose one with --tenant, or pass --tenant all. edgereel cluster tokens shows each token's tenant."
	tenants := s.tenantsOf(r, ended)
	ambiguous, own := len(tenants) > 1 && r.GetTenant() == "", r.names(r.caller.Tenant(), r.caller.Holder()) && r.caller.Generation < lowest
	switch {
	case lowest > nextSeq:
		return nil, api.Refuse("invalid", "no token has the number %d yet", lowest)
	case own && ambiguous:
		return nil, api.RefuseWithHint("invalid", choose, "%q names several tenants (%s), including that of the token of this call", holder, strings.Join(tenants, ", "))
	case own:
		return nil, errOwnToken()
	case ambiguous:
		return nil, api.RefuseWithHint("invalid", choose, "%q names several tenants (%s)", holder, strings.Join(tenants, ", "))
	case !known:
		return nil, api.RefuseWithHint("invalid", "Find the name with edgereel cluster tokens. For a token that was signed offline, add --unlisted.",
			"the cluster has no record of a token for %q", holder)
	case !r.caller.HasRole(token.RoleAdmin) && slices.ContainsFunc(ended, func(t keystore.Issued) bool { return !r.caller.Covers(t.Roles) }):
		return nil, errOutranked(holder)
	}
	return ended, nil
}

func (s *Service) namesBrand(r revocation) bool {
	return r.names(token.TenantBrand, r.GetHolder()) && s.knowsOperator(r.GetHolder())
}

// tenantsOf returns the tenants that a revocation concerns. Unless it selects tokens by number,
// a brand's name counts even without a recorded token, because one may have been signed offline.
func (s *Service) tenantsOf(r revocation, ended []keystore.Issued) (tenants []string) {
	if r.GetBeforeNumber() == 0 && s.namesBrand(r) {
		tenants = append(tenants, string(token.TenantBrand))
	}
	for _, t := range ended {
		tenants = append(tenants, string(t.Tenant))
	}
	slices.Sort(tenants)
	return slices.Compact(tenants)
}
