package transport

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/util/wait"
)

// Bulk transfers blobs between nodes in ranges that are striped over several
// connections. Each connection has its own congestion window, so a lost packet slows
// only one stripe, and Raft and gossip never queue behind a transfer.
//
// Bulk checks only lengths. The caller must verify the data against its digest.

// ErrNoBlob is returned if the remote node does not have the blob.
var ErrNoBlob = errors.New("the node does not have the blob")

// BulkSource opens blobs to be served. It is called from several goroutines.
type BulkSource interface {
	// OpenBulk returns a blob and its size in bytes. Any error is treated as "not
	// found".
	OpenBulk(digest [32]byte) (blob BulkBlob, size int64, err error)
}

// BulkPolicy decides which nodes may download a blob. It is called from several goroutines.
type BulkPolicy interface {
	AllowBlob(node string, digest [32]byte) bool
}

// BulkBlob is an open blob.
type BulkBlob interface {
	io.ReaderAt
	io.Closer
}

// BulkConfig configures blob transfers. Zero values select the defaults.
type BulkConfig struct {
	Mesh *Mesh
	// Source provides the blobs that this node serves. If nil, it serves none.
	Source BulkSource
	// Policy, if set, limits who gets a blob. Other nodes are told that it is missing.
	Policy BulkPolicy
	// Connections is the number of connections per fetch. The default is 4.
	Connections int
	// RangeBytes is the size of the range that one stream carries. The default is 512
	// KiB. A fetch holds at most 16 ranges in memory.
	RangeBytes int
	// MaxServing limits the ranges served concurrently to all peers. Further streams
	// wait. The default is 64.
	MaxServing int
	Logger     *slog.Logger
}

const (
	bulkVersion = 1
	// bulkStreams is the number of ranges that one fetch requests concurrently.
	// bulkWindow limits the ranges that are requested but not yet delivered.
	bulkStreams = 8
	bulkWindow  = 16
	// maxRangeBytes is the most a peer may ask for at once.
	maxRangeBytes = 4 << 20
	bulkTries     = 4 // attempts per range
	bulkTimeout   = 30 * time.Second
	bulkRetry     = 100 * time.Millisecond

	bulkOK, bulkNone, bulkBad = 0, 1, 2
	bulkRequestBytes          = 1 + 32 + 8 + 4
	bulkReplyBytes            = 1 + 1 + 8 + 4
)

// Bulk serves and fetches blobs. It keeps no connection between fetches.
type Bulk struct {
	cfg   BulkConfig
	slots chan struct{}
}

// NewBulk begins to serve cfg.Source on the mesh's endpoint.
func NewBulk(cfg BulkConfig) (*Bulk, error) {
	if cfg.Mesh == nil {
		return nil, errors.New("open bulk transport: Mesh is required")
	}
	setDefault(&cfg.Connections, 4)
	setDefault(&cfg.RangeBytes, 512<<10)
	setDefault(&cfg.MaxServing, 64)
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Connections < 1 || cfg.RangeBytes < 1 || cfg.RangeBytes > maxRangeBytes || cfg.MaxServing < 1 {
		return nil, fmt.Errorf("open bulk transport: invalid limits: Connections %d, RangeBytes %d, MaxServing %d",
			cfg.Connections, cfg.RangeBytes, cfg.MaxServing)
	}
	b := &Bulk{cfg: cfg, slots: make(chan struct{}, cfg.MaxServing)}
	if cfg.Source != nil {
		cfg.Mesh.cfg.Endpoint.Handle(ALPNBulk, b.serve)
	}
	return b, nil
}

func (b *Bulk) serve(ctx context.Context, conn *Conn) {
	conn.serveStreams(ctx, func(stream *Stream) {
		select {
		case b.slots <- struct{}{}:
			defer func() { <-b.slots }()
		case <-ctx.Done():
			return
		}
		if err := b.serveRange(conn.Peer().Node, stream); err != nil {
			b.cfg.Logger.Debug("failed to serve a blob range", "peer", conn.Peer().Node, "error", err)
			stream.Abort(codeDone)
			return
		}
		_ = stream.Close()
	})
}

// bulkRequest asks for a byte range of a blob. A request with length 0 asks just for
// the blob's size.
type bulkRequest struct {
	digest [32]byte
	offset int64
	length int
}

func (r bulkRequest) encode() []byte {
	out := append(make([]byte, 0, bulkRequestBytes), bulkVersion)
	out = append(out, r.digest[:]...)
	out = binary.BigEndian.AppendUint64(out, uint64(r.offset))
	return binary.BigEndian.AppendUint32(out, uint32(r.length))
}

