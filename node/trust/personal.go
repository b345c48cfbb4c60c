package trust

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

const tokensPerPage = 500

// IssuePersonalToken issues a token to one person at an operator or a studio.
func (s *Service) IssuePersonalToken(ctx context.Context, req *edgereelv1.IssuePersonalTokenRequest) (*edgereelv1.IssueTokenResponse, error) {
	claims := token.Claims{
		Operator: cmp.Or(req.GetOperator(), req.GetStudio()), Subject: req.GetSubject(), Roles: slices.Compact(slices.Sorted(slices.Values(req.GetRoles()))),
	}
	life, atStudio := time.Duration(req.GetTtlSeconds())*time.Second, req.GetStudio() != ""
	caller := gateway.ClaimsOf(ctx)
	delegated := !caller.HasRole(token.RoleAdmin)
	switch err := token.CheckPersonal(claims.Subject, claims.Roles); {
	case err != nil:
		return nil, api.Refuse("invalid", "%s", err)
	case life == 0 || atStudio == (req.GetOperator() != "") || atStudio != claims.HasRole(token.RoleStudio):
		return nil, api.Refuse("invalid", "a personal token needs a time to live, and either a studio with the studio role or an operator")
	case delegated && req.GetOperator() != caller.Operator:
		return nil, errOnlyOwnStaff(caller)
	case !atStudio && !s.hasOperator(ctx, claims.Operator):
		return nil, api.Refuse("invalid", "there is no operator %q: correct the id, or add it with `edgereel operator create`", claims.Operator)
	}
	return s.issue(ctx, req, claims, life, func(v *keystore.View) error {
		switch state := s.Registry.State(); {
		case atStudio && state.Studio(claims.Operator) == nil:
			return api.Refuse("invalid", "there is no studio %q: add its key with `edgereel studio keys add` first", claims.Operator)
		case delegated:
			return checkDelegated(caller, claims, s.issued(v), s.Store.Now())
		}
		return nil
	})
}

// hasOperator is like knowsOperator, but also finds one that another node has just created.
func (s *Service) hasOperator(ctx context.Context, id string) bool {
	if !s.knowsOperator(id) {
		s.Registry.CatchUp(ctx)
	}
	return s.knowsOperator(id)
}

func (s *Service) knowsOperator(id string) bool {
	return s.Registry.State().Operator(id) != nil || slices.ContainsFunc(s.Store.Config().Operators, func(o config.Operator) bool { return o.ID == id })
}

// ListTokens returns one page of the unexpired tokens.
func (s *Service) ListTokens(ctx context.Context, req *edgereelv1.ListTokensRequest) (*edgereelv1.ListTokensResponse, error) {
	v, err := s.latest(ctx)
	if err != nil {
		return nil, err
	}
	res, audited, now := &edgereelv1.ListTokensResponse{}, gateway.AuditedOperator(ctx), s.Store.Now()
	for t := range s.issued(v) {
		foreign := audited != "" && (!belongsTo(t.Holder, audited) || t.Tenant != token.TenantBrand)
		listed := req.GetAfterNumber() > 0 && t.Number <= req.GetAfterNumber()
		if foreign || listed || !t.Expires.After(now) || req.GetHolder() != "" && !belongsTo(t.Holder, req.GetHolder()) {
			continue
		}
		if len(res.GetTokens()) == tokensPerPage {
			res.NextAfterNumber = res.GetTokens()[tokensPerPage-1].GetNumber()
			break
		}
		res.Tokens = append(res.Tokens, s.tokenMessage(t))
	}
	return res, nil
}

func belongsTo(holder, name string) bool {
	return holder == name || strings.HasPrefix(holder, name+"/")
}

func (s *Service) tokenMessage(t keystore.Issued) *edgereelv1.IssuedToken {
	return &edgereelv1.IssuedToken{
		Holder: t.Holder, Roles: t.Roles, Number: t.Number, ExpiresAtMs: t.Expires.UnixMilli(), IssuedBy: t.By, Revoked: t.Revoked,
		Tenant: string(t.Tenant), NamesBrand: s.knowsOperator(t.Holder),
	}
}
