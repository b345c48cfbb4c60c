package trust

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// printablePattern is compiled on first use, because that would slow down the start of every command.
var printablePattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[^\pC]{1,128}$`) })

// isPrintable reports whether the name of a token holder or a node is safe to show in the audit log.
func isPrintable(name string) bool { return printablePattern().MatchString(name) }

// signed is a request that names the responsible person and a reason.
type signed interface {
	GetPerson() string
	GetReason() string
}

func eventOf(ctx context.Context, req signed) keystore.Event {
	return keystore.Event{By: gateway.ClaimsOf(ctx).Actor(), Person: strings.Join(strings.Fields(req.GetPerson()), " "), Reason: req.GetReason()}
}

// GetTrust returns the trust state known to this node. It works without a quorum.
func (s *Service) GetTrust(ctx context.Context, _ *edgereelv1.GetTrustRequest) (*edgereelv1.GetTrustResponse, error) {
	if err := s.Learn(ctx); err != nil {
		return nil, err
	}
	r := s.Store.View().Record()
	res := &edgereelv1.GetTrustResponse{TrustSeq: r.Seq}
	for _, st := range s.askLive(ctx) {
		res.Nodes = append(res.Nodes, &edgereelv1.TrustedNode{Node: st.node, CertificateExpiresAtMs: st.ExpiresAtMS, Behind: st.behind(r.RotatedSeq)})
	}
	for _, k := range r.Keys {
		res.Keys = append(res.Keys, s.keyMessage(k))
	}
	for _, node := range slices.Sorted(maps.Keys(r.Invitations)) {
		if i := r.Invitations[node]; !i.Expired(s.Store.Now()) {
			res.Invitations = append(res.Invitations, &edgereelv1.Invitation{
				Node: node, Region: i.Region, Role: i.Role, Address: i.Address, Replaces: i.Replaces, ExpiresAtMs: i.ExpiresAtMS, Used: i.Used() != nil,
			})
		}
	}
	for _, e := range r.Log {
		res.Events = append(res.Events, &edgereelv1.TrustEvent{TrustSeq: e.Seq, AtMs: e.AtMS, By: e.By, Person: e.Person, Reason: e.Reason, Action: e.Action, About: e.About})
	}
	return res, nil
}

// Login lists the live voters, the other live nodes, and the voters that are down.
func (s *Service) Login(ctx context.Context, req *edgereelv1.LoginRequest) (*edgereelv1.LoginResponse, error) {
	if req.GetWithEdgeToken() {
		return s.edgeToken(gateway.ClaimsOf(ctx))
	}
	if err := s.Learn(ctx); err != nil {
		return nil, err
	}
	res := &edgereelv1.LoginResponse{Cluster: s.Store.Config().Cluster, Authorities: string(s.Store.View().Authorities)}
	nodes := s.live()
	voters := s.Members.Voters()
	slices.SortStableFunc(nodes, func(a, b config.Peer) int {
		return min(slices.Index(voters, b.Node), 0) - min(slices.Index(voters, a.Node), 0)
	})
	for _, voter := range voters {
		if p, listed := s.Store.Config().Peer(voter); listed && !slices.ContainsFunc(nodes, func(n config.Peer) bool { return n.Node == voter }) {
			nodes = append(nodes, p)
		}
	}
	for _, p := range nodes {
		res.Nodes = append(res.Nodes, &edgereelv1.PublicNode{Node: p.Node, Region: p.Region, Address: p.Public})
	}
	return res, nil
}

// edgeTokenLife is long enough for a rolling upgrade.
const edgeTokenLife = 24 * time.Hour

// edgeToken needs no quorum and logs nothing, because the copy grants less than its original.
func (s *Service) edgeToken(caller token.Claims) (*edgereelv1.LoginResponse, error) {
	issuer := s.Store.Issuer()
	switch {
	case !caller.HasRole(token.RoleAdmin):
		return nil, api.Refuse("wrong_role", "only an administrator can get a token for edges")
	case issuer == nil:
		return nil, api.Refuse("not_here", "this node holds no key to issue tokens")
	}
	text, err := issuer.ForEdges(caller, min(edgeTokenLife, caller.Expires.Sub(s.Store.Now())))
	return &edgereelv1.LoginResponse{EdgeToken: text}, err
}

// IssueToken issues an access token for a staff member, and adds an audit event to the
// trust record. The updated record's sequence number becomes the token's serial
// number.
func (s *Service) IssueToken(ctx context.Context, req *edgereelv1.IssueTokenRequest) (*edgereelv1.IssueTokenResponse, error) {
	holder, life := req.GetHolder(), time.Duration(req.GetTtlSeconds())*time.Second
	if !isPrintable(holder) || life == 0 {
		return nil, api.Refuse("invalid", "a token needs a holder of 1 to 128 printable characters, and a time to live")
	}
	claims, err := keystore.NewClaims(req, s.hasOperator(ctx, holder), s.Registry.State().Studio(holder) != nil)
	if err != nil {
		return nil, api.Refuse("invalid", "%s", err)
	}
	return s.issue(ctx, req, claims, life, func(*keystore.View) error {
		// Such a token would be listed and recorded like a personal one, without its limits.
		if tenant, _, found := strings.Cut(holder, "/"); found && (s.knowsOperator(tenant) || s.Registry.State().Studio(tenant) != nil) {
			return api.Refuse("invalid", "%q names a person at %s: issue a personal token, with --operator or --studio", holder, tenant)
		}
		return nil
	})
}

// issue signs a token if check passes, and records that in the trust record.
func (s *Service) issue(ctx context.Context, req signed, claims token.Claims, life time.Duration, check func(*keystore.View) error) (*edgereelv1.IssueTokenResponse, error) {
	requested := life
	if caller := gateway.ClaimsOf(ctx); !caller.HasRole(token.RoleAdmin) {
		// The time until the token is signed must not take it past the caller's expiry.
		if life = min(life, caller.Expires.Sub(s.Store.Now())-changeTimeout); life < time.Second {
			return nil, api.Refuse("token_expired", "the token is about to expire, and cannot issue one that outlasts it")
		}
	}
	end, e := s.Store.Now().Add(life), eventOf(ctx, req)
	e.Action, e.About = keystore.ActionIssued, keystore.DescribeToken(claims.Holder(), claims.Roles, end)
	if claims.Tenant() == token.TenantBrand {
		e.Operator = claims.Operator
	}
	res := &edgereelv1.IssueTokenResponse{ExpiresAtMs: end.UnixMilli(), Shortened: life < requested}
	err := s.changeAsked(ctx, e, func(v *keystore.View, next *keystore.Record) (err error) {
		if err := check(v); err != nil {
			return err
		}
		if v.Issuer == nil {
			return api.Refuse("not_here", "this node holds no key to issue tokens")
		}
		res.Number = next.Seq
		res.Token, err = v.SignToken(claims, next.Seq, life)
		return err
	})
	if err != nil {
		return nil, err
	}
	return res, nil
}

// changeAsked updates the trust record as [Service.change] does, but first checks that
// the caller's access token has not been revoked. The gateway's own check may have
// used an outdated trust record. Without this second check, the holder of a revoked
// token could use it to obtain a new one.
func (s *Service) changeAsked(ctx context.Context, e keystore.Event, edit func(*keystore.View, *keystore.Record) error) error {
	claims := gateway.ClaimsOf(ctx)
	return s.change(ctx, e, func(v *keystore.View, next *keystore.Record) error {
		if s.Store.Revoked(&claims) {
			return api.Refuse("token_revoked", "an administrator has revoked the token")
		}
		return edit(v, next)
	})
}