func readBulkRequest(in io.Reader) (bulkRequest, error) {
	var raw [bulkRequestBytes]byte
	if _, err := io.ReadFull(in, raw[:]); err != nil {
		return bulkRequest{}, fmt.Errorf("read request: %w", err)
	}
	if raw[0] != bulkVersion {
		return bulkRequest{}, fmt.Errorf("unsupported request version %d", raw[0])
	}
	r := bulkRequest{offset: int64(binary.BigEndian.Uint64(raw[33:])), length: int(binary.BigEndian.Uint32(raw[41:]))}
	copy(r.digest[:], raw[1:])
	if r.offset < 0 || r.length > maxRangeBytes {
		return bulkRequest{}, fmt.Errorf("invalid range of %d bytes at offset %d", r.length, r.offset)
	}
	return r, nil
}

// serveRange responds with a status, the blob's size, the range's length and then the
// data.
func (b *Bulk) serveRange(node string, stream *Stream) error {
	_ = stream.SetDeadline(time.Now().Add(bulkTimeout))
	req, err := readBulkRequest(stream)
	if err != nil {
		return err
	}
	if b.cfg.Policy != nil && !b.cfg.Policy.AllowBlob(node, req.digest) {
		_, err := stream.Write(bulkReply(bulkNone, 0, 0))
		return err
	}
	blob, size, err := b.cfg.Source.OpenBulk(req.digest)
	if err != nil {
		_, werr := stream.Write(bulkReply(bulkNone, 0, 0))
		return werr
	}
	defer func() { _ = blob.Close() }()
	if req.offset > size || int64(req.length) > size-req.offset {
		_, werr := stream.Write(bulkReply(bulkBad, size, 0))
		return werr
	}
	if _, err := stream.Write(bulkReply(bulkOK, size, req.length)); err != nil {
		return err
	}
	_, err = io.Copy(stream, io.NewSectionReader(blob, req.offset, int64(req.length)))
	return err
}

func bulkReply(status byte, size int64, length int) []byte {
	out := append(make([]byte, 0, bulkReplyBytes), bulkVersion, status)
	out = binary.BigEndian.AppendUint64(out, uint64(size))
	return binary.BigEndian.AppendUint32(out, uint32(length))
}

func readBulkReply(in io.Reader, want int) (size int64, err error) {
	var raw [bulkReplyBytes]byte
	if _, err := io.ReadFull(in, raw[:]); err != nil {
		return 0, fmt.Errorf("read reply: %w", err)
	}
	size = int64(binary.BigEndian.Uint64(raw[2:]))
	length := binary.BigEndian.Uint32(raw[10:])
	switch {
	case raw[0] != bulkVersion:
		return 0, fmt.Errorf("unsupported reply version %d", raw[0])
	case raw[1] == bulkNone:
		return 0, ErrNoBlob
	case raw[1] != bulkOK:
		return 0, fmt.Errorf("the node refused the range, its blob has %d bytes", size)
	case size < 0 || int64(length) != int64(want):
		return 0, fmt.Errorf("the node sends %d bytes instead of %d", length, want)
	}
	return size, nil
}

// Stat asks a node for the size of a blob. It returns ErrNoBlob if the node does not
// have it.
func (b *Bulk) Stat(ctx context.Context, node string, digest [32]byte) (int64, error) {
	l := &bulkLane{bulk: b, node: node}
	defer l.close()
	_, size, err := l.fetch(ctx, bulkRequest{digest: digest})
	if err != nil {
		return 0, fmt.Errorf("ask %s for a blob: %w", node, err)
	}
	return size, nil
}

// Fetch downloads a blob from a node, starting at offset. It passes the pieces to the
// callback one at a time and in order, so a failed fetch can be resumed after the last
// piece, even from another node. If the callback returns an error, the fetch stops.
// Fetch returns ErrNoBlob if the node does not have the blob.
func (b *Bulk) Fetch(ctx context.Context, node string, digest [32]byte, offset int64, take func(size, offset int64, data []byte) error) error {
	if err := b.fetch(ctx, node, digest, offset, take); err != nil {
		return fmt.Errorf("fetch blob from %s: %w", node, err)
	}
	return nil
}

