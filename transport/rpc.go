package transport

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"go.opentelemetry.io/otel/propagation"

	"github.com/edgereel/edgereel/internal/stall"
)

// Handler handles one call from a verified peer. ctx carries the caller's trace and
// deadline, and is canceled if the caller cancels or the connection closes. The caller
// receives an error's text, and also its code if it is a *CodeError.
type Handler func(ctx context.Context, peer Identity, method string, body []byte) ([]byte, error)

// Error codes set by the transport. The first four mean that the handler was not
// started, except that CodeTooLarge is also used for an oversized response.
const (
	CodeOverloaded = "overloaded"
	CodeTooLarge   = "too_large"
	CodeMalformed  = "malformed"
	CodeNoHandler  = "no_handler"
	// CodeDeadline means that the caller's deadline or cancellation stopped the
	// handler. The outcome is unknown.
	CodeDeadline = "deadline"
	// CodeInternal is used if a handler returns an error that is not a *CodeError.
	CodeInternal = "internal"
)

// CodeError is a handler's error with a code that callers can act on.
type CodeError struct {
	Code string
	Err  error
}

func (e *CodeError) Error() string { return e.Code + ": " + e.Err.Error() }
func (e *CodeError) Unwrap() error { return e.Err }

// CallError describes a failed call.
type CallError struct {
	Node, Method string
	// Sent is false if no byte of the request was written, so the peer cannot have
	// received it.
	Sent bool
	// Answered is true when the peer replied; Code and Text are its response.
	Answered bool
	// Refused is true when the peer replied that its handler was not started.
	Refused    bool
	Code, Text string
	Err        error // local cause, nil when Answered
}

func (e *CallError) Error() string {
	call := fmt.Sprintf("call %s on node %s", e.Method, e.Node)
	switch {
	case e.Answered:
		return fmt.Sprintf("%s: %s: %s", call, e.Code, e.Text)
	case !e.Sent:
		return fmt.Sprintf("%s: not sent: %v", call, e.Err)
	default:
		return fmt.Sprintf("%s: sent, outcome unknown: %v", call, e.Err)
	}
}

func (e *CallError) Unwrap() error { return e.Err }

// NotExecuted reports whether the peer's handler definitely did not run. A false
// result does not prove that it ran: the outcome may be unknown because no response
// arrived or the error code is CodeDeadline.
func (e *CallError) NotExecuted() bool { return !e.Sent || e.Refused }

// RPCConfig describes one side of the calls between nodes.
type RPCConfig struct {
	Mesh *Mesh
	// Handler serves peers' calls; nil refuses them.
	Handler Handler
	// MaxBodyBytes limits the size of a request or response body. The default is 4
	// MiB.
	MaxBodyBytes int
	// MaxInFlight limits the calls served concurrently for all peers. Further calls
	// are rejected. The default is 4096.
	MaxInFlight int
	// MaxCallTime is the handler's timeout for calls without a deadline, and how long a peer
	// may stall while it sends a request or receives a response. The default is 30 s.
	MaxCallTime time.Duration
	// TransferMethods lists the methods with large bodies. Their calls are spread over separate
	// connections, so that they do not delay other calls.
	TransferMethods []string
	// Logger is optional. If nil, nothing is logged.
	Logger *slog.Logger
}

// RPC makes and serves calls between nodes over the protocol edgereel-rpc/1. Each call
// uses its own stream. The fields are immutable, and the slots channel counts the
// running handlers.
type RPC struct {
	cfg   RPCConfig
	slots chan struct{}
	trace propagation.TraceContext
	lanes *transferLanes
}

// NewRPC returns an RPC and registers it to serve calls on the mesh's endpoint. An RPC
// has no Close method, because closing the endpoint cancels its handlers and waits for
// them.
func NewRPC(cfg RPCConfig) (*RPC, error) {
	if cfg.Mesh == nil {
		return nil, errors.New("open rpc: Mesh is required")
	}
	setDefault(&cfg.MaxBodyBytes, 4<<20)
	setDefault(&cfg.MaxInFlight, 4096)
	setDefault(&cfg.MaxCallTime, 30*time.Second)
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	r := &RPC{cfg: cfg, slots: make(chan struct{}, cfg.MaxInFlight), lanes: newTransferLanes(cfg.Mesh, ALPNRPC, transferConnections)}
	cfg.Mesh.cfg.Endpoint.Handle(ALPNRPC, func(ctx context.Context, conn *Conn) { conn.serveStreams(ctx, r.answer) })
	return r, nil
}

// Call sends a request to a node and waits for the response until ctx is done. Every
// error is a *CallError.
func (r *RPC) Call(ctx context.Context, node, method string, body []byte) ([]byte, error) {
	fail := func(sent bool, err error) ([]byte, error) {
		return nil, &CallError{Node: node, Method: method, Sent: sent, Err: err}
	}
	if len(body) > r.cfg.MaxBodyBytes {
		return fail(false, fmt.Errorf("body of %d bytes, at most %d: %w", len(body), r.cfg.MaxBodyBytes, errFrameTooLarge))
	}
	req := &rpcRequest{method: method, headers: map[string]string{}, body: body}
	r.trace.Inject(ctx, propagation.MapCarrier(req.headers))
	stream, err := r.open(ctx, node, method)
	if err != nil {
		return fail(false, err)
	}
	defer func() { _ = stream.Close() }()
	// An abandoned call resets its stream, which ends the handler's context.
	defer context.AfterFunc(ctx, func() { stream.Abort(codeDone) })()
	if deadline, ok := ctx.Deadline(); ok {
		// Send a relative timeout, which clock skew does not affect.
		req.timeout = max(time.Millisecond, time.Until(deadline))
	}
	message, err := req.encode()
	if err != nil {
		return fail(false, err)
	}
	if err := ctx.Err(); err != nil {
		return fail(false, err)
	}
	resp, err := exchange(ctx, stream, message, r.cfg.MaxBodyBytes)
	if err != nil {
		return fail(true, errors.Join(ctx.Err(), err))
	}
	if resp.status != statusOK {
		return nil, resp.failure(node, method)
	}
	return resp.body, nil
}

