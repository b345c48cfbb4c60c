package trust

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
)

// Invite records an invitation for a new node and returns its join token. The
// cluster's membership does not change until a host redeems the token.
func (s *Service) Invite(ctx context.Context, req *edgereelv1.InviteRequest) (*edgereelv1.InviteResponse, error) {
	asked, life := req.GetInvitation(), time.Duration(req.GetTtlSeconds())*time.Second
	if life == 0 || life > keystore.InvitationLife {
		return nil, api.Refuse("invalid", "a join token must be valid for 1 s to 15 minutes")
	}
	node, i := asked.GetNode(), keystore.Invitation{
		Region: asked.GetRegion(), Role: asked.GetRole(), Address: asked.GetAddress(), Replaces: asked.GetReplaces(), ExpiresAtMS: s.Store.Now().Add(life).UnixMilli(),
	}
	if req.GetEmpty() {
		if err := s.prepareEmpty(ctx, node, i); err != nil {
			return nil, err
		}
	}
	if i.Votes() {
		if err := s.Members.CheckVotes(ctx, node, i.Region, i.Replaces); err != nil {
			return nil, err
		}
	}
	e, res := eventOf(ctx, req), &edgereelv1.InviteResponse{ExpiresAtMs: i.ExpiresAtMS}
	e.Action, e.About = "node invited", fmt.Sprintf("%s as %s in %s at %s", node, i.Role, i.Region, i.Address)
	err := s.changeAsked(ctx, e, func(v *keystore.View, next *keystore.Record) (err error) {
		if _, err := v.Authority(); err != nil {
			return err
		}
		if err := s.checkInvitation(node, i); err != nil {
			return err
		}
		maps.DeleteFunc(next.Invitations, func(_ string, old keystore.Invitation) bool { return old.Expired(s.Store.Now()) })
		i.Number, i.Earlier = next.Seq, next.Invitations[node].Used()
		next.Invitations[node] = i
		res.Token, err = v.IssueToken(node, []string{token.RoleJoin}, i.Number, life)
		return err
	})
	if err != nil {
		return nil, err
	}
	return res, nil
}

// prepareEmpty makes sure that an invited voter joins without shards.
func (s *Service) prepareEmpty(ctx context.Context, node string, i keystore.Invitation) error {
	if !i.Votes() || i.Replaces != "" {
		return api.Refuse("invalid", "only a voter that replaces no other can join without shards")
	}
	if err := s.checkInvitation(node, i); err != nil {
		return err
	}
	return s.Members.RecordPlacement(ctx)
}

func (s *Service) checkInvitation(node string, i keystore.Invitation) error {
	switch voters := s.Members.Voters(); {
	case !i.Votes() && i.Role != string(config.RoleEdge):
		return api.Refuse("invalid", "role %.40q is not voter or edge", i.Role)
	case i.Replaces != "" && (!i.Votes() || i.Replaces == node || !slices.Contains(voters, i.Replaces)):
		return api.Refuse("invalid", "only a voter can replace a node, which must be another voter from %q", voters)
	case !i.Votes() && slices.Contains(voters, node):
		return api.Refuse("invalid", "%s votes: give the edge another name", node)
	case !isPrintable(i.Address):
		return api.Refuse("invalid", "the address is not a host:port")
	case s.alive(node):
		return errRuns(node)
	}
	_, err := s.configOf(node, i)
	return err
}

// errRuns reports that a node with this name is alive. That may be temporary, because
// gossip takes a few seconds to notice an exit.
func errRuns(node string) error { return api.Refuse("node_runs", "a node %s is running", node) }

func (s *Service) configOf(node string, i keystore.Invitation) (config.Config, error) {
	cfg, err := provision.Joining(*s.Store.Config(), s.live(), config.Peer{Node: node, Region: i.Region, Mesh: i.Address, Public: i.Address}, i.Votes())
	if err != nil {
		return cfg, api.Refuse("invalid", "%s", err)
	}
	return cfg, nil
}

// invitationOf returns the invitation that a join token may redeem with a public key.
func invitationOf(r *keystore.Record, claims *token.Claims, publicKey []byte) (keystore.Invitation, error) {
	switch i, found := r.Invitations[claims.Operator]; {
	case claims.Generation > r.Seq: // catching up with the registry has a time limit
		return i, api.Refuse("not_here", "this node has not learned of the invitation of %s yet", claims.Operator)
	case !found || i.Number != claims.Generation || i.UsedBy != nil && !bytes.Equal(i.UsedBy, publicKey):
		return i, api.Refuse("invitation_ended", "the join token of %s was used, replaced or revoked", claims.Operator)
	default:
		return i, nil
	}
}

