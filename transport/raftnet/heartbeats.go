package raftnet

import (
	"bufio"
	"math"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// HeartbeatGroup is the group number that is reserved for the streams of [Heartbeats].
const HeartbeatGroup = math.MaxUint32

// Heartbeats carries the heartbeats of all of a node's groups, in batches on one
// stream per peer. The receiver responds to a batch without waiting for any group. It
// declines the heartbeats that a group cannot acknowledge immediately, and the sender
// repeats those on that group's own stream. A peer that does not accept the shared stream
// gets all its heartbeats that way.
//
// The mutex guards the maps, and each link's ready, queue and due.
type Heartbeats struct {
	streams *Transport // used only to dial, accept and close streams

	mu     sync.Mutex
	links  map[raft.ServerAddress]*heartbeatLink
	groups map[uint32]func(*raft.AppendEntriesRequest) *raft.AppendEntriesResponse
}

// NewHeartbeats starts accepting batches from layer, which Close closes. timeout limits
// one batch and its response, and must be positive.
func NewHeartbeats(layer raft.StreamLayer, timeout time.Duration) *Heartbeats {
	h := &Heartbeats{
		streams: newTransport(Config{Stream: layer, Timeout: timeout}),
		links:   map[raft.ServerAddress]*heartbeatLink{},
		groups:  map[uint32]func(*raft.AppendEntriesRequest) *raft.AppendEntriesResponse{},
	}
	h.streams.work.Go(func() { h.streams.accept(h.serve) })
	return h
}

// Close closes the shared streams and waits for their goroutines.
func (h *Heartbeats) Close() error { return h.streams.Close() }

// AcceptBatchedHeartbeats sets the handler for this group's heartbeats in batches. The
// handler must not block. It returns nil to decline a heartbeat.
func (t *Transport) AcceptBatchedHeartbeats(acknowledge func(*raft.AppendEntriesRequest) *raft.AppendEntriesResponse) {
	if h := t.cfg.Heartbeats; h != nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.groups[t.cfg.Group] = acknowledge
	}
}

// BatchHeartbeat sends a heartbeat in the next batch, which leaves no later than due,
// and waits for the response. It calls wanted just before sending; wanted must not block.
// If it returns false, the heartbeat was not delivered, and the caller can send it with
// AppendEntries.
func (t *Transport) BatchHeartbeat(target raft.ServerAddress, due time.Time, wanted func() bool, q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) (sent bool, err error) {
	if t.cfg.Heartbeats == nil {
		return false, nil
	}
	p := &pendingHeartbeat{groupHeartbeat: groupHeartbeat{t.cfg.Group, q.Term, q.RPCHeader}, wanted: wanted, done: make(chan struct{})}
	if !t.cfg.Heartbeats.enqueue(target, due, p) {
		return false, nil
	}
	select {
	case <-p.done:
	case <-t.closed:
		return false, nil
	}
	if p.response != nil {
		*a = *p.response
	}
	return p.response != nil || p.err != nil, p.err
}

// serve responds to a peer's batches until the stream fails.
func (h *Heartbeats) serve(conn net.Conn) {
	defer h.streams.drop(conn)
	r, err := readPreface(bufio.NewReader(conn))
	if err != nil {
		return
	}
	var frame []byte
	for {
		batch, err := readHeartbeats(r)
		if err != nil {
			return
		}
		responses := make([]*raft.AppendEntriesResponse, len(batch))
		for i, beat := range batch {
			h.mu.Lock()
			acknowledge := h.groups[beat.group]
			h.mu.Unlock()
			if acknowledge != nil {
				responses[i] = acknowledge(&raft.AppendEntriesRequest{RPCHeader: beat.header, Term: beat.term})
			}
		}
		if frame, err = encodeHeartbeatResponses(frame, responses); err != nil {
			return
		}
		setDeadline(conn.SetWriteDeadline, h.streams.cfg.Timeout)
		if _, err := conn.Write(frame); err != nil {
			return
		}
	}
}
