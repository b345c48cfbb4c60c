package raftnet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/transport/internal/opened"
)

// Config configures a Transport.
type Config struct {
	// Stream opens and accepts connections to the group's other replicas. The
	// Transport closes it.
	Stream raft.StreamLayer
	// Timeout limits a dial, and the wait for the response to a vote or a heartbeat.
	Timeout time.Duration
	// StallTimeout limits the time in which entries or a snapshot make no progress. It defaults
	// to Timeout, and can be much longer if Stream closes the connections to a dead peer.
	StallTimeout time.Duration
	// Compress allows compression on links to distant peers. The sizes of compressed messages
	// depend on their content, so leave it off if entries hold secrets that Hooks does not find.
	Compress bool
	// SpoolDir holds a snapshot while it arrives. The default is the temporary directory.
	SpoolDir string
	// Hooks may be nil. It is a pointer so that a Config stays comparable.
	Hooks *Hooks
	// MaxInFlight limits the AppendEntries requests on a pipeline that await a
	// response. It also limits how many requests the server reads ahead. The minimum
	// is 2. A pipeline to a distant peer is longer.
	MaxInFlight int
	Logger      *slog.Logger
	// Heartbeats, if set, is shared by the node's groups, and Group is this group's number.
	Heartbeats *Heartbeats
	Group      uint32
}

// Hooks are a Transport's optional callbacks.
type Hooks struct {
	// Secrets returns the start and end of each secret in a command, in order. They are masked
	// before compression. The command must have random bytes before its first secret.
	Secrets func(command []byte) [][2]int
	// SpoolRoom is called before each write to SpoolDir, and returns an error if the disk is too full.
	SpoolRoom func() error
}

const (
	readBuffer = 64 << 10
	// spareStreams is the number of idle streams kept per replica for reuse.
	spareStreams = 3
	// keptFrame is the largest buffer a stream keeps between two messages.
	keptFrame = 1 << 20
)

// Errors of a transport.
var (
	ErrClosed       = errors.New("raft transport is closed")
	errPipelineDown = errors.New("pipeline is closed")
)

// Transport is a raft.Transport with pre-votes and pipelines. The mutex guards
// spares, streams, heartbeat and isClosed.
type Transport struct {
	cfg      Config
	consumer chan raft.RPC
	router   router // nil if cfg.Stream has no lanes
	spool    spool
	ctx      context.Context
	cancel   context.CancelFunc
	closed   <-chan struct{}
	work     sync.WaitGroup

	mu        sync.Mutex
	heartbeat func(raft.RPC)
	spares    map[raft.ServerAddress][]*stream
	streams   opened.Set[net.Conn]
	isClosed  bool
}

var (
	_ raft.Transport   = (*Transport)(nil)
	_ raft.WithPreVote = (*Transport)(nil)
	_ raft.WithClose   = (*Transport)(nil)
)

// New creates a transport and immediately starts accepting connections from
// cfg.Stream.
func New(cfg Config) *Transport {
	t := newTransport(cfg)
	t.work.Go(func() { t.accept(t.serve) })
	return t
}

func newTransport(cfg Config) *Transport {
	cfg.MaxInFlight = max(cfg.MaxInFlight, 2)
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	cfg.StallTimeout = cmp.Or(cfg.StallTimeout, cfg.Timeout)
	cfg.Hooks = cmp.Or(cfg.Hooks, &Hooks{})
	t := &Transport{
		cfg: cfg, consumer: make(chan raft.RPC), spares: map[raft.ServerAddress][]*stream{},
		spool: spool{dir: cfg.SpoolDir, room: cfg.Hooks.SpoolRoom, turn: make(chan struct{}, 1)},
	}
	t.router, _ = cfg.Stream.(router)
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.closed = t.ctx.Done()
	return t
}

// Consumer returns the requests of other replicas.
func (t *Transport) Consumer() <-chan raft.RPC { return t.consumer }

// Inject hands this replica a request as if another one had sent it.
func (t *Transport) Inject(ctx context.Context, rpc raft.RPC) error {
	select {
	case t.consumer <- rpc:
		return nil
	case <-t.closed:
		return ErrClosed
	case <-ctx.Done():
		return fmt.Errorf("hand a request to this replica: %w", ctx.Err())
	}
}

// LocalAddr returns this replica's address.
func (t *Transport) LocalAddr() raft.ServerAddress {
	return raft.ServerAddress(t.cfg.Stream.Addr().String())
}

// EncodePeer encodes an address for use in messages.
func (t *Transport) EncodePeer(_ raft.ServerID, addr raft.ServerAddress) []byte { return []byte(addr) }

