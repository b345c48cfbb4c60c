package raftnet

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// prefaceMagic is the first byte of every stream.
	prefaceMagic = 0xE7
	wireVersion  = 1
	// wireCompressed replaces wireVersion on a stream whose requests are compressed.
	wireCompressed = 2
	frameHead      = 5
	// maxFrame is the maximum frame size in bytes. It is well above the few megabytes
	// of the largest AppendEntries request.
	maxFrame = 64 << 20
)

// Kinds of frames. The values are part of the wire format and must not change.
const (
	kindAppend   = 1
	kindVote     = 2
	kindPreVote  = 3
	kindSnapshot = 4
	kindTimeout  = 5
	kindAnswer   = 6

	kindHeartbeats         = 7
	kindHeartbeatResponses = 8

	kindOffer = 9
	kindPiece = 10
	kindEnd   = 11

	kindMaskedAppend = 12
)

var (
	errShort   = errors.New("message is too short")
	errTrailer = errors.New("trailing bytes after the message")
)

// refusal is an error that the peer returned.
type refusal string

func (r refusal) Error() string { return string(r) }

// message builds one frame. Its finish method fills in the frame header.
type message struct{ b []byte }

func newMessage(b []byte, kind byte) *message {
	return &message{b: append(b[:0], 0, 0, 0, 0, kind)}
}

func (m *message) uint(v uint64) { m.b = binary.AppendUvarint(m.b, v) }

func (m *message) bytes(p []byte) {
	m.uint(uint64(len(p)))
	m.b = append(m.b, p...)
}

func (m *message) bool(v bool) {
	if v {
		m.b = append(m.b, 1)
		return
	}
	m.b = append(m.b, 0)
}

func (m *message) header(h raft.RPCHeader) {
	m.uint(uint64(h.ProtocolVersion))
	m.bytes(h.ID)
	m.bytes(h.Addr)
}

func (m *message) finish() ([]byte, error) {
	n := len(m.b) - 4
	if n > maxFrame {
		return nil, fmt.Errorf("message of %d bytes exceeds %d", n, maxFrame)
	}
	binary.BigEndian.PutUint32(m.b, uint32(n))
	return m.b, nil
}

// body decodes a frame body. The slices that it returns alias the frame.
type body struct {
	b   []byte
	err error
}

func (r *body) uint() uint64 {
	v, n := binary.Uvarint(r.b)
	if r.err != nil || n <= 0 {
		r.fail(errShort)
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *body) fail(err error) {
	if r.err == nil {
		r.err = err
	}
	r.b = nil
}

// bytes reads a length-prefixed byte string. It returns nil for an empty string, as
// hashicorp/raft's own codec does.
func (r *body) bytes() []byte {
	n := r.uint()
	if r.err != nil || n > uint64(len(r.b)) {
		r.fail(errShort)
		return nil
	}
	if n == 0 {
		return nil
	}
	p := r.b[:n:n]
	r.b = r.b[n:]
	return p
}

func (r *body) bool() bool {
	if r.err != nil || len(r.b) == 0 || r.b[0] > 1 {
		r.fail(errShort)
		return false
	}
	v := r.b[0] == 1
	r.b = r.b[1:]
	return v
}

func (r *body) header() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersion(r.uint()), ID: r.bytes(), Addr: r.bytes()}
}

func (r *body) done() error {
	if r.err == nil && len(r.b) > 0 {
		r.err = errTrailer
	}
	return r.err
}

// encodeRequest encodes a request as a frame, reusing the buffer b. It omits the
// legacy fields that hashicorp/raft needs only for Raft protocol versions below 3.
func encodeRequest(b []byte, request any) ([]byte, error) {
	var m *message
	switch q := request.(type) {
	case *raft.AppendEntriesRequest:
		m = newMessage(b, kindAppend)
		m.append(q)
	case *maskedAppend:
		m = newMessage(b, kindMaskedAppend)
		m.maskedAppend(q)
	case *raft.RequestVoteRequest:
		m = newMessage(b, kindVote)
		m.header(q.RPCHeader)
		m.uint(q.Term)
		m.uint(q.LastLogIndex)
		m.uint(q.LastLogTerm)
		m.bool(q.LeadershipTransfer)
	case *raft.RequestPreVoteRequest:
		m = newMessage(b, kindPreVote)
		m.header(q.RPCHeader)
		m.uint(q.Term)
		m.uint(q.LastLogIndex)
		m.uint(q.LastLogTerm)
	case *raft.InstallSnapshotRequest:
		m = newMessage(b, kindSnapshot)
		m.snapshot(q)
	case *snapshotOffer:
		m = newMessage(b, kindOffer)
		m.snapshot(q.InstallSnapshotRequest)
	case *snapshotPiece:
		m = newMessage(b, kindPiece)
		m.piece(q)
	case *snapshotEnd:
		m = newMessage(b, kindEnd)
		m.snapshot(q.InstallSnapshotRequest)
		m.bytes(q.digest)
	case *raft.TimeoutNowRequest:
		m = newMessage(b, kindTimeout)
		m.header(q.RPCHeader)
	default:
		return nil, fmt.Errorf("cannot encode a %T", request)
	}
	return m.finish()
}

