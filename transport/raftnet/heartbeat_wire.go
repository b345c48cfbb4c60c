package raftnet

import (
	"bytes"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
)

// maxBatch is the most heartbeats in one batch. A cluster has fewer groups.
const maxBatch = 512

// groupHeartbeat holds the fields that are set in a heartbeat.
type groupHeartbeat struct {
	group  uint32
	term   uint64
	header raft.RPCHeader
}

// changedHeader writes a header only if it differs from the last one, so that the
// heartbeats of over a hundred groups fit into a packet.
func (m *message) changedHeader(last *raft.RPCHeader, h raft.RPCHeader) {
	changed := h.ProtocolVersion != last.ProtocolVersion || !bytes.Equal(h.ID, last.ID) || !bytes.Equal(h.Addr, last.Addr)
	if m.bool(changed); changed {
		m.header(h)
		*last = h
	}
}

func (r *body) changedHeader(last *raft.RPCHeader) raft.RPCHeader {
	if r.bool() {
		*last = r.header()
	}
	return *last
}

func readBody(from io.Reader, want byte) *body {
	kind, b, err := readFrame(from)
	if err == nil && kind != want {
		return &body{err: fmt.Errorf("message of kind %d instead of %d", kind, want)}
	}
	return &body{b: b, err: err}
}

func encodeHeartbeats(b []byte, batch []*pendingHeartbeat) ([]byte, error) {
	m := newMessage(b, kindHeartbeats)
	var last raft.RPCHeader
	for _, p := range batch {
		m.uint(uint64(p.group))
		m.uint(p.term)
		m.changedHeader(&last, p.header)
	}
	return m.finish()
}

func readHeartbeats(from io.Reader) (batch []groupHeartbeat, err error) {
	r := readBody(from, kindHeartbeats)
	var last raft.RPCHeader
	for len(r.b) > 0 && len(batch) < maxBatch {
		batch = append(batch, groupHeartbeat{uint32(min(r.uint(), HeartbeatGroup)), r.uint(), r.changedHeader(&last)})
	}
	return batch, r.done()
}

// encodeHeartbeatResponses encodes a batch's responses, with nil for a declined heartbeat.
func encodeHeartbeatResponses(b []byte, responses []*raft.AppendEntriesResponse) ([]byte, error) {
	m := newMessage(b, kindHeartbeatResponses)
	var last raft.RPCHeader
	for _, a := range responses {
		if m.bool(a != nil); a != nil {
			m.changedHeader(&last, a.RPCHeader)
			m.uint(a.Term)
			m.uint(a.LastLog)
			m.bool(a.Success)
		}
	}
	return m.finish()
}

func readHeartbeatResponses(from io.Reader, count int) ([]*raft.AppendEntriesResponse, error) {
	r := readBody(from, kindHeartbeatResponses)
	responses := make([]*raft.AppendEntriesResponse, count)
	var last raft.RPCHeader
	for i := range responses {
		if r.bool() {
			responses[i] = &raft.AppendEntriesResponse{RPCHeader: r.changedHeader(&last), Term: r.uint(), LastLog: r.uint(), Success: r.bool()}
		}
	}
	return responses, r.done()
}