func (r *RPC) open(ctx context.Context, node, method string) (*Stream, error) {
	if slices.Contains(r.cfg.TransferMethods, method) {
		return r.lanes.open(ctx, node)
	}
	conn, err := r.cfg.Mesh.Conn(ctx, node, ALPNRPC)
	if err != nil {
		return nil, err
	}
	return conn.OpenStream(ctx)
}

// exchange writes a request and reads the response. It reads even if the write fails,
// because a peer can send a rejection and stop reading before the whole request has
// been written.
func exchange(ctx context.Context, stream *Stream, message []byte, maxBody int) (*rpcResponse, error) {
	moved := func() { stall.Progress(ctx) }
	_, writeErr := stall.Writer(stream, moved).Write(message)
	if writeErr == nil {
		writeErr = stream.CloseWrite()
	}
	resp, err := readResponse(stall.Reader(stream, moved), maxBody)
	if err != nil {
		return nil, errors.Join(writeErr, err)
	}
	return resp, nil
}

func (r *RPC) answer(stream *Stream) {
	defer func() { _ = stream.Close() }()
	select {
	case r.slots <- struct{}{}:
		defer func() { <-r.slots }()
	default:
		r.reply(stream, &rpcResponse{status: statusRefused, code: CodeOverloaded, text: "too many calls at once"})
		return
	}
	extend := func() { _ = stream.SetReadDeadline(time.Now().Add(r.cfg.MaxCallTime)) }
	extend()
	req, err := readRequest(stall.Reader(stream, extend), r.cfg.MaxBodyBytes)
	if err != nil {
		code := CodeMalformed
		if errors.Is(err, errFrameTooLarge) {
			code = CodeTooLarge
		}
		r.reply(stream, &rpcResponse{status: statusRefused, code: code, text: err.Error()})
		return
	}
	if r.cfg.Handler == nil {
		r.reply(stream, &rpcResponse{status: statusRefused, code: CodeNoHandler, text: "this node serves no calls"})
		return
	}
	r.reply(stream, r.run(stream, req))
}

func (r *RPC) run(stream *Stream, req *rpcRequest) *rpcResponse {
	timeout := r.cfg.MaxCallTime
	if req.timeout > 0 {
		timeout = req.timeout
	}
	ctx, cancel := context.WithTimeout(stream.Context(), timeout)
	defer cancel()
	ctx = r.trace.Extract(ctx, propagation.MapCarrier(req.headers))
	body, err := r.cfg.Handler(ctx, stream.Peer(), req.method, req.body)
	if err == nil && len(body) > r.cfg.MaxBodyBytes {
		// The handler has already run, so the response must not claim that the call
		// was not executed.
		err = &CodeError{Code: CodeTooLarge, Err: fmt.Errorf("response of %d bytes, at most %d", len(body), r.cfg.MaxBodyBytes)}
	}
	if err == nil {
		return &rpcResponse{status: statusOK, body: body}
	}
	return failed(err)
}

// failed converts a handler's error to a response.
func failed(err error) *rpcResponse {
	resp := &rpcResponse{status: statusFailed, code: CodeInternal, text: err.Error()}
	var coded *CodeError
	switch {
	case errors.As(err, &coded):
		resp.code, resp.text = coded.Code, coded.Err.Error()
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		resp.code = CodeDeadline
	}
	return resp
}

// failure converts an error response to a CallError.
func (r *rpcResponse) failure(node, method string) *CallError {
	return &CallError{
		Node: node, Method: method, Sent: true, Answered: true, Refused: r.status == statusRefused, Code: r.code, Text: r.text,
	}
}

// EncodeFailure encodes a handler's error as an RPC response, for calls that package
// trunk carries. ReadFailure decodes it.
func EncodeFailure(err error) []byte { return failed(err).encode() }

// EncodeRefusal encodes the response to a call whose handler was not started.
func EncodeRefusal(code, text string) []byte {
	return (&rpcResponse{status: statusRefused, code: code, text: text}).encode()
}

// ReadFailure decodes the output of EncodeFailure or EncodeRefusal.
func ReadFailure(node, method string, answer []byte) *CallError {
	resp, err := readResponse(bytes.NewReader(answer), 0)
	if err != nil {
		return &CallError{Node: node, Method: method, Sent: true, Err: err}
	}
	return resp.failure(node, method)
}

func (r *RPC) reply(stream *Stream, resp *rpcResponse) {
	extend := func() { _ = stream.SetWriteDeadline(time.Now().Add(r.cfg.MaxCallTime)) }
	if _, err := stall.Writer(stream, extend).Write(resp.encode()); err != nil {
		r.cfg.Logger.Debug("failed to send an RPC response", "peer", stream.Peer().Node, "error", err)
	}
}