func (m *message) append(q *raft.AppendEntriesRequest) {
	m.header(q.RPCHeader)
	m.uint(q.Term)
	m.uint(q.PrevLogEntry)
	m.uint(q.PrevLogTerm)
	m.uint(q.LeaderCommitIndex)
	m.uint(uint64(len(q.Entries)))
	for _, l := range q.Entries {
		m.uint(l.Index)
		m.uint(l.Term)
		m.uint(uint64(l.Type))
		var at uint64
		if !l.AppendedAt.IsZero() {
			at = uint64(l.AppendedAt.UnixNano())
		}
		m.uint(at)
		m.bytes(l.Extensions)
		m.bytes(l.Data)
	}
}

// decodeRequest reads a request; its byte strings alias b.
func decodeRequest(kind byte, b []byte) (any, error) {
	r := &body{b: b}
	var request any
	switch kind {
	case kindAppend:
		request = r.append()
	case kindMaskedAppend:
		request = r.unmaskedAppend()
	case kindVote:
		request = &raft.RequestVoteRequest{
			RPCHeader: r.header(), Term: r.uint(), LastLogIndex: r.uint(), LastLogTerm: r.uint(), LeadershipTransfer: r.bool(),
		}
	case kindPreVote:
		request = &raft.RequestPreVoteRequest{RPCHeader: r.header(), Term: r.uint(), LastLogIndex: r.uint(), LastLogTerm: r.uint()}
	case kindSnapshot:
		request = r.snapshot()
	case kindOffer:
		request = &snapshotOffer{r.snapshot()}
	case kindPiece:
		request = r.piece()
	case kindEnd:
		request = &snapshotEnd{r.snapshot(), r.bytes()}
	case kindTimeout:
		request = &raft.TimeoutNowRequest{RPCHeader: r.header()}
	default:
		return nil, fmt.Errorf("unknown kind of message %d", kind)
	}
	if err := r.done(); err != nil {
		return nil, fmt.Errorf("read message of kind %d: %w", kind, err)
	}
	return request, nil
}

// leastEntry is the minimum encoded size of an entry.
const leastEntry = 6

func (r *body) append() *raft.AppendEntriesRequest {
	q := &raft.AppendEntriesRequest{
		RPCHeader: r.header(), Term: r.uint(), PrevLogEntry: r.uint(), PrevLogTerm: r.uint(), LeaderCommitIndex: r.uint(),
	}
	n := r.uint()
	if n > uint64(len(r.b)/leastEntry) {
		r.fail(errShort)
		return q
	}
	if n == 0 {
		return q
	}
	logs := make([]raft.Log, n)
	q.Entries = make([]*raft.Log, n)
	for i := range logs {
		l := &logs[i]
		l.Index, l.Term = r.uint(), r.uint()
		kind := r.uint()
		if kind > 255 {
			r.fail(fmt.Errorf("entry of type %d", kind))
		}
		l.Type = raft.LogType(kind)
		if at := r.uint(); at != 0 {
			l.AppendedAt = time.Unix(0, int64(at))
		}
		l.Extensions, l.Data = r.bytes(), r.bytes()
		q.Entries[i] = l
	}
	return q
}

