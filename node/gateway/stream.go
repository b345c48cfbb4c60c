package gateway

import (
	"context"
	"errors"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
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
	once sync.Once
	said caller
	// expired is the result to use once the token has expired.
	expired caller
}

// Credential stores a client's access token. The token is not verified until the first
// request uses it.
func (s *Streams) Credential(text string) any { return &credential{text: text} }

// now returns the token's verification result at the current time.
func (c *credential) now(g *Gateway) *caller {
	c.once.Do(func() {
		c.said.claims, c.said.err = g.cfg.Keys.Verify(c.text)
		c.said.credentials = &edgereelv1.Credentials{Token: c.text}
		c.expired = caller{claims: c.said.claims, err: token.ErrExpired, credentials: c.said.credentials}
	})
	switch {
	case errors.Is(c.said.err, token.ErrNotYetValid), errors.Is(c.said.err, token.ErrForged): // the token may become valid, or this node may learn its signing key
		claims, err := g.cfg.Keys.Verify(c.text)
		return &caller{claims: claims, err: err, credentials: c.said.credentials}
	case c.said.err == nil && !g.cfg.Now().Before(c.said.claims.Expires):
		return &c.expired
	}
	return &c.said
}

// Serve answers one request.
func (s *Streams) Serve(ctx context.Context, r *play.Request) (play.Status, []byte) {
	held, ok := r.Credential.(*credential)
	if !ok {
		return play.StatusError, append(r.Out, s.Refuse(play.RefusedPanicked)...) // unreachable: Credential returns no other type
	}
	ctx, span := s.tracer.Start(r.Trace.In(ctx), "gateway", trace.WithSpanKind(trace.SpanKindServer))
	defer span.End()
	ctx = context.WithValue(ctx, callerKey{}, held.now(s.g))
	body, err := api.ServeFrame(ctx, s.g.server, r.Method, r.Body, r.Out)
	if err != nil {
		return play.StatusError, api.AppendFrameError(r.Out, err)
	}
	return play.StatusOK, body
}

// Refuse counts an error raised by the stream server and returns its encoding.
func (s *Streams) Refuse(why play.Refusal) []byte {
	r := s.refusals[why]
	s.g.cfg.Metrics.Refused(r.code, r.effect)
	return r.body
}
