package play

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Version is the version of the frame format. It is separate from the version in the
// ALPN name.
const Version = 1

// A stream is a sequence of frames in both directions:
//
//	frame: length(4, big-endian, of what follows) type(1) payload
//
// Numbers in payloads are uvarints in their shortest form, flags are bytes, and
// a field marked "rest" extends to the end of the frame.
//
//	client to node
//	0x01 hello    version(1) token(rest)                  first frame, token of credential 0
//	0x02 auth     credential token(rest)                  binds, or rebinds, a credential
//	0x03 request  id method credential budgetMS flags(1) [trace(25)] body(rest)
//	0x04 cancel   id                                      the caller gave up
//	0x61 standby                                          until the next request, a full node may close the connection
//	node to client
//	0x11 welcome  version(1) maxRequest maxInFlight maxCredentials
//	0x12 answer   id status(1) body(rest)
//	0x13 goaway   reason(1)                               send no more requests
//
// Request IDs increase. A budgetMS of 0 means no timeout. Flag 1 means that trace
// follows: trace id (16), span id (8), flags (1) of W3C's trace context.
//
// Types 0x40 to 0x5f are reserved for server push, and 0x60 to 0x7f for
// additions either side may ignore: a receiver skips a type of both ranges that
// it does not know. Any other unknown type ends the stream, as does every frame
// that is malformed.
const (
	typeHello   = 0x01
	typeAuth    = 0x02
	typeRequest = 0x03
	typeCancel  = 0x04
	typeWelcome = 0x11
	typeAnswer  = 0x12
	typeGoaway  = 0x13
	typeStandby = 0x61

	firstIgnorable = 0x40
	lastIgnorable  = 0x7f
)

const (
	flagTrace = 1

	lengthBytes = 4
	traceBytes  = 25
	// headBytes is the maximum size of a request or response frame without its body.
	headBytes = 1 + 4*binary.MaxVarintLen64 + 1 + traceBytes
	// maxTokenBytes bounds a token on the wire.
	maxTokenBytes = 4 << 10
)

// Status indicates whether a response body is a result or an error.
type Status byte

// The statuses of a response.
const (
	// StatusOK means that the body is the response message.
	StatusOK Status = 0
	// StatusError means that the body is an error. Its encoding is up to the Handler
	// and the caller.
	StatusError Status = 1
)

// Reason is the reason in a goaway frame.
type Reason byte

// The reasons of a goaway.
const (
	// ReasonDraining means that the node is shutting down.
	ReasonDraining Reason = 0
	// ReasonIdle means that the stream was unused for too long.
	ReasonIdle Reason = 1
	// ReasonVersion means that the node does not speak the hello's version.
	ReasonVersion Reason = 2
	// ReasonOverload means that the node has too many streams.
	ReasonOverload Reason = 3
)

func (r Reason) String() string {
	switch r {
	case ReasonDraining:
		return "the node is draining"
	case ReasonIdle:
		return "the stream was idle"
	case ReasonVersion:
		return "the node does not speak this version"
	case ReasonOverload:
		return "the node has too many streams"
	}
	return fmt.Sprintf("reason %d", byte(r))
}

// errMalformed is returned for a frame that violates the format.
var errMalformed = errors.New("malformed frame")

type requestFrame struct {
	id         uint64
	method     uint32
	credential uint32
	budgetMS   uint32
	trace      Trace
	body       []byte
}

type welcomeFrame struct {
	version                                 byte
	maxRequest, maxInFlight, maxCredentials uint32
}

// begin starts a frame by appending a placeholder for its length, followed by its
// type. The end function later fills in the length.
func begin(b []byte, kind byte) []byte { return append(b, 0, 0, 0, 0, kind) }

func end(b []byte, start int) []byte {
	binary.BigEndian.PutUint32(b[start:], uint32(len(b)-start-lengthBytes))
	return b
}

func appendHello(b []byte, version byte, token string) []byte {
	start := len(b)
	return end(append(append(begin(b, typeHello), version), token...), start)
}

func appendStandby(b []byte) []byte { return end(begin(b, typeStandby), len(b)) }

func appendAuth(b []byte, credential uint32, token string) []byte {
	start := len(b)
	return end(append(binary.AppendUvarint(begin(b, typeAuth), uint64(credential)), token...), start)
}

func appendRequest(b []byte, r *requestFrame) []byte {
	start := len(b)
	b = binary.AppendUvarint(begin(b, typeRequest), r.id)
	b = binary.AppendUvarint(b, uint64(r.method))
	b = binary.AppendUvarint(b, uint64(r.credential))
	b = binary.AppendUvarint(b, uint64(r.budgetMS))
	if r.trace == (Trace{}) {
		b = append(b, 0)
	} else {
		b = append(b, flagTrace)
		b = append(b, r.trace.TraceID[:]...)
		b = append(b, r.trace.SpanID[:]...)
		b = append(b, r.trace.Flags)
	}
	return end(append(b, r.body...), start)
}

