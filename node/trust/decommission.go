package trust

import (
	"context"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// decommission removes a voter from its groups and ends its rights. It leaves the certificate
// valid, because a cluster without the CA's key could not give the node a newer one.
func (s *Service) decommission(ctx context.Context, e keystore.Event, node string) error {
	if node == s.Store.Config().Node {
		return api.Refuse("not_here", "a node cannot decommission itself")
	}
	v, err := s.latest(ctx)
	if err != nil {
		return err
	}
	// Removing the previous replicas of an invited node is how its admission gets unstuck.
	beingAdmitted := v.Record().Invitations[node].Used() != nil && s.alive(node)
	if beingAdmitted || !v.RestrictsEdges() || !s.Trusts(node) {
		return nil
	}
	if err := s.Members.Expel(ctx, node); err != nil {
		return err
	}
	e.Action = "voter decommissioned"
	return s.changeAsked(ctx, e, func(_ *keystore.View, next *keystore.Record) error {
		next.Decommission(node)
		return nil
	})
}

// Reinstate gives a decommissioned voter its rights back. It does nothing to any other node.
func (s *Service) Reinstate(ctx context.Context, node string) error {
	if !s.Store.View().Record().Decommissioned(node) {
		return nil
	}
	e := keystore.Event{By: gateway.ClaimsOf(ctx).Actor(), Action: "voter reinstated", About: node}
	return s.changeAsked(ctx, e, func(_ *keystore.View, next *keystore.Record) error {
		if !next.Decommissioned(node) {
			return api.Refuse("unavailable", "another change of %s came first", node)
		}
		next.Voters[node] = true
		delete(next.Out, node)
		return nil
	})
}
