package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// StrictCodecs returns the server's codecs, which reject requests with unknown fields.
// A limit or mode that a client sets must never be silently ignored. JSON responses
// include scalar fields with zero values, so a win of zero appears as "0".
//
// Clients use Connect's lenient default codecs, because a newer node may return fields
// that they do not know.
func StrictCodecs() []connect.Codec {
	text := connectproto.NewJSONCodec()
	text.UnmarshalOptions.DiscardUnknown = false
	text.MarshalOptions.EmitDefaultValues = true
	return []connect.Codec{
		strictBinary{connectproto.NewBinaryCodec()},
		strictJSON{text},
	}
}

// malformed is the error for a request that cannot be decoded.
type malformed struct {
	code string
	text string
}

func (m *malformed) Error() string { return m.text }

type strictJSON struct{ *connectproto.JSONCodec }

// UnmarshalRead decodes a JSON request. Its error identifies the unknown field, the
// badly formatted integer or the position of the syntax error.
func (c strictJSON) UnmarshalRead(_ context.Context, src io.Reader, message any) error {
	target, ok := message.(proto.Message)
	if !ok {
		return fmt.Errorf("%w: got %T", connectproto.ErrNotProtoMessage, message)
	}
	data, err := io.ReadAll(src)
	if err != nil {
		return err // a transport error, not a malformed message
	}
	if err := c.UnmarshalOptions.Unmarshal(data, target); err != nil {
		// protojson errors start with "proto:" and a space character that deliberately
		// varies between builds.
		text := strings.TrimLeft(strings.TrimPrefix(err.Error(), "proto:"), " \u00a0")
		if strings.Contains(text, "unknown field") {
			return &malformed{code: "unknown_field", text: text}
		}
		return &malformed{code: codeMalformed, text: text}
	}
	if req, ok := target.(*edgereelv1.SetBrandRequest); ok {
		noteEmptyValues(req, data)
	}
	return checkIntegers(data, target.ProtoReflect().Descriptor())
}

// noteEmptyValues records what a valid JSON request has removed explicitly.
func noteEmptyValues(req *edgereelv1.SetBrandRequest, data []byte) {
	if req.GetJackpots() != nil && displayNameKey.Match(data) {
		req.Jackpots.RemoveDisplayNames = true
	}
	var body struct{ Profile, Catalogue, Jackpots map[string]any }
	_ = json.Unmarshal(data, &body) // it has been decoded once already
	req.AllowRemoval = slices.Concat(req.AllowRemoval, KeysTurnedOff(body.Profile), KeysTurnedOff(body.Catalogue), keysTurnedOff("jackpots/", body.Jackpots["pools"]))
}

// displayNameKey finds a tier's display name even if it is empty, which the decoded message cannot show.
var displayNameKey = regexp.MustCompile(`[{,]\s*"display(Name|_name)"\s*:`)

type strictBinary struct{ *connectproto.BinaryCodec }

func (c strictBinary) UnmarshalRead(ctx context.Context, src io.Reader, message any) error {
	reads := &readErrors{Reader: src}
	if err := c.BinaryCodec.UnmarshalRead(ctx, reads, message); err != nil {
		if reads.err != nil {
			return err
		}
		return &malformed{code: codeMalformed, text: "not a protobuf message of this type"}
	}
	if message, ok := message.(proto.Message); ok {
		return refuseUnknown(message.ProtoReflect())
	}
	return nil
}

// refuseUnknown returns an error if message has an unknown field at any depth. It
// skips map fields, which no request has.
func refuseUnknown(message protoreflect.Message) error {
	if len(message.GetUnknown()) > 0 {
		return &malformed{
			code: "unknown_field",
			text: fmt.Sprintf("%s has a field this node does not know", message.Descriptor().FullName()),
		}
	}
	var err error
	message.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case field.Message() == nil || field.IsMap():
		case field.IsList():
			for i := 0; err == nil && i < value.List().Len(); i++ {
				err = refuseUnknown(value.List().Get(i).Message())
			}
		default:
			err = refuseUnknown(value.Message())
		}
		return err == nil
	})
	return err
}

// readErrors records read errors, so that a transport failure is not reported as a
// malformed message.
type readErrors struct {
	io.Reader

	err error
}

func (r *readErrors) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		r.err = err
	}
	return n, err
}
