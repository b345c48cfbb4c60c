package gateway

import (
	"context"
	"errors"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/transport/play"
)

// Streams answers the requests of play streams by the very procedures, tokens,
// rates and refusals that HTTP meets. It is immutable.
type Streams struct {
	g        *Gateway
	tracer   trace.Tracer
	refusals map[play.Refusal]refused
}

// refused is a refusal in its form on the wire and as the metrics count it.
type refused struct {
	body         []byte
	code, effect string
}

var _ play.Handler = (*Streams)(nil)

// Streams makes the handler of play streams; tracer makes a span of each
// request, as the handler around [Gateway.Handler] does.
func (g *Gateway) Streams(tracer trace.Tracer) *Streams {
	s := &Streams{g: g, tracer: tracer, refusals: map[play.Refusal]refused{}}
	for why, err := range refusals() {
		detail := api.DetailOf(err)
		s.refusals[why] = refused{body: api.AppendFrameError(nil, err), code: detail.GetCode(), effect: api.EffectWord(detail.GetEffect())}
	}
	return s
}

// refusals are the errors a stream gives itself.
func refusals() map[play.Refusal]error {
	return map[play.Refusal]error{
		play.RefusedOverload: api.RefuseFor(50*time.Millisecond, "overloaded", "too many requests at once"),
		play.RefusedTooLarge: api.Refuse("request_too_large", "the request is larger than this node reads"),
		play.RefusedPanicked: api.Refuse("internal", "the node could not say what became of the request"),
	}
}

// credential is a token named on a stream. It is verified once, by the first
// request under it; whether it is still valid is asked at every request.
type credential struct {
	text string
	once sync.Once
	said caller
	// expired is what the token says after its time.
	expired caller
}

// Credential takes a token in; verifying it waits for the first request.
func (s *Streams) Credential(text string) any { return &credential{text: text} }

// now is what the token says at this moment.
func (c *credential) now(g *Gateway) *caller {
	c.once.Do(func() {
		c.said.claims, c.said.err = g.cfg.Keys.Verify(c.text)
		c.expired = caller{claims: c.said.claims, err: token.ErrExpired}
	})
	switch {
	case errors.Is(c.said.err, token.ErrNotYetValid), errors.Is(c.said.err, token.ErrForged): // its time or its key may come
		claims, err := g.cfg.Keys.Verify(c.text)
		return &caller{claims: claims, err: err}
	case c.said.err == nil && !g.cfg.Now().Before(c.said.claims.Expires):
		return &c.expired
	}
	return &c.said
}

// Serve answers one request.
func (s *Streams) Serve(ctx context.Context, r *play.Request) (play.Status, []byte) {
	held, ok := r.Credential.(*credential)
	if !ok {
		return play.StatusError, append(r.Out, s.Refuse(play.RefusedPanicked)...) // no stream hands over another type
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

// Refuse is the body of a refusal of the stream's own.
func (s *Streams) Refuse(why play.Refusal) []byte {
	r := s.refusals[why]
	s.g.cfg.Metrics.Refused(r.code, r.effect)
	return r.body
}
