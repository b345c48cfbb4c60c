package trust

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// Revoke revokes a node, the access tokens of one holder, or a token signing key. It
// refuses a request that would invalidate the caller's own access token.
func (s *Service) Revoke(ctx context.Context, req *edgereelv1.RevokeRequest) (*edgereelv1.RevokeResponse, error) {
	named := slices.DeleteFunc([]string{req.GetNode(), req.GetHolder(), req.GetTokenKey()}, func(name string) bool { return name == "" })
	if len(named) != 1 || !isPrintable(named[0]) {
		return nil, api.Refuse("invalid", "name exactly one of node, holder and token_key")
	}
	e := eventOf(ctx, req)
	e.About = named[0]
	switch {
	case req.GetHolder() != "":
		return s.revokeHolder(ctx, e, req)
	case !gateway.ClaimsOf(ctx).HasRole(token.RoleAdmin):
		return nil, errOnlyOwnStaff(gateway.ClaimsOf(ctx))
	case req.GetNode() != "" && req.GetDecommission():
		return &edgereelv1.RevokeResponse{}, s.decommission(ctx, e, named[0])
	case req.GetNode() != "":
		return &edgereelv1.RevokeResponse{}, s.revokeNode(ctx, e, named[0])
	}
	return &edgereelv1.RevokeResponse{}, s.revokeKey(ctx, e, named[0])
}

func errOwnToken() error {
	return api.Refuse("invalid", "that would revoke the token of this call: make another one with `edgereel cluster issue-token`, and use it")
}

// revokeNode first removes the node from its groups, which fails if a group would lose
// its quorum, and then revokes its certificates.
func (s *Service) revokeNode(ctx context.Context, e keystore.Event, node string) error {
	if node == s.Store.Config().Node {
		return api.Refuse("not_here", "a node cannot revoke itself")
	}
	v, err := s.latest(ctx)
	if err != nil {
		return err
	}
	if !s.knows(v.Record(), node) {
		return api.Refuse("invalid", "the cluster has never had a node %q", node)
	}
	if err := s.Members.Expel(ctx, node); err != nil {
		return err
	}
	e.Action = "node revoked"
	return s.changeAsked(ctx, e, func(_ *keystore.View, next *keystore.Record) error {
		next.RevokeNode(node)
		return nil
	})
}

func (s *Service) knows(r *keystore.Record, node string) bool {
	_, listed := s.Store.Config().Peer(node)
	_, invited := r.Invitations[node]
	return listed || invited || r.Nodes[node] > 0 || r.Renewed[node] != nil || s.alive(node) || slices.Contains(s.Members.Voters(), node)
}

func (s *Service) revokeKey(ctx context.Context, e keystore.Event, id string) error {
	e.Action, e.About = "key "+keystore.Retired, keystore.KindTokens+" "+id
	return s.changeAsked(ctx, e, func(_ *keystore.View, next *keystore.Record) error {
		i := slices.IndexFunc(next.Keys, func(k keystore.Key) bool { return k.ID == id && k.Kind == keystore.KindTokens && !k.Needed() })
		switch {
		case i < 0:
			return api.Refuse("invalid", "%s is not a former token key: run `edgereel cluster rotate tokens` first; `edgereel cluster trust` lists the keys", id)
		case gateway.ClaimsOf(ctx).KeyID == id:
			return errOwnToken()
		}
		next.Keys[i].State, next.Keys[i].SinceMS = keystore.Retired, s.Store.Now().UnixMilli()
		return nil
	})
}