// Join redeems a join token and returns the node's certificate, configuration and
// keys. It revokes earlier certificates for the same name.
func (s *Service) Join(ctx context.Context, req *edgereelv1.JoinRequest) (res *edgereelv1.JoinResponse, err error) {
	request, err := x509.ParseCertificateRequest(req.GetCertificateRequest())
	if err == nil {
		err = request.CheckSignature()
	}
	if err != nil {
		return nil, api.Refuse("invalid", "the certificate request cannot be used: %s", err)
	}
	if err := s.checkClock(s.askAll(ctx, s.liveVoters(), question{})); err != nil {
		return nil, api.Refuse("unavailable", "%s", err)
	}
	claims := gateway.ClaimsOf(ctx)
	node := claims.Operator
	err = s.changeAsked(ctx, keystore.Event{By: "node " + s.Store.Config().Node, Action: "node joined", About: node}, func(v *keystore.View, next *keystore.Record) error {
		i, err := invitationOf(v.Record(), &claims, request.RawSubjectPublicKeyInfo)
		switch {
		case err != nil:
			return err
		case s.alive(node):
			return errRuns(node)
		}
		// A host with an empty disk may be reusing the name of a voter. It lacks the
		// entries that this voter acknowledged and must not vote in its place, so
		// remove that name from all groups first (PROTOCOL 22).
		if !req.GetHasData() {
			if err := s.Members.Expel(ctx, node); err != nil {
				return err
			}
		}
		i.UsedBy, i.Earlier = request.RawSubjectPublicKeyInfo, nil
		next.Invitations[node], next.Nodes[node] = i, i.Number
		next.Voters[node] = i.Votes()
		delete(next.Out, node)
		if res, err = s.welcome(v, node, i, request.PublicKey); err == nil && !i.Votes() {
			next.NoteRenewed(node, res.GetFiles()[transport.CertFile], s.Store.Now())
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	res.Record, err = json.Marshal(s.Store.View().Record())
	return res, err
}

// welcome builds the files for a joining node. An edge gets no encryption or signing
// keys.
func (s *Service) welcome(v *keystore.View, node string, i keystore.Invitation, public any) (*edgereelv1.JoinResponse, error) {
	cfg, err := s.configOf(node, i)
	if err != nil {
		return nil, err
	}
	issue, err := provision.CertificateOf(cfg, s.Store.Now(), provision.CertificateLife)
	if err != nil {
		return nil, err
	}
	issue.Generation = i.Number
	res := &edgereelv1.JoinResponse{}
	if res.Files, err = v.SharedKeys().FilesFor(&cfg); err != nil {
		return nil, err
	}
	if i.Votes() {
		res.Secrets = v.NeededSecrets()
	}
	res.Files[cfg.Identity.CA] = v.Authorities
	if res.Files[cfg.Identity.Cert], err = v.Sign(issue, public); err != nil {
		return nil, err
	}
	res.Files[keystore.ConfigFile], err = yaml.Marshal(cfg)
	return res, err
}

// admit completes the join of each invited node that is running. Nodes that were
// invited as voters are added to the Raft groups. admit does nothing unless this node
// leads the registry.
func (s *Service) admit(ctx context.Context) (err error) {
	if !s.Registry.Leads() {
		return nil
	}
	r := s.Store.View().Record()
	for _, node := range slices.Sorted(maps.Keys(r.Invitations)) {
		if i := r.Invitations[node].Used(); i != nil && s.alive(node) && !r.Out[node] {
			err = errors.Join(err, s.admitOne(ctx, node, *i))
		}
	}
	return err
}

func (s *Service) admitOne(ctx context.Context, node string, i keystore.Invitation) error {
	e := keystore.Event{By: "node " + s.Store.Config().Node, Action: "node admitted", About: node}
	if i.Votes() {
		// Wait until the node has all of the cluster's secret keys, because it can be
		// elected leader as soon as it is a voter (PROTOCOL 12).
		all := s.askAll(ctx, []string{node, s.Store.Config().Node}, question{})
		if waits := waitsFor(all, s.Store.View().Record().RotatedSeq); waits != "" {
			return errors.New(waits)
		}
		if done, err := s.Members.Admit(ctx, node, i.Replaces); !done {
			return err
		}
	}
	if i.Replaces != "" {
		e.About += " in place of " + i.Replaces
	}
	return s.change(ctx, e, func(_ *keystore.View, next *keystore.Record) error {
		if now := next.Invitations[node].Used(); now == nil || now.Number != i.Number {
			return errOvertaken
		}
		delete(next.Invitations, node)
		if i.Replaces != "" {
			next.RevokeNode(i.Replaces)
		}
		return nil
	})
}