// encodeAnswer encodes a response as a frame, reusing b. An error is sent as its text.
func encodeAnswer(b []byte, answer raft.RPCResponse) ([]byte, error) {
	m := newMessage(b, kindAnswer)
	text := ""
	if answer.Error != nil {
		text = answer.Error.Error()
		if text == "" {
			text = "unnamed error"
		}
	}
	m.bytes([]byte(text))
	switch a := answer.Response.(type) {
	case nil:
		m.b = append(m.b, 0)
	case *raft.AppendEntriesResponse:
		m.b = append(m.b, kindAppend)
		m.header(a.RPCHeader)
		m.uint(a.Term)
		m.uint(a.LastLog)
		m.bool(a.Success)
		m.bool(a.NoRetryBackoff)
	case *raft.RequestVoteResponse:
		m.b = append(m.b, kindVote)
		m.header(a.RPCHeader)
		m.uint(a.Term)
		m.bool(a.Granted)
	case *raft.RequestPreVoteResponse:
		m.b = append(m.b, kindPreVote)
		m.header(a.RPCHeader)
		m.uint(a.Term)
		m.bool(a.Granted)
	case *raft.InstallSnapshotResponse:
		m.b = append(m.b, kindSnapshot)
		m.header(a.RPCHeader)
		m.uint(a.Term)
		m.bool(a.Success)
	case *storedPieces:
		m.b = append(m.b, kindOffer)
		m.bytes(*a)
	case *raft.TimeoutNowResponse:
		m.b = append(m.b, kindTimeout)
		m.header(a.RPCHeader)
	default:
		return nil, fmt.Errorf("cannot encode a %T", answer.Response)
	}
	return m.finish()
}

// decodeAnswer decodes a response into answer. remote is the error that the peer
// returned. err is set if b is not a valid response of the expected type.
func decodeAnswer(b []byte, answer any) (remote, err error) {
	r := &body{b: b}
	if text := r.bytes(); len(text) > 0 {
		remote = refusal(text)
	}
	if len(r.b) == 0 {
		r.fail(errShort)
		return nil, r.err
	}
	kind := r.b[0]
	r.b = r.b[1:]
	want := byte(0)
	switch a := answer.(type) {
	case *raft.AppendEntriesResponse:
		if want = kindAppend; kind == want {
			*a = raft.AppendEntriesResponse{RPCHeader: r.header(), Term: r.uint(), LastLog: r.uint(), Success: r.bool(), NoRetryBackoff: r.bool()}
		}
	case *raft.RequestVoteResponse:
		if want = kindVote; kind == want {
			*a = raft.RequestVoteResponse{RPCHeader: r.header(), Term: r.uint(), Granted: r.bool()}
		}
	case *raft.RequestPreVoteResponse:
		if want = kindPreVote; kind == want {
			*a = raft.RequestPreVoteResponse{RPCHeader: r.header(), Term: r.uint(), Granted: r.bool()}
		}
	case *raft.InstallSnapshotResponse:
		if want = kindSnapshot; kind == want {
			*a = raft.InstallSnapshotResponse{RPCHeader: r.header(), Term: r.uint(), Success: r.bool()}
		}
	case *storedPieces:
		if want = kindOffer; kind == want {
			*a = r.bytes()
		}
	case *raft.TimeoutNowResponse:
		if want = kindTimeout; kind == want {
			*a = raft.TimeoutNowResponse{RPCHeader: r.header()}
		}
	}
	if kind != want && (kind != 0 || remote == nil) {
		return nil, fmt.Errorf("answer of kind %d instead of %d", kind, want)
	}
	if err := r.done(); err != nil {
		return nil, fmt.Errorf("read answer: %w", err)
	}
	return remote, nil
}

// readFrame reads one frame into a new buffer, because decoded entries keep referring
// to it.
func readFrame(r io.Reader) (kind byte, b []byte, err error) {
	var head [frameHead]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, err
	}
	n := binary.BigEndian.Uint32(head[:])
	if n == 0 || n > maxFrame {
		return 0, nil, fmt.Errorf("frame of %d bytes", n)
	}
	b = make([]byte, n-1)
	if _, err := io.ReadFull(r, b); err != nil {
		return 0, nil, fmt.Errorf("read frame: %w", err)
	}
	return head[4], b, nil
}

// isHeartbeat reports whether a request is a heartbeat, using the criteria of
// hashicorp/raft.
func isHeartbeat(request any) bool {
	q, ok := request.(*raft.AppendEntriesRequest)
	return ok && q.Term != 0 && q.PrevLogEntry == 0 && q.PrevLogTerm == 0 && len(q.Entries) == 0 && q.LeaderCommitIndex == 0
}
