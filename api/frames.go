package api

import (
	"context"
	"fmt"
	"io"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// ServeFrame dispatches one play stream request to the server and appends the response
// to out. It behaves like an HTTP call: the request is decoded strictly, the
// interceptors run, and every error states whether the request may have been applied.
// The server must have been passed to [Handler].
func ServeFrame(ctx context.Context, server *connect.Server, method uint32, request, out []byte) ([]byte, error) {
	procedure := FrameProcedure(method)
	if procedure == "" {
		procedure = fmt.Sprintf("method %d", method) // never registered, so the unknown-procedure handler responds
	}
	stream := &frameStream{request: request, out: out}
	if err := server.Call(ctx, procedure, &connect.CallInfo{Protocol: "play", Codec: connect.CodecNameProto}, stream); err != nil {
		return nil, err
	}
	return stream.out, nil
}

// frameStream adapts one unary call to connect.ServerStream.
type frameStream struct {
	request, out []byte
	received     bool
}

func (s *frameStream) Receive(message any) error {
	if s.received {
		return io.EOF
	}
	s.received = true
	typed, ok := message.(proto.Message)
	if !ok {
		return fmt.Errorf("receive %T: not a protobuf message", message)
	}
	if err := proto.Unmarshal(s.request, typed); err != nil {
		return &malformed{code: codeMalformed, text: "not a protobuf message of this type"}
	}
	return refuseUnknown(typed.ProtoReflect())
}

func (*frameStream) SendHeaders() error { return nil }

func (s *frameStream) Send(message any) error {
	typed, ok := message.(proto.Message)
	if !ok {
		return fmt.Errorf("send %T: not a protobuf message", message)
	}
	var err error
	if s.out, err = (proto.MarshalOptions{}).MarshalAppend(s.out, typed); err != nil {
		return fmt.Errorf("encode the response: %w", err)
	}
	return nil
}

// AppendFrameError appends the play stream encoding of err to out. Nodes use the same
// encoding for errors of forwarded calls.
func AppendFrameError(out []byte, err error) []byte {
	encoded, marshalErr := (proto.MarshalOptions{}).MarshalAppend(out, ToForwarded(err, ""))
	if marshalErr != nil {
		// Encoding fails only on invalid UTF-8. The client treats an empty error as
		// having the effect unknown, which is safe.
		return out
	}
	return encoded
}

// FrameError decodes an error written by AppendFrameError. If body cannot be decoded,
// the effect is unknown.
func FrameError(body []byte) error {
	var packed edgereelv1.ForwardedError
	if err := proto.Unmarshal(body, &packed); err != nil {
		return connect.NewError(connect.CodeInternal, "the node's error could not be read").WithCause(err)
	}
	return FromForwarded(&packed)
}
