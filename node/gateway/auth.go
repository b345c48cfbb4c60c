package gateway

import (
	"context"
	"errors"
	"net/http"
	"net/netip"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/gateway/traffic"
	"github.com/edgereel/edgereel/node/router"
)

// AllRoles returns every non-player role, for an operator that runs its own cluster.
func AllRoles() []string {
	return []string{token.RoleOperator, token.RoleAuditor, token.RoleAdmin, token.RoleStudio}
}

// Keys verifies and issues access tokens.
type Keys interface {
	Verify(text string) (token.Claims, error)
	// Revoked is called for every request, even on a stream that has already verified
	// the token.
	Revoked(claims *token.Claims) bool
	// Issuer returns nil on a node that cannot sign tokens.
	Issuer() *token.Issuer
}

// ClaimsOf returns the token claims of the call that ctx belongs to.
// They are empty if the call did not come through a gateway.
func ClaimsOf(ctx context.Context) token.Claims {
	if a, ok := ctx.Value(admissionKey{}).(*admission); ok {
		return a.caller.claims
	}
	return token.Claims{}
}

// caller is the result of verifying a request's token.
type caller struct {
	claims token.Claims
	err    error
	// credentials is what the caller presented. An edge passes it on to the voters.
	credentials *edgereelv1.Credentials
	// response is nil unless the call came over HTTP.
	response http.ResponseWriter

	// behindEdge is true on a voter that has received the call from an edge, and
	// edgeRestriction is that edge's unlessDecided. shard is set if the edge has
	// addressed the call to this node's replica, and so looks for the leader itself.
	behindEdge      bool
	edgeRestriction string
	shard           router.Local
}

type callerKey struct{}

// authenticate verifies the bearer token once per request, before the body is read.
func (g *Gateway) authenticate(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := caller{response: w}
		text, err := token.Bearer(r.Header.Get("Authorization"))
		if err == nil {
			c.claims, err = g.verifyLimited(r.Context(), text)
		}
		c.err, c.credentials = err, &edgereelv1.Credentials{Token: text, SignedRequest: signatureOf(r)}
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), callerKey{}, &c)))
	})
}

// admission wraps the stream of one call. It authorizes the caller after the request
// has been read and before the handler runs.
type admission struct {
	connect.ServerStream
	grant

	caller    *caller
	procedure *api.Procedure
	gateway   *Gateway
	address   netip.Addr
	// limited is set if the call has exceeded a rate limit.
	limited *traffic.Refusal
}

type admissionKey struct{}

// admitted returns the authorization state of the call that ctx belongs to.
func admitted(ctx context.Context) *admission {
	return ctx.Value(admissionKey{}).(*admission) // always set, because authorize runs before every handler
}

// procedures holds the rows of [api.Procedures] by path.
var procedures = func() map[string]*api.Procedure {
	byPath := map[string]*api.Procedure{}
	for _, p := range api.Procedures() {
		byPath[p.Path] = &p
	}
	return byPath
}()

// authorize checks every call against its row in [api.Procedures], and rejects
// procedures that have no row.
func (g *Gateway) authorize() connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			procedure := procedures[spec.Procedure]
			if procedure == nil {
				return connect.NewError(connect.CodeUnimplemented, "no such procedure")
			}
			if ctx.Err() != nil {
				return abandoned()
			}
			c, ok := ctx.Value(callerKey{}).(*caller)
			if !ok {
				c = &caller{err: token.ErrMissing}
			}
			a := &admission{ServerStream: stream, caller: c, procedure: procedure, gateway: g, address: traffic.From(ctx)}
			return next(context.WithValue(ctx, admissionKey{}, a), spec, a)
		}
	}
}

// Receive reads the request and checks that the caller may make it.
func (a *admission) Receive(request any) error {
	if err := a.ServerStream.Receive(request); err != nil {
		return err
	}
	if a.caller.behindEdge {
		return a.admitBehindEdge(request)
	}
	return a.admit(request)
}

// admit checks the caller's access token, role, wallet and rate limit. If the call has
// an idempotency key, admit lets it through despite an expired token or an exceeded
// rate limit, and leaves the rejection to the shard. The call may be a retry of a
// committed operation, whose stored result the shard must still return (PROTOCOL 9).
func (a *admission) admit(request any) error {
	granted, err := a.gateway.permit(a.caller, a.procedure, request)
	if err == nil && !granted.policy.Allows(a.address) { // not in permit, because only this node knows the address
		err = api.Refuse("wrong_network", "operator %s does not allow requests from %s", a.caller.claims.Operator, a.address)
	}
	if err != nil {
		return a.denied(err)
	}
	a.grant = granted
	if a.limited = a.charge(a.unlessDecided != ""); a.limited != nil && a.procedure.Access != api.Keyed {
		return a.gateway.limitError(a.limited)
	}
	return nil
}

func tokenError(err error) error {
	switch {
	case errors.Is(err, token.ErrNotYetValid):
		// This node's clock may be behind. The client should retry later or on another
		// node. A new token would not help.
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
