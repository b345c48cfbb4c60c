package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/transport/play"
)

// carrier brings the attempts for one node there: over its play stream where it
// has one and the procedure is carried, over HTTP otherwise.
type carrier struct {
	http connect.Transport
	mode Stream
	lane *lane // nil where no stream can be opened
	// leaving is told that the node stops, busy that its stream may soon be full.
	leaving, busy func()
	buffers       *sync.Pool
}

var _ connect.Transport = (*carrier)(nil)

// NewClientStream chooses the way of one attempt.
func (c *carrier) NewClientStream(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
	method := uint32(0)
	if c.lane != nil && spec.StreamType == connect.StreamTypeUnary {
		method = api.FrameMethod(spec.Procedure)
	}
	if method == 0 {
		return c.overHTTP(ctx, spec)
	}
	a := attemptOf(ctx)
	stream, wait, err := c.lane.get(a.token)
	if wait != nil {
		if err = c.lane.wait(ctx, wait); err != nil {
			a.sure.Store(true)
			return nil, errors.Join(errNoStream, err)
		}
		stream, _, err = c.lane.get(a.token)
	}
	switch {
	case stream != nil:
		if stream.Busy() {
			c.busy()
		}
		return &frameCall{carrier: c, ctx: ctx, spec: spec, stream: stream, method: method, attempt: a}, nil
	case errors.Is(err, errDrained):
		return nil, c.drained()
	case c.mode == StreamOnly:
		a.sure.Store(true)
		return nil, errors.Join(errNoStream, err)
	}
	return c.overHTTP(ctx, spec)
}

var errNoStream = errors.New("the node has no play stream now")

// drained is what a node that stops would say, without asking it.
func (c *carrier) drained() error {
	c.leaving()
	return errors.Join(errNotAsked, api.RefuseWithHint(codeDraining, "Ask another node.", "the node is stopping"))
}

// errNotAsked is of an attempt that ended before its node was asked, because
// another one should be.
var errNotAsked = errors.New("not asked")

func (c *carrier) overHTTP(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
	if a := attemptOf(ctx); a.token != "" {
		if info, ok := connect.CallInfoForClientContext(ctx); ok {
			info.RequestHeader().Set("Authorization", "Bearer "+a.token)
		}
	}
	return c.http.NewClientStream(ctx, spec)
}

// attempt is one sending of a call: its token, and what became of it. The
// token is set before, the rest is written on its way and read after it.
type attempt struct {
	token    string
	sure     atomic.Bool // the request surely never left
	streamed atomic.Bool // it went over a play stream
}

// attemptKey finds the *attempt in its context.
type attemptKey struct{}

// attemptOf is never nil: a call outside of an attempt has one without a token.
func attemptOf(ctx context.Context) *attempt {
	if a, ok := ctx.Value(attemptKey{}).(*attempt); ok {
		return a
	}
	return &attempt{}
}

// frameCall is one attempt over a play stream. Its request waits for Receive,
// which does the round trip. It belongs to one goroutine.
type frameCall struct {
	carrier *carrier
	ctx     context.Context
	spec    connect.Spec
	stream  *play.Client
	method  uint32
	attempt *attempt
	request proto.Message
	over    bool
	http    connect.ClientStream // after falling back, else nil
}

func (*frameCall) SendHeaders() error { return nil }
func (*frameCall) CloseSend() error   { return nil }

func (f *frameCall) Send(message any) error {
	typed, ok := message.(proto.Message)
	if !ok {
		return fmt.Errorf("send %T: not a protobuf message", message)
	}
	f.request = typed
	return nil
}

// Receive sends the request and waits for its answer.
func (f *frameCall) Receive(message any) error {
	if f.over {
		return io.EOF
	}
	f.over = true
	response, ok := message.(proto.Message)
	if !ok {
		return fmt.Errorf("receive %T: not a protobuf message", message)
	}
	// Two halves of one piece of memory: the request, then the answer.
	buffer := f.carrier.buffers.Get().(*frameBuffer)
	defer f.carrier.buffers.Put(buffer)
	var err error
	if buffer.request, err = (proto.MarshalOptions{}).MarshalAppend(buffer.request[:0], f.request); err != nil {
		f.attempt.sure.Store(true)
		return fmt.Errorf("encode the request: %w", err)
	}
	status, body, err := f.stream.Do(f.ctx, f.method, f.attempt.token, play.TraceOf(f.ctx), buffer.request, buffer.answer[:0])
	if err != nil {
		return f.failed(err, response)
	}
	buffer.answer = body
	f.attempt.streamed.Store(true)
	if status != play.StatusOK {
		return api.FrameError(body)
	}
	f.carrier.lane.succeeded(f.stream)
	if err := proto.Unmarshal(body, response); err != nil {
		return fmt.Errorf("read the response: %w", err)
	}
	return nil
}

// frameBuffer is pooled memory of one attempt.
type frameBuffer struct{ request, answer []byte }

// failed decides about an attempt without an answer. One that surely was not
// sent, because the stream is gone or the request too large for it, goes over
// HTTP instead.
func (f *frameCall) failed(err error, response proto.Message) error {
	var failure *play.Error
	if !errors.As(err, &failure) || failure.Sent {
		if f.ctx.Err() != nil {
			f.carrier.lane.silent(f.stream)
		}
		return err
	}
	f.attempt.sure.Store(true)
	switch {
	case f.ctx.Err() != nil:
		return err
	case f.stream.Draining():
		return f.carrier.drained()
	case f.carrier.mode == StreamOnly:
		return err
	}
	f.attempt.sure.Store(false)
	if f.http, err = f.carrier.overHTTP(f.ctx, f.spec); err != nil {
		return err
	}
	if err := f.http.Send(f.request); err != nil {
		return err
	}
	if err := f.http.CloseSend(); err != nil {
		return err
	}
	return f.http.Receive(response)
}

func (f *frameCall) Close() error {
	if f.http != nil {
		return f.http.Close()
	}
	return nil
}
