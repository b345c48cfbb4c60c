package api

import (
	"context"
	"fmt"
	"io"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// ServeFrame answers one request of a play stream by the procedures registered
// with server, whose interceptors hold as they do over HTTP: strictly read, with
// an effect in every error. It appends the response to out. The server must
// have been given to [Handler].
func ServeFrame(ctx context.Context, server *connect.Server, method uint32, request, out []byte) ([]byte, error) {
	procedure := FrameProcedure(method)
	if procedure == "" {
		procedure = fmt.Sprintf("method %d", method) // nobody registers this: the unknown handler answers
	}
	stream := &frameStream{request: request, out: out}
	if err := server.Call(ctx, procedure, &connect.CallInfo{Protocol: "play", Codec: connect.CodecNameProto}, stream); err != nil {
		return nil, err
	}
	return stream.out, nil
}

// frameStream is one unary call as a connect server sees it.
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

// AppendFrameError appends what a play stream says of an error; it is the form
// nodes forward errors in.
func AppendFrameError(out []byte, err error) []byte {
	encoded, marshalErr := (proto.MarshalOptions{}).MarshalAppend(out, ToForwarded(err, ""))
	if marshalErr != nil {
		// Only text that is not UTF-8 cannot be encoded. An empty error reads as
		// unknown: the safe side.
		return out
	}
	return encoded
}

// FrameError is the error AppendFrameError wrote. What cannot be read is of
// unknown effect.
func FrameError(body []byte) error {
	var packed edgereelv1.ForwardedError
	if err := proto.Unmarshal(body, &packed); err != nil {
		return connect.NewError(connect.CodeInternal, "the node's error could not be read").WithCause(err)
	}
	return FromForwarded(&packed)
}