func (b *Bulk) fetch(ctx context.Context, node string, digest [32]byte, offset int64, take func(size, offset int64, data []byte) error) error {
	lanes := make([]*bulkLane, b.cfg.Connections)
	for i := range lanes {
		lanes[i] = &bulkLane{bulk: b, node: node}
		defer lanes[i].close()
	}
	_, size, err := lanes[0].fetch(ctx, bulkRequest{digest: digest})
	if err != nil {
		return err
	}
	if offset >= size {
		return take(size, size, nil)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var work sync.WaitGroup
	defer work.Wait()
	defer cancel(nil)
	f := &bulkFetch{
		bulk: b, digest: digest, size: size, offset: offset,
		todo: make(chan bulkRequest), room: make(chan struct{}, bulkWindow), done: make(chan bulkPiece), fail: cancel,
	}
	work.Go(func() { f.plan(ctx) })
	for i := range max(bulkStreams, len(lanes)) {
		work.Go(func() { f.work(ctx, lanes[i%len(lanes)]) })
	}
	return f.deliver(ctx, take)
}

// bulkFetch is one blob download. Its plan method splits the blob into ranges, workers
// download them, and its deliver method puts them in order. The room channel is a
// semaphore that limits how many ranges are planned but not yet delivered.
type bulkFetch struct {
	bulk         *Bulk
	digest       [32]byte
	size, offset int64
	todo         chan bulkRequest
	room         chan struct{}
	done         chan bulkPiece
	fail         context.CancelCauseFunc
}

type bulkPiece struct {
	offset int64
	data   []byte
}

func (f *bulkFetch) plan(ctx context.Context) {
	defer close(f.todo)
	for at := f.offset; at < f.size; {
		r := bulkRequest{digest: f.digest, offset: at, length: int(min(int64(f.bulk.cfg.RangeBytes), f.size-at))}
		select {
		case f.room <- struct{}{}:
		case <-ctx.Done():
			return
		}
		select {
		case f.todo <- r:
		case <-ctx.Done():
			return
		}
		at += int64(r.length)
	}
}

func (f *bulkFetch) work(ctx context.Context, lane *bulkLane) {
	for r := range f.todo {
		data, size, err := lane.fetchWithRetry(ctx, r)
		if err == nil && size != f.size {
			err = fmt.Errorf("the blob has %d bytes, and had %d before", size, f.size)
		}
		if err != nil {
			f.fail(err)
			return
		}
		select {
		case f.done <- bulkPiece{offset: r.offset, data: data}:
		case <-ctx.Done():
			return
		}
	}
}

func (f *bulkFetch) deliver(ctx context.Context, take func(size, offset int64, data []byte) error) error {
	early := map[int64][]byte{}
	for next := f.offset; next < f.size; {
		// Check ctx here too. If all ranges are ready, the select below would notice a
		// cancellation only by chance.
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		data, here := early[next]
		if !here {
			select {
			case p := <-f.done:
				early[p.offset] = p.data
			case <-ctx.Done():
				return context.Cause(ctx)
			}
			continue
		}
		delete(early, next)
		if err := take(f.size, next, data); err != nil {
			return err
		}
		next += int64(len(data))
		<-f.room
	}
	return nil
}

// bulkLane is one of the parallel connections of a fetch. It is dialed on demand, and
// again after a failure. mu guards conn. The token channel is a second lock, held
// during a dial, so that only one worker dials and the others wait.
type bulkLane struct {
	bulk *Bulk
	node string

	once  sync.Once
	token chan struct{}
	mu    sync.Mutex
	conn  *Conn
}

// fetchWithRetry calls fetch up to bulkTries times. It does not retry after ErrNoBlob.
func (l *bulkLane) fetchWithRetry(ctx context.Context, r bulkRequest) ([]byte, int64, error) {
	var err error
	for range bulkTries {
		var data []byte
		var size int64
		if data, size, err = l.fetch(ctx, r); err == nil || errors.Is(err, ErrNoBlob) || ctx.Err() != nil {
			return data, size, err
		}
		wait.For(ctx, bulkRetry)
	}
	return nil, 0, err
}

func (l *bulkLane) fetch(ctx context.Context, r bulkRequest) ([]byte, int64, error) {
	ctx, cancel := context.WithTimeout(ctx, bulkTimeout)
	defer cancel()
	conn, err := l.dial(ctx)
	if err != nil {
		return nil, 0, err
	}
	stream, err := conn.OpenStream(ctx)
	if err != nil {
		return nil, 0, err
	}
	defer func() { _ = stream.Close() }()
	defer context.AfterFunc(ctx, func() { stream.Abort(codeDone) })()
	if _, err := stream.Write(r.encode()); err != nil {
		return nil, 0, errors.Join(ctx.Err(), fmt.Errorf("ask for a range: %w", err))
	}
	// CloseWrite fails if a fast node has already responded and closed the stream.
	// Ignore the error: the read below shows whether there is a response.
	_ = stream.CloseWrite()
	size, err := readBulkReply(stream, r.length)
	if err != nil {
		return nil, 0, errors.Join(ctx.Err(), err)
	}
	data := make([]byte, r.length)
	if _, err := io.ReadFull(stream, data); err != nil {
		return nil, 0, errors.Join(ctx.Err(), fmt.Errorf("read a range: %w", err))
	}
	return data, size, nil
}

// dial returns the open connection, dialing a new one if necessary.
func (l *bulkLane) dial(ctx context.Context) (*Conn, error) {
	l.once.Do(func() { l.token = make(chan struct{}, 1) })
	select {
	case l.token <- struct{}{}:
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for a connection to %s: %w", l.node, ctx.Err())
	}
	defer func() { <-l.token }()
	if conn := l.live(); conn != nil {
		return conn, nil
	}
	conn, err := l.bulk.cfg.Mesh.dial(ctx, connKey{peer: l.node, alpn: ALPNBulk})
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.conn = conn
	return conn, nil
}

func (l *bulkLane) live() *Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn == nil || l.conn.Err() != nil {
		return nil
	}
	return l.conn
}

func (l *bulkLane) close() {
	if conn := l.live(); conn != nil {
		conn.Close(codeDone, "fetched")
	}
}
