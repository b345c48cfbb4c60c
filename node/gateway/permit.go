package gateway

import (
	"errors"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/leader"
)

// grant is the permission to make one call.
type grant struct {
	principal *edgereelv1.Principal
	// unlessDecided is set if the caller may only retry a committed operation
	// (PROTOCOL 9). It is the error code for any other request.
	unlessDecided string
	// expired is set if the caller's token or signature has expired.
	expired *expiry
	// policy is the access policy that applies, and signingKey the ID of the key that
	// signed the request, or "".
	policy     signing.Policy
	signingKey string
	// demo is true if the call launches or plays a demo.
	demo bool
}

// unsigned reports whether the call has no signature although its operator requires them. Such a
// call may not create or release money.
func (g *grant) unsigned() bool { return g.policy.Required && g.signingKey == "" }

// permit decides whether a caller may make a public request. The node that receives the
// request calls it, and if that node is an edge, a voter calls it again. It must
// therefore depend only on the caller's credentials, the request and the cluster's state.
func (g *Gateway) permit(c *caller, procedure *api.Procedure, request any) (grant, error) {
	claims, expired := &c.claims, errors.Is(c.err, token.ErrExpired)
	if c.err != nil && !expired {
		return grant{}, tokenError(c.err)
	}
	if g.cfg.Keys.Revoked(claims) {
		return grant{}, api.Refuse("token_revoked", "an administrator has revoked the token, the token that issued it, or the key that signed it")
	}
	role := slices.IndexFunc(procedure.Roles, claims.HasRole)
	if role < 0 {
		return grant{}, api.Refuse("wrong_role", "the token has no role %s", strings.Join(procedure.Roles, " or "))
	}
	if r, ok := request.(interface{ GetWallet() string }); ok && procedure.Roles[role] == token.RolePlayer && r.GetWallet() != claims.Wallet {
		return grant{}, api.Refuse("wrong_wallet", "the token is for another wallet")
	}
	if err := checkTenant(claims, procedure.Roles[role], procedure, request); err != nil {
		return grant{}, err
	}
	policy, now := g.policyFor(claims, procedure), g.cfg.Now()
	signature, err := g.verifySignature(c, policy, procedure.Path, request)
	if err != nil {
		return grant{}, err
	}
	granted := grant{principal: principalOf(claims), expired: expiryOf(c, signature, now), policy: policy, signingKey: signature.KeyID}
	if launch := claims.Launch; launch != nil {
		granted.principal.Game, granted.principal.DemoCurrency = launch.Game, launch.DemoCurrency
	}
	granted.demo = granted.principal.GetDemoCurrency() != "" || isDemoLaunch(request)
	if e := granted.expired; e != nil {
		if procedure.Access != api.Keyed || now.Sub(e.at) >= retryGrace {
			return grant{}, e.refusal
		}
		granted.unlessDecided = string(leader.CodeTokenExpired)
	}
	return granted, nil
}

func principalOf(claims *token.Claims) *edgereelv1.Principal {
	return &edgereelv1.Principal{
		Operator: claims.Operator, Player: claims.Player, Wallet: claims.Wallet, Roles: claims.Roles, TokenGeneration: claims.Generation,
		Subject: claims.Subject, SealedCasinoToken: claims.SealedCasinoToken,
	}
}
