package raftnet

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/transport/opened"
)

// Config configures a Transport.
type Config struct {
	// Stream opens and accepts connections to the group's other replicas. The
	// Transport closes it.
	Stream raft.StreamLayer
	// Timeout limits one request and its response. Snapshots get more time in
	// proportion to their size.
	Timeout time.Duration
	// MaxInFlight limits the AppendEntries requests on a pipeline that await a
	// response. It also limits how many requests the server reads ahead. The minimum
	// is 2.
	MaxInFlight int
	Logger      *slog.Logger
	// Heartbeats, if set, is shared by the node's groups, and Group is this group's number.
	Heartbeats *Heartbeats
	Group      uint32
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
	closed   chan struct{}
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
	return &Transport{
		cfg: cfg, consumer: make(chan raft.RPC), closed: make(chan struct{}),
		spares: map[raft.ServerAddress][]*stream{},
	}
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
	close(t.closed)
	err := t.cfg.Stream.Close()
	for _, c := range conns {
		_ = c.Close()
	}
	t.work.Wait()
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

// stream is the dialing side of one stream. One goroutine writes to it and one
// reads from it.
type stream struct {
	conn net.Conn
	r    *bufio.Reader
	buf  []byte // reused by the writer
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

// dial returns a new stream to a replica.
func (t *Transport) dial(target raft.ServerAddress) (*stream, error) {
	conn, err := t.cfg.Stream.Dial(target, t.cfg.Timeout)
	if err != nil {
		return nil, err //nolint:wrapcheck // names the group and the node already
	}
	if !t.own(conn) {
		_ = conn.Close()
		return nil, ErrClosed
	}
	s := &stream{conn: conn, r: bufio.NewReader(conn)}
	t.setDeadline(conn.SetWriteDeadline, t.cfg.Timeout)
	if _, err := conn.Write([]byte{prefaceMagic, wireVersion}); err != nil {
		t.drop(conn)
		return nil, fmt.Errorf("begin a stream to %s: %w", target, err)
	}
	return s, nil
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

func (t *Transport) setDeadline(set func(time.Time) error, after time.Duration) {
	if after > 0 {
		_ = set(time.Now().Add(after))
	}
}

// send writes one request.
func (s *stream) send(request any) error {
	frame, err := encodeRequest(s.buf, request)
	if err != nil {
		return err
	}
	if s.buf = frame; cap(frame) > keptFrame {
		s.buf = nil
	}
	if _, err := s.conn.Write(frame); err != nil {
		return fmt.Errorf("send request: %w", err)
	}
	return nil
}

// receive reads the response to the oldest request. failed reports that the stream is
// no longer usable.
func (s *stream) receive(answer any) (failed bool, err error) {
	kind, b, err := readFrame(s.r)
	switch {
	case err != nil:
		return true, fmt.Errorf("receive response: %w", err)
	case kind != kindAnswer:
		return true, fmt.Errorf("receive response: unexpected message kind %d", kind)
	}
	remote, err := decodeAnswer(b, answer)
	if err != nil {
		return true, err
	}
	return false, remote
}

// begin sends a request on a pooled or new stream. A pooled stream may have been
// closed by a restart of the peer or an idle timeout, so begin tries another stream if
// the write fails. Without that retry, a lost vote request could force another
// election.
func (t *Transport) begin(target raft.ServerAddress, request any) (*stream, error) {
	for {
		s := t.spare(target)
		fresh := s == nil
		if fresh {
			var err error
			if s, err = t.dial(target); err != nil {
				return nil, err
			}
		}
		t.setDeadline(s.conn.SetDeadline, t.cfg.Timeout)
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
func (t *Transport) call(target raft.ServerAddress, request, answer any) error {
	s, err := t.begin(target, request)
	if err != nil {
		return err
	}
	failed, err := s.receive(answer)
	if failed {
		t.drop(s.conn)
		return err
	}
	t.keep(target, s)
	return err
}

// AppendEntries sends one request and waits for its response.
func (t *Transport) AppendEntries(_ raft.ServerID, target raft.ServerAddress, q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) error {
	return t.call(target, q, a)
}

// RequestVote asks a replica for its vote.
func (t *Transport) RequestVote(_ raft.ServerID, target raft.ServerAddress, q *raft.RequestVoteRequest, a *raft.RequestVoteResponse) error {
	return t.call(target, q, a)
}

// RequestPreVote asks a replica whether it would vote.
func (t *Transport) RequestPreVote(_ raft.ServerID, target raft.ServerAddress, q *raft.RequestPreVoteRequest, a *raft.RequestPreVoteResponse) error {
	return t.call(target, q, a)
}

// TimeoutNow makes a replica start an election.
func (t *Transport) TimeoutNow(_ raft.ServerID, target raft.ServerAddress, q *raft.TimeoutNowRequest, a *raft.TimeoutNowResponse) error {
	return t.call(target, q, a)
}

// Sizes that determine the timeouts of a snapshot transfer.
const (
	snapshotChunk = 256 << 10
	// snapshotBytesPerTimeout is the slowest expected rate of restoring a snapshot.
	// The sender waits Config.Timeout * (1 + size/snapshotBytesPerTimeout) for the
	// response.
	snapshotBytesPerTimeout = 4 << 20
)

// InstallSnapshot sends a request followed by the snapshot. Each chunk must be written
// within Timeout. The response may take longer, because the replica first restores the
// snapshot.
func (t *Transport) InstallSnapshot(_ raft.ServerID, target raft.ServerAddress, q *raft.InstallSnapshotRequest, a *raft.InstallSnapshotResponse, data io.Reader) error {
	s, err := t.begin(target, q)
	if err != nil {
		return err
	}
	defer t.drop(s.conn)
	for left := q.Size; left > 0; {
		t.setDeadline(s.conn.SetWriteDeadline, t.cfg.Timeout)
		n, err := io.CopyN(s.conn, data, min(left, snapshotChunk))
		if err != nil {
			return fmt.Errorf("send snapshot: %w", err)
		}
		left -= n
	}
	t.setDeadline(s.conn.SetReadDeadline, t.cfg.Timeout*time.Duration(1+q.Size/snapshotBytesPerTimeout))
	_, err = s.receive(a)
	return err
}
