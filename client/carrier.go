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
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
)

// carrier is the connect.Transport for one node. It uses the node's play stream if that
// is available and supports the procedure, and HTTP otherwise.
type carrier struct {
	http connect.Transport
	mode Stream
	lane *lane // nil if play streams are unavailable
	// leaving is called when the node is draining, and busy when its stream is nearly
	// full.
	leaving, busy func()
	buffers       *sync.Pool
}

var _ connect.Transport = (*carrier)(nil)

// NewClientStream chooses between the play stream and HTTP for one attempt.
func (c *carrier) NewClientStream(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
	method := uint32(0)
	if c.lane != nil && spec.StreamType == connect.StreamTypeUnary {
		method = api.FrameMethod(spec.Procedure)
	}
	if method == 0 {
		return c.overHTTP(ctx, spec)
	}
	a := attemptOf(ctx)
	stream, err := c.lane.connect(ctx, a)
	switch {
	case stream != nil:
		if stream.Busy() {
			c.busy()
		}
		return &frameCall{carrier: c, ctx: ctx, spec: spec, stream: stream, method: method, attempt: a}, nil
	case errors.Is(err, errDrained):
		return nil, c.drained()
	case c.lane.mayUseHTTP(a):
	case isBusy(err):
		return nil, notAdmitted(err)
	default:
		a.sure.Store(true)
		return nil, err
	}
	return c.overHTTP(ctx, spec)
}

var errNoStream = errors.New("no play stream to the node is open")

// drained returns the error that a draining node would send, without contacting it.
func (c *carrier) drained() error {
	c.leaving()
	return errors.Join(errNotAsked, api.RefuseWithHint(codeDraining, "Retry on another node.", "the node is stopping"))
}

// notAdmitted returns the error for an attempt whose connection a node has refused.
func notAdmitted(err error) error {
	return errors.Join(errNotAsked, api.Refuse(codeOverloaded, "%v", err))
}

// errNotAsked marks an attempt that was not sent because another node should be used.
var errNotAsked = errors.New("request not sent")

func (c *carrier) overHTTP(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
	if a := attemptOf(ctx); a.token != "" {
		if info, ok := connect.CallInfoForClientContext(ctx); ok {
			info.RequestHeader().Set("Authorization", "Bearer "+a.token)
		}
	}
	return c.http.NewClientStream(ctx, spec)
}

// attempt holds the token and delivery status of one attempt. The caller sets the
// first five fields. The transport sets the other fields, which the caller reads afterwards.
type attempt struct {
	token      string
	isPlayer   bool
	background bool        // no caller waits for the response
	standby    bool        // the request only keeps a standby open
	receiving  func()      // if set, is called as a successful HTTP response arrives
	sure       atomic.Bool // the request was definitely not sent
	resent     atomic.Bool // HTTP repeated a request that may yet arrive over the stream
	streamed   atomic.Bool // the response came over a play stream
	// refused is set if the node has refused the HTTP connection.
	refused atomic.Pointer[transport.HTTPError]
}

// attemptKey is the context key for the *attempt.
type attemptKey struct{}

// attemptOf returns the attempt stored in ctx, or an empty attempt if there is none.
func attemptOf(ctx context.Context) *attempt {
	if a, ok := ctx.Value(attemptKey{}).(*attempt); ok {
		return a
	}
	return &attempt{}
}

// frameCall is one attempt over a play stream. Send only stores the request, and
// Receive does the round trip. It is not safe for concurrent use.
type frameCall struct {
	carrier *carrier
	ctx     context.Context
	spec    connect.Spec
	stream  *play.Client
	method  uint32
	attempt *attempt
	request proto.Message
	over    bool
	http    connect.ClientStream // set only after falling back to HTTP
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

// Receive sends the request and waits for the response.
func (f *frameCall) Receive(message any) error {
	if f.over {
		return io.EOF
	}
	f.over = true
	response, ok := message.(proto.Message)
	if !ok {
		return fmt.Errorf("receive %T: not a protobuf message", message)
	}
	// One pooled object holds both the request buffer and the response buffer.
	buffer := f.carrier.buffers.Get().(*frameBuffer)
	defer f.carrier.buffers.Put(buffer)
	var err error
	if buffer.request, err = (proto.MarshalOptions{}).MarshalAppend(buffer.request[:0], f.request); err != nil {
		f.attempt.sure.Store(true)
		return fmt.Errorf("encode the request: %w", err)
	}
	watched, w := f.carrier.lane.watch(f.ctx)
	do := f.stream.Do
	if f.attempt.standby {
		do = f.stream.KeepAlive
	}
	status, body, err := do(watched, f.method, f.attempt.token, play.TraceOf(f.ctx), buffer.request, buffer.answer[:0])
	w.stop()
	if err != nil && errors.Is(context.Cause(watched), errUDPBlocked) {
		f.attempt.resent.Store(true)
		return f.overHTTP(response)
	}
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

// frameBuffer holds the reusable buffers for one attempt.
type frameBuffer struct{ request, answer []byte }

// failed handles an attempt that got no response. If the request was definitely not
// sent, because the stream is closed or the request is too large, it falls back to
// HTTP.
func (f *frameCall) failed(err error, response proto.Message) error {
	var failure *play.Error
	if !errors.As(err, &failure) || failure.Sent {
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
	return f.overHTTP(response)
}

func (f *frameCall) overHTTP(response proto.Message) (err error) {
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
