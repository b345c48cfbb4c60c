package gateway

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
)

// recheckInterval is how often the token of a waiting call is checked.
const recheckInterval = time.Second

// endRevoked ends a stream or a long poll once its token is revoked. A play stream needs no
// such check, because each of its requests is authorized separately.
func (g *Gateway) endRevoked(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		live := admitted(ctx).procedure.Has(api.Live)
		if spec.StreamType == connect.StreamTypeUnary && !live {
			return next(ctx, spec, stream)
		}
		call := &longCall{ServerStream: stream, admission: admitted(ctx), live: live}
		if call.admission.caller.err != nil || call.check() != nil {
			return next(ctx, spec, stream) // admission rejects it
		}
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		var watcher sync.WaitGroup
		defer watcher.Wait()
		done := make(chan struct{})
		defer close(done)
		watcher.Go(func() { call.watch(done, cancel) })
		err := next(ctx, spec, call)
		if cause := call.ended.Load(); cause != nil {
			return *cause
		}
		return err
	}
}

// longCall is a call that can outlast its token.
type longCall struct {
	connect.ServerStream

	admission *admission
	// live is set if the call reports new events, and therefore ends when its token expires.
	live  bool
	ended atomic.Pointer[error]
}

// check returns the reason why the call must end, or nil.
func (c *longCall) check() (err error) {
	cfg, claims := &c.admission.gateway.cfg, &c.admission.caller.claims
	switch {
	case cfg.Keys.Revoked(claims):
		effect := edgereelv1.Effect_EFFECT_NOT_APPLIED
		if c.admission.procedure.Access != api.Reads {
			effect = edgereelv1.Effect_EFFECT_UNKNOWN // the call may already have made its change
		}
		err = api.CodeFor("token_revoked", effect).Errorf("an administrator revoked the token during the call")
	case c.live && !cfg.Now().Before(claims.Expires):
		err = tokenError(token.ErrExpired)
	default:
		return nil
	}
	cause := err
	c.ended.Store(&cause)
	return err
}

func (c *longCall) Send(message any) error {
	if err := c.check(); err != nil {
		return err
	}
	return c.ServerStream.Send(message)
}

// watch cancels the call when check fails. It returns then, or when done is closed.
func (c *longCall) watch(done <-chan struct{}, cancel func()) {
	tick := time.NewTicker(recheckInterval)
	defer tick.Stop()
	for c.check() == nil {
		select {
		case <-done:
			return
		case <-tick.C:
		}
	}
	cancel()
	if w := c.admission.caller.response; w != nil {
		// Cancellation does not interrupt a write to a client that has stopped reading. If
		// deadlines are not supported, the call ends with its next message.
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(2 * recheckInterval))
	}
}
