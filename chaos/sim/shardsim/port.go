package shardsim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const (
	exchangeTimeout = 2 * time.Second
	// installTimeout is the RPC timeout for snapshots, which are sent as one message.
	installTimeout = time.Minute
	inFlight       = 4
	// repeatedWithin is the maximum delay of a duplicated message.
	repeatedWithin = 3 * time.Second
)

var errUnreachable = errors.New("no response")

// port is the simulated Raft transport of one shard on one node. A restarted node gets
// new ports.
type port struct {
	network *network
	at      address
	gate    *gate // shut while the node is frozen
	calls   chan raft.RPC
	beat    atomic.Pointer[func(raft.RPC)]

	closing sync.Once
	closed  chan struct{}
}

var (
	_ raft.Transport   = (*port)(nil)
	_ raft.WithPreVote = (*port)(nil)
	_ raft.WithClose   = (*port)(nil)
)

func newPort(w *network, at address, g *gate) *port {
	p := &port{network: w, at: at, gate: g, calls: make(chan raft.RPC), closed: make(chan struct{})}
	w.plug(p)
	return p
}

func (p *port) Close() error {
	p.closing.Do(func() {
		p.network.unplug(p)
		close(p.closed)
	})
	return nil
}

// Inject delivers a request to this replica as if a peer had sent it.
func (p *port) Inject(ctx context.Context, rpc raft.RPC) error {
	select {
	case p.calls <- rpc:
		return nil
	case <-p.closed:
		return raft.ErrTransportShutdown
	case <-ctx.Done():
		return fmt.Errorf("hand a request to this replica: %w", ctx.Err())
	}
}

func (p *port) Consumer() <-chan raft.RPC                                  { return p.calls }
func (p *port) LocalAddr() raft.ServerAddress                              { return raft.ServerAddress(p.at.node) }
func (p *port) EncodePeer(_ raft.ServerID, addr raft.ServerAddress) []byte { return []byte(addr) }
func (p *port) DecodePeer(b []byte) raft.ServerAddress                     { return raft.ServerAddress(b) }
func (p *port) SetHeartbeatHandler(handle func(raft.RPC))                  { p.beat.Store(&handle) }
func (p *port) AppendEntriesPipeline(_ raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	return newPipe(p, string(target)), nil
}

func (p *port) AppendEntries(_ raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	return exchange(p, target, cloneAppend(args), nil, resp)
}

func (p *port) RequestVote(_ raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	request := *args
	return exchange(p, target, &request, nil, resp)
}

func (p *port) RequestPreVote(_ raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	request := *args
	return exchange(p, target, &request, nil, resp)
}

func (p *port) TimeoutNow(_ raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	request := *args
	return exchange(p, target, &request, nil, resp)
}

func (p *port) InstallSnapshot(_ raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	body, err := io.ReadAll(data)
	if err != nil {
		return fmt.Errorf("read snapshot: %w", err)
	}
	request := *args
	return exchange(p, target, &request, body, resp)
}

// cloneAppend copies a request so that the receiver shares no entries with the sender.
func cloneAppend(args *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	c := *args
	c.Entries = make([]*raft.Log, len(args.Entries))
	for i, l := range args.Entries {
		entry := *l
		entry.Data, entry.Extensions = slices.Clone(l.Data), slices.Clone(l.Extensions)
		c.Entries[i] = &entry
	}
	return &c
}

// exchange sends a request and waits for the response. Snapshots have a longer timeout
// than other requests. However, a snapshot that the network drops fails after the
// ordinary timeout, as an idle connection would in a real cluster.
func exchange[T any](p *port, target raft.ServerAddress, request any, body []byte, resp *T) error {
	limit := exchangeTimeout
	var lost chan struct{}
	if body != nil {
		limit, lost = installTimeout, make(chan struct{})
	}
	answered := make(chan raft.RPCResponse, 1)
	p.network.carried.Go(func() {
		p.carry(string(target), request, body, answered)
		if body != nil && len(answered) == 0 && pause(exchangeTimeout, p.closed) {
			close(lost)
		}
	})
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case r := <-answered:
		return take(r, resp)
	case <-timer.C:
		return errUnreachable
	case <-lost:
		return errUnreachable
	case <-p.closed:
		return raft.ErrTransportShutdown
	}
}

