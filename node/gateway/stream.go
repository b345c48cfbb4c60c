package gateway

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/gateway/traffic"
	"github.com/edgereel/edgereel/node/telemetry/spans"
	"github.com/edgereel/edgereel/transport/play"
)

// Streams serves play stream requests with the same procedures, authorization and rate
// limits as HTTP. It is immutable.
type Streams struct {
	g        *Gateway
	tracer   trace.Tracer
	refusals map[play.Refusal]refused
}

// refused is an encoded error with its metric labels.
type refused struct {
	body         []byte
	code, effect string
}

var _ play.Handler = (*Streams)(nil)

// Streams returns the handler for play streams. The handler uses the tracer to create
// one span per request, as the HTTP middleware does for [Gateway.Handler].
func (g *Gateway) Streams(tracer trace.Tracer) *Streams {
	s := &Streams{g: g, tracer: tracer, refusals: map[play.Refusal]refused{}}
	for why, err := range refusals() {
		detail := api.DetailOf(err)
		s.refusals[why] = refused{body: api.AppendFrameError(nil, err), code: detail.GetCode(), effect: api.EffectWord(detail.GetEffect())}
	}
	return s
}

// refusals returns the errors that the stream server raises without calling a
// procedure.
func refusals() map[play.Refusal]error {
	return map[play.Refusal]error{
		play.RefusedOverload: api.RefuseFor(50*time.Millisecond, "overloaded", "too many requests at once"),
		play.RefusedTooLarge: api.Refuse("request_too_large", "the request exceeds this node's size limit"),
		play.RefusedPanicked: api.Refuse("internal", "the outcome of the request is unknown"),
	}
}

// credential is a token that a client has registered for its requests on a play
// stream. The token is verified on first use, and its expiry is checked for every
// request.
type credential struct {
	text string
	// verified is set once the token has proved to be authentic.
	verified atomic.Pointer[caller]
}

// Credential stores a client's access token. The token is not verified until the first
// request uses it.
func (s *Streams) Credential(text string) any { return &credential{text: text} }

// now returns the token's verification result at the current time.
func (c *credential) now(ctx context.Context, g *Gateway) *caller {
	result := c.verified.Load()
	if result == nil {
		result = &caller{credentials: &edgereelv1.Credentials{Token: c.text}}
		result.claims, result.err = g.verifyLimited(ctx, c.text)
		// A failure is not cached. The token may become valid, this node may learn its signing
		// key, or the limit on failures may have refused it.
		if result.err == nil || errors.Is(result.err, token.ErrExpired) {
			c.verified.Store(result)
		}
	}
	if result.err == nil && !g.cfg.Now().Before(result.claims.Expires) {
		expired := *result
		expired.err = token.ErrExpired
		return &expired
	}
	return result
}

// Serve answers one request.
func (s *Streams) Serve(ctx context.Context, r *play.Request) (play.Status, []byte) {
	held, ok := r.Credential.(*credential)
	if !ok {
		return play.StatusError, append(r.Out, s.Refuse(play.RefusedPanicked)...) // unreachable: Credential returns no other type
	}
	ctx, span := s.tracer.Start(r.Trace.In(ctx), spans.Gateway, trace.WithSpanKind(trace.SpanKindServer))
	defer span.End()
	ctx = traffic.With(ctx, traffic.OfPeer(r.Peer))
	ctx = context.WithValue(ctx, callerKey{}, held.now(ctx, s.g))
	body, err := api.ServeFrame(ctx, s.g.server, r.Method, r.Body, r.Out)
	if err != nil {
		return play.StatusError, api.AppendFrameError(r.Out, err)
	}
	return play.StatusOK, body
}

// Refuse counts an error raised by the stream server and returns its encoding.
func (s *Streams) Refuse(why play.Refusal) []byte {
	r := s.refusals[why]
	if s.g.cfg.Called != nil {
		s.g.cfg.Called()
	}
	s.g.cfg.Metrics.Refused(r.code, r.effect)
	return r.body
}