func appendCancel(b []byte, id uint64) []byte {
	start := len(b)
	return end(binary.AppendUvarint(begin(b, typeCancel), id), start)
}

func appendWelcome(b []byte, w welcomeFrame) []byte {
	start := len(b)
	b = append(begin(b, typeWelcome), w.version)
	b = binary.AppendUvarint(b, uint64(w.maxRequest))
	b = binary.AppendUvarint(b, uint64(w.maxInFlight))
	return end(binary.AppendUvarint(b, uint64(w.maxCredentials)), start)
}

func appendAnswer(b []byte, id uint64, status Status, body []byte) []byte {
	start := len(b)
	b = append(binary.AppendUvarint(begin(b, typeAnswer), id), byte(status))
	return end(append(b, body...), start)
}

func appendGoaway(b []byte, reason Reason) []byte {
	start := len(b)
	return end(append(begin(b, typeGoaway), byte(reason)), start)
}

// fields decodes the fields of a frame's payload in order, and records whether one was
// invalid.
type fields struct {
	rest []byte
	bad  bool
}

func (f *fields) take(n int) []byte {
	if f.bad || len(f.rest) < n {
		f.bad = true
		return nil
	}
	taken := f.rest[:n]
	f.rest = f.rest[n:]
	return taken
}

func (f *fields) octet() byte {
	if b := f.take(1); b != nil {
		return b[0]
	}
	return 0
}

func (f *fields) number() uint64 {
	value, n := binary.Uvarint(f.rest)
	// Reject non-minimal varints, so that every frame has exactly one encoding.
	if f.bad || n <= 0 || n > 1 && f.rest[n-1] == 0 {
		f.bad = true
		return 0
	}
	f.rest = f.rest[n:]
	return value
}

func (f *fields) small() uint32 {
	value := f.number()
	if value > 1<<32-1 {
		f.bad = true
	}
	return uint32(value)
}

// done returns an error if any field was invalid. rest specifies whether trailing
// bytes are allowed.
func (f *fields) done(kind string, rest bool) error {
	if f.bad || !rest && len(f.rest) > 0 {
		return fmt.Errorf("read %s: %w", kind, errMalformed)
	}
	return nil
}

func parseHello(payload []byte) (version byte, token string, err error) {
	f := fields{rest: payload}
	version = f.octet()
	if version == Version && len(f.rest) > maxTokenBytes {
		f.bad = true
	}
	return version, string(f.rest), f.done("hello", true)
}

func parseAuth(payload []byte) (credential uint32, token string, err error) {
	f := fields{rest: payload}
	credential = f.small()
	if len(f.rest) > maxTokenBytes {
		f.bad = true
	}
	return credential, string(f.rest), f.done("auth", true)
}

// parseRequest parses a request frame. The body aliases payload.
func parseRequest(payload []byte) (r requestFrame, err error) {
	f := fields{rest: payload}
	r = requestFrame{id: f.number(), method: f.small(), credential: f.small(), budgetMS: f.small()}
	switch f.octet() {
	case 0:
	case flagTrace:
		copy(r.trace.TraceID[:], f.take(len(r.trace.TraceID)))
		copy(r.trace.SpanID[:], f.take(len(r.trace.SpanID)))
		r.trace.Flags = f.octet()
		f.bad = f.bad || r.trace == (Trace{})
	default:
		f.bad = true
	}
	r.body = f.rest
	return r, f.done("request", true)
}

func parseCancel(payload []byte) (id uint64, err error) {
	f := fields{rest: payload}
	id = f.number()
	return id, f.done("cancel", false)
}

func parseWelcome(payload []byte) (w welcomeFrame, err error) {
	f := fields{rest: payload}
	w = welcomeFrame{version: f.octet(), maxRequest: f.small(), maxInFlight: f.small(), maxCredentials: f.small()}
	if w.version != Version || w.maxRequest == 0 || w.maxInFlight == 0 || w.maxCredentials == 0 {
		f.bad = true
	}
	return w, f.done("welcome", false)
}

// parseAnswer parses a response frame. The body aliases payload.
func parseAnswer(payload []byte) (id uint64, status Status, body []byte, err error) {
	f := fields{rest: payload}
	id, status = f.number(), Status(f.octet())
	if status > StatusError {
		f.bad = true
	}
	return id, status, f.rest, f.done("answer", true)
}

func parseGoaway(payload []byte) (Reason, error) {
	f := fields{rest: payload}
	reason := Reason(f.octet())
	return reason, f.done("goaway", false)
}