// DecodePeer is the inverse of EncodePeer.
func (t *Transport) DecodePeer(b []byte) raft.ServerAddress { return raft.ServerAddress(b) }

// SetHeartbeatHandler sets a handler for heartbeats, which then bypass the Consumer
// channel.
func (t *Transport) SetHeartbeatHandler(fn func(raft.RPC)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.heartbeat = fn
}

// Close closes every stream and waits for the transport's goroutines to exit. It is
// idempotent.
func (t *Transport) Close() error {
	t.mu.Lock()
	if t.isClosed {
		t.mu.Unlock()
		t.work.Wait()
		return nil
	}
	t.isClosed = true
	conns := t.streams.All()
	t.spares = nil
	t.mu.Unlock()
	t.AcceptBatchedHeartbeats(nil)
	t.cancel()
	err := t.cfg.Stream.Close()
	for _, c := range conns {
		_ = c.Close()
	}
	t.work.Wait()
	t.spool.close()
	return err //nolint:wrapcheck // the stream layer's own error
}

// own registers a stream for Close to close. It returns false if Close has been
// called.
func (t *Transport) own(c net.Conn) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isClosed {
		return false
	}
	t.streams.Add(c)
	return true
}

func (t *Transport) drop(c net.Conn) {
	t.mu.Lock()
	t.streams.Remove(c)
	t.mu.Unlock()
	_ = c.Close()
}

// spare returns an idle stream to a replica, or nil.
func (t *Transport) spare(target raft.ServerAddress) *stream {
	t.mu.Lock()
	defer t.mu.Unlock()
	spares := t.spares[target]
	if len(spares) == 0 {
		return nil
	}
	t.spares[target] = spares[:len(spares)-1]
	return spares[len(spares)-1]
}

// keep returns an idle stream to the pool, or closes it if the pool is full.
func (t *Transport) keep(target raft.ServerAddress, s *stream) {
	t.mu.Lock()
	if !t.isClosed && len(t.spares[target]) < spareStreams {
		t.spares[target] = append(t.spares[target], s)
		t.mu.Unlock()
		return
	}
	t.mu.Unlock()
	t.drop(s.conn)
}

// begin sends a request on a pooled or new stream. A pooled stream may have been
// closed by a restart of the peer or an idle timeout, so begin tries another stream if
// the write fails. Without that retry, a lost vote request could force another
// election.
func (t *Transport) begin(target raft.ServerAddress, request any, timeout time.Duration) (*stream, error) {
	for {
		s := t.spare(target)
		fresh := s == nil
		if fresh {
			var err error
			if s, err = t.dial(target, route{}); err != nil {
				return nil, err
			}
		}
		s.timeout = timeout
		err := s.send(request)
		if err == nil {
			return s, nil
		}
		t.drop(s.conn)
		if fresh {
			return nil, err
		}
	}
}

// call sends a request on an exclusive stream and waits for the response.
func (t *Transport) call(target raft.ServerAddress, request, answer any, timeout time.Duration) error {
	s, err := t.begin(target, request, timeout)
	if err != nil {
		return err
	}
	failed, err := s.receive(answer, timeout)
	if failed {
		t.drop(s.conn)
		return err
	}
	t.keep(target, s)
	return err
}

// AppendEntries sends one request and waits for its response.
func (t *Transport) AppendEntries(_ raft.ServerID, target raft.ServerAddress, q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) error {
	if len(q.Entries) == 0 {
		return t.call(target, q, a, t.cfg.Timeout)
	}
	r, size := t.route(target), 0
	for _, entry := range q.Entries {
		size += len(entry.Data)
	}
	switch {
	case !r.distant:
		return t.call(target, q, a, t.cfg.StallTimeout)
	case size > pieceBytes:
		return t.callPooled(t.ctx, target, r, q, a)
	}
	return t.callRouted(target, r, q, a)
}

// RequestVote asks a replica for its vote.
func (t *Transport) RequestVote(_ raft.ServerID, target raft.ServerAddress, q *raft.RequestVoteRequest, a *raft.RequestVoteResponse) error {
	t.route(target) // connects the lane that this replica needs if it wins
	return t.call(target, q, a, t.cfg.Timeout)
}

// RequestPreVote asks a replica whether it would vote.
func (t *Transport) RequestPreVote(_ raft.ServerID, target raft.ServerAddress, q *raft.RequestPreVoteRequest, a *raft.RequestPreVoteResponse) error {
	return t.call(target, q, a, t.cfg.Timeout)
}

// TimeoutNow makes a replica start an election.
func (t *Transport) TimeoutNow(_ raft.ServerID, target raft.ServerAddress, q *raft.TimeoutNowRequest, a *raft.TimeoutNowResponse) error {
	return t.call(target, q, a, t.cfg.Timeout)
}
