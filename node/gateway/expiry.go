package gateway

import (
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// retryGrace is how long an expired credential can still retry a committed request.
	retryGrace = 24 * time.Hour
	// inFlightTime is how much later in shard time a request can commit that was admitted
	// at the last moment. It covers the router's timeout and the difference between clocks.
	inFlightTime = 10 * time.Second
)

// expiry describes a caller's expired token or signature.
type expiry struct {
	at      time.Time
	refusal error
}

// expiryOf returns nil if neither the token nor the signature has expired.
func expiryOf(c *caller, signature signing.Verified, now time.Time) *expiry {
	var e *expiry
	if signature.KeyID != "" && !now.Before(signature.Expires) {
		e = &expiry{signature.Expires, api.Refuse("signature_expired", "the signature has expired: this node's Unix time is %d", now.Unix())}
	}
	if errors.Is(c.err, token.ErrExpired) {
		if e == nil || c.claims.Expires.Before(e.at) {
			e = &expiry{at: c.claims.Expires}
		}
		e.refusal = tokenError(token.ErrExpired) // signing again would not help
	}
	return e
}

// clockAt returns the time of the voters' clocks at a position. Without a replica it returns shard
// time, which is never earlier.
func (g *Gateway) clockAt(p *edgereelv1.Position) int64 {
	ms := p.GetShardTimeMs()
	if replica := g.cfg.Replica(p.GetShard()); replica != nil {
		replica.View(func(sh *wallet.Shard) { ms = sh.ClockAt(ms) })
	}
	return ms
}

// conceal filters a shard's response to a caller with an expired credential, who may learn
// only the results of operations from before the expiry (PROTOCOL 9). A later result looks
// like no result. So does a refusal, because insufficient_funds would reveal the balance.
// An unknown effect always reaches the caller (PROTOCOL 10).
func (e *expiry) conceal(res proto.Message, err error, clockAt func(*edgereelv1.Position) int64) error {
	if err != nil {
		d := api.DetailOf(err)
		switch code := wallet.Code(d.GetCode()); {
		case d.GetEffect() == edgereelv1.Effect_EFFECT_UNKNOWN || api.Decided(d.GetCode()):
		case d.GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED || code == wallet.CodeTooFast:
			return e.refusal
		}
		return err
	}
	committed, ok := res.(interface{ GetPosition() *edgereelv1.Position })
	if !ok || clockAt(committed.GetPosition()) > e.at.Add(inFlightTime).UnixMilli() {
		return e.refusal
	}
	switch res := res.(type) {
	case *edgereelv1.CashResponse:
		res.BalanceNowMinor = nil
	case *edgereelv1.OpenSessionResponse:
		if session := res.GetSession(); session.GetClosed() {
			session.Closed, session.NextStep = false, 1
		}
	}
	return nil
}
