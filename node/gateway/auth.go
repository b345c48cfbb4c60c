package gateway

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/leader"
)

// Roles of tokens beside a player's; package token says what each one may do.
const (
	RoleOperator = token.RoleOperator
	RoleAuditor  = token.RoleAuditor
	RoleAdmin    = token.RoleAdmin
	RoleStudio   = token.RoleStudio
)

// AllRoles is what the one operator of a cluster of its own holds.
func AllRoles() []string { return []string{RoleOperator, RoleAuditor, RoleAdmin, RoleStudio} }

// Keys verify and issue tokens.
type Keys interface {
	Verify(text string) (token.Claims, error)
	// Revoked is asked at every request, also on a stream that verified its token before.
	Revoked(claims *token.Claims) bool
	// Issuer is nil on a node that only verifies.
	Issuer() *token.Issuer
}

type fixedKeys struct {
	token.Verifier

	issuer *token.Issuer
}

func (fixedKeys) Revoked(*token.Claims) bool { return false }
func (k fixedKeys) Issuer() *token.Issuer    { return k.issuer }

// ClaimsOf gives a handler what the token of its call says.
func ClaimsOf(ctx context.Context) token.Claims { return admitted(ctx).caller.claims }

// caller is what a request's token said.
type caller struct {
	claims token.Claims
	err    error
}

type callerKey struct{}

// authenticate verifies the bearer token once, before anything is read.
func (g *Gateway) authenticate(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var c caller
		text, err := token.Bearer(r.Header.Get("Authorization"))
		if err == nil {
			c.claims, err = g.cfg.Keys.Verify(text)
		}
		c.err = err
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), callerKey{}, &c)))
	})
}

// admission is the stream of one call. It judges the caller when the request has been
// read, which is before any handler runs.
type admission struct {
	connect.ServerStream

	caller    *caller
	procedure *api.Procedure
	gateway   *Gateway

	// principal is who calls. unlessDecided is the code of what stands against a keyed
	// call: the shard refuses with it only where the key is undecided.
	principal     *edgereelv1.Principal
	unlessDecided string
}

type admissionKey struct{}

// admitted gives a handler the admission of its call.
func admitted(ctx context.Context) *admission {
	return ctx.Value(admissionKey{}).(*admission) // authorize is in front of every handler
}

// authorize holds every call to its row in [api.Procedures]. Nobody may call a
// procedure without a row.
func (g *Gateway) authorize() connect.ServerInterceptor {
	byPath := map[string]*api.Procedure{}
	for _, p := range api.Procedures() {
		byPath[p.Path] = &p
	}
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			procedure := byPath[spec.Procedure]
			if procedure == nil {
				return connect.NewError(connect.CodeUnimplemented, "no such procedure")
			}
			c, ok := ctx.Value(callerKey{}).(*caller)
			if !ok {
				c = &caller{err: token.ErrMissing}
			}
			a := &admission{ServerStream: stream, caller: c, procedure: procedure, gateway: g}
			return next(context.WithValue(ctx, admissionKey{}, a), spec, a)
		}
	}
}

// Receive reads the request and admits it.
func (a *admission) Receive(request any) error {
	if err := a.ServerStream.Receive(request); err != nil {
		return err
	}
	return a.admit(request)
}

// admit checks token, role, wallet and rate. An expired token and an exhausted rate do
// not end a keyed call here: its key is looked up first (PROTOCOL 9).
func (a *admission) admit(request any) error {
	claims, roles := &a.caller.claims, a.procedure.Roles
	switch err := a.caller.err; {
	case errors.Is(err, token.ErrExpired):
		a.unlessDecided = string(leader.CodeTokenExpired)
	case err != nil:
		return tokenError(err)
	}
	if a.gateway.cfg.Keys.Revoked(claims) {
		return api.Refuse("token_revoked", "an administrator has revoked the token, or the key that signed it")
	}
	role := slices.IndexFunc(roles, claims.HasRole)
	if role < 0 {
		return api.Refuse("wrong_role", "the token has no role %s", roles[0])
	}
	// An expired token is held to its rate too: the rate's refusal is the
	// cheaper one, and it is the one a repeat may turn around.
	if !a.gateway.rates.allow(claims.Operator + "\x00" + claims.Player) {
		a.unlessDecided = string(leader.CodeRateLimited)
	}
	if r, ok := request.(interface{ GetWallet() string }); ok && roles[role] == token.RolePlayer && r.GetWallet() != claims.Wallet {
		return api.Refuse("wrong_wallet", "the token is for another wallet")
	}
	a.principal = &edgereelv1.Principal{
		Operator: claims.Operator, Player: claims.Player, Wallet: claims.Wallet, Roles: claims.Roles, TokenGeneration: claims.Generation,
	}
	switch {
	case a.unlessDecided == "" || a.procedure.Access == api.Keyed:
		return nil
	case a.unlessDecided == string(leader.CodeRateLimited):
		return api.RefuseFor(100*time.Millisecond, "rate_limited", "too many requests with this token")
	}
	return tokenError(token.ErrExpired)
}

func tokenError(err error) error {
	switch {
	case errors.Is(err, token.ErrNotYetValid):
		// This node's clock may be behind: another node, or a moment, helps. To
		// sign in again would not.
		return api.Refuse("token_not_yet_valid", "%s", err)
	case errors.Is(err, token.ErrMissing):
		return api.Refuse("token_missing", "%s", err)
	case errors.Is(err, token.ErrExpired):
		return api.Refuse("token_expired", "%s", err)
	case errors.Is(err, token.ErrForged):
		return api.Refuse("token_forged", "%s", err)
	case errors.Is(err, token.ErrWrongAudience):
		return api.Refuse("token_wrong_audience", "%s", err)
	}
	return api.Refuse("token_invalid", "%s", err)
}