func take[T any](r raft.RPCResponse, resp *T) error {
	if r.Error != nil {
		return r.Error
	}
	answer, ok := r.Response.(*T)
	if !ok {
		return fmt.Errorf("unexpected response type %T", r.Response)
	}
	*resp = *answer
	return nil
}

// carry delivers a request and its response, unless the network drops one of them.
func (p *port) carry(to string, request any, body []byte, answered chan<- raft.RPCResponse) {
	if !p.gate.pass(p.closed) {
		return
	}
	delay, arrives, twice := p.network.trip(p.at.shard, p.at.node, to, request)
	if !arrives || !pause(delay, nil) {
		return
	}
	if twice && body == nil {
		p.network.carried.Go(func() {
			pause(repeatedWithin*time.Duration(delay.Microseconds()%97)/97, nil)
			if q := p.receiver(to); q != nil {
				q.serve(again(request), nil)
			}
		})
	}
	q := p.receiver(to)
	if q == nil {
		return
	}
	if r, ok := q.serve(request, body); ok {
		p.carryBack(q, r, answered)
	}
}

// again copies a request for duplicate delivery.
func again(request any) any {
	if a, ok := request.(*raft.AppendEntriesRequest); ok {
		return cloneAppend(a)
	}
	return request
}

// receiver returns the destination's port, or nil if the link is cut or the node is
// down. It blocks while the node is frozen.
func (p *port) receiver(to string) *port {
	if !p.network.arrives(p.at.node, to) {
		return nil
	}
	q := p.network.port(address{p.at.shard, to})
	if q == nil || !q.gate.pass(q.closed) {
		return nil
	}
	return q
}

// serve passes a request to the replica and waits for its response.
func (p *port) serve(request any, body []byte) (raft.RPCResponse, bool) {
	answer, ok := p.hand(request, body)
	if !ok {
		return raft.RPCResponse{}, false
	}
	return p.hear(answer)
}

// hand blocks until the replica accepts the request, and returns the response channel.
func (p *port) hand(request any, body []byte) (<-chan raft.RPCResponse, bool) {
	answer := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: request, RespChan: answer}
	if body != nil {
		rpc.Reader = bytes.NewReader(body)
	}
	if handle := p.beat.Load(); handle != nil && isHeartbeat(request) {
		(*handle)(rpc)
		return answer, true
	}
	select {
	case p.calls <- rpc:
		return answer, true
	case <-p.closed:
		return nil, false
	}
}

func (p *port) hear(answer <-chan raft.RPCResponse) (raft.RPCResponse, bool) {
	select {
	case r := <-answer:
		return r, p.gate.pass(p.closed)
	case <-p.closed:
		return raft.RPCResponse{}, false
	}
}

// carryBack delivers a response. Responses are never duplicated, because a duplicate
// would have no effect. A response in transit still arrives if its sender dies.
func (p *port) carryBack(q *port, r raft.RPCResponse, answered chan<- raft.RPCResponse) {
	if !q.gate.pass(q.closed) {
		return
	}
	delay, arrives, _ := p.network.trip(p.at.shard, q.at.node, p.at.node, r.Response)
	if !arrives || !pause(delay, nil) || !p.network.arrives(q.at.node, p.at.node) || !p.gate.pass(p.closed) {
		return
	}
	answered <- r
}

// isHeartbeat recognizes heartbeats in the same way as the Raft library.
func isHeartbeat(request any) bool {
	a, ok := request.(*raft.AppendEntriesRequest)
	return ok && a.Term != 0 && a.PrevLogEntry == 0 && a.PrevLogTerm == 0 && len(a.Entries) == 0 && a.LeaderCommitIndex == 0
}
