package gateway

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/internal/security/clientaddr"
	"github.com/edgereel/edgereel/node/internal/security/traffic"
	"github.com/edgereel/edgereel/transport"
)

// limits holds the gateway's protection from abuse and overload.
type limits struct {
	rates         *traffic.Limiter
	http, streams *traffic.Connections
	gates         sync.Map // *traffic.Gate by shard ID
	settings      atomic.Pointer[limitSettings]
}

type limitSettings struct {
	config.Traffic

	proxies clientaddr.Proxies
}

func (g *Gateway) startLimits() {
	g.limits.rates = traffic.NewLimiter(g.cfg.Now, g.cfg.Logger)
	g.limits.http = traffic.NewConnections(func() { g.countLimit(traffic.HTTPConnections) })
	g.limits.streams = traffic.NewConnections(func() { g.countLimit(traffic.StreamConnections) })
	g.SetLimits(g.cfg.RatePerSecond, g.cfg.Burst, g.cfg.Traffic)
}

// SetRate changes the rate limit per token owner and refills all buckets.
func (g *Gateway) SetRate(perSecond float64, burst int) {
	g.SetLimits(perSecond, burst, g.limits.settings.Load().Traffic)
}

// SetLimits is like SetRate, and also replaces Config.Traffic.
func (g *Gateway) SetLimits(perSecond float64, burst int, t config.Traffic) {
	t = t.WithDefaults(config.DefaultQueue)
	proxies := t.Proxies()
	g.limits.settings.Store(&limitSettings{t, proxies})
	g.limits.rates.Configure(perSecond, burst, t)
	g.limits.http.Configure(t.HTTPConnections, t.HTTPConnectionsPerAddress, proxies)
	g.limits.streams.Configure(t.StreamConnections, t.StreamConnectionsPerAddress, proxies)
}

// HTTPConnections returns the limit that the node's HTTP servers share.
func (g *Gateway) HTTPConnections() transport.ConnectionLimit { return g.limits.http }

// StreamConnections returns the limit for the node's play stream server.
func (g *Gateway) StreamConnections() transport.ConnectionLimit { return g.limits.streams }

func (g *Gateway) countLimit(limit traffic.Limit) {
	if g.cfg.Limited != nil {
		g.cfg.Limited(string(limit))
	}
}

// limitError counts a refusal and converts it to an API error.
func (g *Gateway) limitError(r *traffic.Refusal) error {
	g.countLimit(r.Limit)
	if r.Limit == traffic.CallsPerShard {
		return api.RefuseFor(r.RetryAfter, "overloaded", "%s", r)
	}
	return api.RefuseFor(r.RetryAfter, "rate_limited", "%s", r)
}

// withClientAddress adds the client's address to the request's context.
func (g *Gateway) withClientAddress(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		addr := g.limits.settings.Load().proxies.Client(r)
		next.ServeHTTP(w, r.WithContext(clientaddr.With(r.Context(), addr)))
	})
}

// verifyLimited verifies a token. If the client's address has failed too often, it returns a
// *traffic.Refusal instead.
func (g *Gateway) verifyLimited(ctx context.Context, text string) (claims token.Claims, err error) {
	refusal := g.limits.rates.Authenticate(clientaddr.From(ctx), text, func() bool {
		claims, err = g.cfg.Keys.Verify(text)
		// These two errors are about authentic tokens and are not the client's fault.
		return err == nil || errors.Is(err, token.ErrExpired) || errors.Is(err, token.ErrNotYetValid)
	})
	if refusal != nil {
		return claims, refusal
	}
	return claims, err
}

// denied charges a call that permit has rejected with err, and returns the caller's error.
func (a *admission) denied(err error) error {
	g := a.gateway
	if refusal, ok := errors.AsType[*traffic.Refusal](a.caller.err); ok {
		return g.limitError(refusal)
	}
	switch code := api.DetailOf(err).GetCode(); {
	case code == "token_expired" || code == "signature_expired":
		if refusal := a.charge(true); refusal != nil {
			return g.limitError(refusal)
		}
	case code == "token_revoked":
		g.limits.rates.Fail(a.address, a.caller.credentials.GetToken())
	case a.caller.claims.Operator != "":
		// The token is authentic, but misused. Charging its owner would let a
		// thief use up the owner's allowance.
		g.limits.rates.Misuse(a.address, a.caller.credentials.GetToken())
	}
	return err
}

// charge applies the rate limits to the call.
func (a *admission) charge(expired bool) *traffic.Refusal {
	claims := &a.caller.claims
	login := a.procedure.Path == edgereelv1connect.TrustServiceLoginProcedure
	if claims.Player == "" && !expired && !login {
		a.gateway.limits.rates.Establish(a.address, a.caller.credentials.GetToken())
	}
	operator := claims.Operator
	if a.demo {
		operator += demoAllowance
	}
	return a.gateway.limits.rates.Allow(traffic.Call{
		Operator: operator, Player: claims.Player, Wallet: claims.Wallet, Address: a.address, Expired: expired,
		Subject: claims.Subject, Login: login, Costly: a.procedure.Has(api.Costly), Urgent: urgent(a.procedure),
	})
}

// urgent reports whether a procedure must keep working while players exhaust the limits of
// their operator or address.
func urgent(p *api.Procedure) bool {
	return p.Has(api.Urgent) || len(p.Roles) == 1 && p.Roles[0] == token.RoleAdmin
}
