package trust

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/gateway/traffic"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/wallet"
)

// spreadTime is how long UpdateAccess waits for all nodes to use a new policy.
const spreadTime = 2 * lookEvery

var errUnchanged = errors.New("the trust record is already as requested")

// GetAccess returns an operator's access policy. It works without a quorum.
func (s *Service) GetAccess(ctx context.Context, req *edgereelv1.GetAccessRequest) (*edgereelv1.GetAccessResponse, error) {
	operator, err := s.managedOperator(ctx, req.GetOperator())
	if err == nil {
		err = s.Learn(ctx)
	}
	if err != nil {
		return nil, err
	}
	return &edgereelv1.GetAccessResponse{Policy: policyMessage(operator, s.Store.Policy(operator))}, nil
}

// UpdateAccess changes an operator's access policy. A request that changes nothing
// succeeds at any revision, so it is safe to retry.
func (s *Service) UpdateAccess(ctx context.Context, req *edgereelv1.UpdateAccessRequest) (*edgereelv1.UpdateAccessResponse, error) {
	operator, err := s.managedOperator(ctx, req.GetOperator())
	if err != nil {
		return nil, err
	}
	change, err := parsePolicyChange(req)
	if err != nil {
		return nil, api.Refuse("invalid", "%s", err)
	}
	change.byAdmin, change.signedWith, change.from = gateway.ClaimsOf(ctx).HasRole(token.RoleAdmin), gateway.SigningKeyOf(ctx), traffic.From(ctx)
	if _, err := s.latest(ctx); err != nil { // the operator may have just added a currency
		return nil, err
	}
	if err := s.checkCeilings(operator, req.GetUnsignedGrants()); err != nil {
		return nil, err
	}
	e := eventOf(ctx, req)
	e.Action, e.Operator, e.About = "access changed", operator, operator+": "+change.String()
	err = s.changeAsked(ctx, e, func(_ *keystore.View, next *keystore.Record) (err error) {
		next.Policies[operator], err = change.apply(next.Policies[operator], s.Store.Now())
		return err
	})
	if err != nil && !errors.Is(err, errUnchanged) {
		return nil, err
	}
	r := s.Store.View().Record()
	return &edgereelv1.UpdateAccessResponse{Policy: policyMessage(operator, r.Policies[operator]), PendingNodes: s.awaitEnforced(ctx, r.Seq)}, nil
}

// managedOperator returns the operator that a request is about, if the caller may manage it.
func (s *Service) managedOperator(ctx context.Context, named string) (string, error) {
	claims := gateway.ClaimsOf(ctx)
	operator := cmp.Or(named, claims.Operator)
	switch {
	case operator != claims.Operator && !claims.HasRole(token.RoleAdmin):
		return "", api.RefuseWithHint("wrong_operator", "Use that operator's token, or an administrator's.", "the token belongs to operator %s", claims.Operator)
	case !s.hasOperator(ctx, operator):
		return "", api.Refuse("invalid", "there is no operator %.64q: name one from `edgereel operator list`", operator)
	}
	return operator, nil
}

// checkCeilings refuses a mistyped currency.
func (s *Service) checkCeilings(operator string, ceilings []*edgereelv1.GrantCeiling) error {
	state, known := s.Registry.State(), wallet.CurrencyCodes()
	for _, added := range state.Operator(operator).Currencies() {
		known = append(known, added.Code)
	}
	for _, ceiling := range ceilings {
		if !slices.Contains(known, ceiling.GetCurrency()) {
			return api.Refuse("invalid", "operator %s has no currency %.16q: use a code such as EUR", operator, ceiling.GetCurrency())
		}
	}
	return nil
}

// awaitEnforced waits briefly until all nodes use a version of the trust record, and
// returns those that do not.
func (s *Service) awaitEnforced(ctx context.Context, seq uint64) (pending []string) {
	for began := time.Now(); ; wait.For(ctx, lookEvery/10) {
		pending = nil
		for _, st := range s.askLive(ctx) {
			if st.err != nil || st.Enforced < seq {
				pending = append(pending, st.node)
			}
		}
		if len(pending) == 0 || time.Since(began) >= spreadTime || ctx.Err() != nil {
			return pending
		}
	}
}

func policyMessage(operator string, p signing.Policy) *edgereelv1.AccessPolicy {
	m := &edgereelv1.AccessPolicy{Operator: operator, Revision: p.Revision, RequireSignatures: p.Required}
	for _, k := range p.Keys {
		m.Keys = append(m.Keys, &edgereelv1.SigningKey{KeyId: k.ID, AddedAtMs: k.AddedAtMS})
	}
	for _, n := range p.Networks {
		m.Networks = append(m.Networks, n.String())
	}
	for _, currency := range slices.Sorted(maps.Keys(p.GrantCeilings)) {
		m.UnsignedGrants = append(m.UnsignedGrants, &edgereelv1.GrantCeiling{Currency: currency, DailyStakesMinor: p.GrantCeilings[currency]})
	}
	return m
}
