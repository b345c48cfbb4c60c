package gateway

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway/traffic"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/connlimit"
)

// limits holds the gateway's protection from abuse and overload.
type limits struct {
	rates         *traffic.Limiter
	http, streams *connlimit.Limit
	gates         sync.Map // *traffic.Gate by shard ID
	lists         *traffic.Gate
	settings      atomic.Pointer[limitSettings]
}

type limitSettings struct {
	config.Traffic

	proxies traffic.Proxies
}

func (g *Gateway) startLimits() {
	if g.cfg.HostNow == nil {
		g.cfg.HostNow = g.cfg.Now
	}
	g.limits.rates = traffic.NewLimiter(g.cfg.HostNow, g.cfg.Logger)
	g.limits.lists = traffic.NewGate(g.cfg.HostNow)
	reached := func(limit connlimit.Error) { g.countLimit(traffic.Limit(limit)) }
	g.limits.http, g.limits.streams = connlimit.New(connlimit.HTTP, reached), connlimit.New(connlimit.Streams, reached)
	g.SetLimits(g.cfg.RatePerSecond, g.cfg.Burst, g.cfg.Traffic)
}

// SetLimits is like SetRate, and also replaces Config.Traffic.
func (g *Gateway) SetLimits(perSecond float64, burst int, t config.Traffic) {
	t = t.WithDefaults(config.DefaultQueue)
	proxies := t.Proxies()
	g.limits.settings.Store(&limitSettings{t, proxies})
	g.limits.rates.Configure(perSecond, burst, t)
	g.limits.http.Configure(traffic.ConnectionLimits(t.HTTPConnections, t.HTTPConnectionsPerAddress, proxies))
	g.limits.streams.Configure(traffic.ConnectionLimits(t.StreamConnections, t.StreamConnectionsPerAddress, proxies))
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
		next.ServeHTTP(w, r.WithContext(traffic.With(r.Context(), addr)))
	})
}

// verifyLimited verifies a token. If the client's address has failed too often, it returns a
// *traffic.Refusal instead.
func (g *Gateway) verifyLimited(ctx context.Context, text string) (claims token.Claims, err error) {
	refusal := g.limits.rates.Authenticate(traffic.From(ctx), text, func() bool {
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
	case code == "token_expired" || code == "signature_expired" || code == "token_revoked":
		// The address is not charged, because the token's replacement will come from there.
		call := a.call()
		call.Expired, call.Revoked = code != "token_revoked", code == "token_revoked"
		if refusal := g.limits.rates.Allow(call); refusal != nil {
			return g.limitError(refusal)
		}
	case a.caller.claims.Operator != "":
		// The token is authentic, but misused. Charging its owner would let a
		// thief use up the owner's allowance.
		g.limits.rates.Misuse(a.address, a.caller.credentials.GetToken())
	}
	return err
}

// charge applies the rate limits to the call.
func (a *admission) charge(expired bool) *traffic.Refusal {
	call := a.call()
	if call.Expired = expired; call.Player == "" && !expired && !call.Login {
		a.gateway.limits.rates.Establish(a.address, a.caller.credentials.GetToken())
	}
	return a.gateway.limits.rates.Allow(call)
}

// call describes the call to the rate limiter.
func (a *admission) call() traffic.Call {
	claims := &a.caller.claims
	operator := claims.Operator
	if a.demo {
		operator += demoAllowance
	}
	if tenant := claims.Tenant(); tenant != token.TenantBrand && !claims.HasRole(token.RoleOperator) {
		operator += "\t" + string(tenant) // a brand may have the same name
	}
	player := claims.Player
	if link := claims.RoundLink; link != nil {
		player = "\t" + link.Round // a link is limited like a player, but apart from the round's own
	}
	return traffic.Call{
		Operator: operator, Player: player, Wallet: claims.Wallet, Subject: claims.Subject, Address: a.address,
		Login: a.procedure.Path == edgereelv1connect.TrustServiceLoginProcedure, Costly: a.procedure.Has(api.Costly), Urgent: urgent(a.procedure),
	}
}

// Send passes a response on. A player's new token works at once, even if other clients at the
// same address have failed too often. An edge sees that token only here.
func (a *admission) Send(response any) error {
	if r, ok := response.(interface{ GetAccess() *edgereelv1.GameAccess }); ok {
		a.gateway.limits.rates.Accept(r.GetAccess().GetToken())
	}
	return a.ServerStream.Send(response)
}

// urgent reports whether a procedure must keep working while players exhaust the limits of
// their operator or address.
func urgent(p *api.Procedure) bool {
	return p.Has(api.Urgent) || len(p.Roles) == 1 && p.Roles[0] == token.RoleAdmin
}
