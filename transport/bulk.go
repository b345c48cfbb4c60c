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

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/internal/wait"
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
	// Connections is the number of connections to each peer. The default is 4.
	Connections int
	// RangeBytes is the largest range that one stream carries. The default is 512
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
	// minRangeBytes is the smallest range into which a blob is split to use all connections.
	minRangeBytes = 64 << 10
	// A range fails after bulkTries attempts in a row end at the same byte, and an attempt
	// fails after bulkStall without a byte.
	bulkTries = 4
	bulkStall = 30 * time.Second
	bulkRetry = 100 * time.Millisecond

	bulkOK, bulkNone, bulkBad = 0, 1, 2
	bulkRequestBytes          = 1 + 32 + 8 + 4
	bulkReplyBytes            = 1 + 1 + 8 + 4
)

// Bulk serves and fetches blobs.
type Bulk struct {
	cfg   BulkConfig
	slots chan struct{}
	lanes *transferLanes
}

// NewBulk begins to serve cfg.Source on the mesh's endpoint.
func NewBulk(cfg BulkConfig) (*Bulk, error) {
	if cfg.Mesh == nil {
		return nil, errors.New("open bulk transport: Mesh is required")
	}
	setDefault(&cfg.Connections, transferConnections)
	setDefault(&cfg.RangeBytes, 512<<10)
	setDefault(&cfg.MaxServing, 64)
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Connections < 1 || cfg.RangeBytes < 1 || cfg.RangeBytes > maxRangeBytes || cfg.MaxServing < 1 {
		return nil, fmt.Errorf("open bulk transport: invalid limits: Connections %d, RangeBytes %d, MaxServing %d",
			cfg.Connections, cfg.RangeBytes, cfg.MaxServing)
	}
	b := &Bulk{cfg: cfg, slots: make(chan struct{}, cfg.MaxServing), lanes: newTransferLanes(cfg.Mesh, ALPNBulk, cfg.Connections)}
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
	extend := func() { _ = stream.SetDeadline(time.Now().Add(bulkStall)) }
	extend()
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
	_, err = io.Copy(stall.Writer(stream, extend), io.NewSectionReader(blob, req.offset, int64(req.length)))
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
	_, size, err := b.readAt(ctx, node, digest, nil, 0)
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
	_, size, err := b.readAt(ctx, node, digest, nil, 0)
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
		bulk: b, node: node, digest: digest, size: size, offset: offset,
		todo: make(chan bulkRequest), room: make(chan struct{}, bulkWindow), done: make(chan bulkPiece), fail: cancel,
	}
	work.Go(func() { f.plan(ctx) })
	for range max(bulkStreams, b.cfg.Connections) {
		work.Go(func() { f.work(ctx) })
	}
	return f.deliver(ctx, take)
}

// bulkFetch is one blob download. Its plan method splits the blob into ranges, workers
// download them, and its deliver method puts them in order. The room channel is a
// semaphore that limits how many ranges are planned but not yet delivered.
type bulkFetch struct {
	bulk         *Bulk
	node         string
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
	rangeBytes := min(max((f.size-f.offset)/bulkStreams+1, minRangeBytes), int64(f.bulk.cfg.RangeBytes))
	for at := f.offset; at < f.size; {
		r := bulkRequest{digest: f.digest, offset: at, length: int(min(rangeBytes, f.size-at))}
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

func (f *bulkFetch) work(ctx context.Context) {
	for r := range f.todo {
		data, err := f.download(ctx, r)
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

// download fetches a range. After a failure, it asks only for the bytes that it still lacks.
func (f *bulkFetch) download(ctx context.Context, r bulkRequest) ([]byte, error) {
	data := make([]byte, r.length)
	for have, tries := 0, 1; ; tries++ {
		n, size, err := f.bulk.readAt(ctx, f.node, f.digest, data[have:], r.offset+int64(have))
		if n > 0 {
			have, tries = have+n, 1
		}
		switch {
		case n > 0 && size != f.size:
			return nil, fmt.Errorf("the blob has %d bytes, and had %d before", size, f.size)
		case err == nil:
			return data, nil
		case tries == bulkTries || errors.Is(err, ErrNoBlob) || !wait.For(ctx, bulkRetry):
			return nil, err
		}
	}
}

// readAt fills data from a node's blob. It returns the number of bytes read, also after a
// failure, and the size of the blob.
func (b *Bulk) readAt(ctx context.Context, node string, digest [32]byte, data []byte, offset int64) (n int, size int64, err error) {
	ctx, cancel := stall.WithTimeout(ctx, bulkStall)
	defer cancel()
	stream, err := b.lanes.open(ctx, node)
	if err != nil {
		return 0, 0, err
	}
	defer func() { _ = stream.Close() }()
	defer context.AfterFunc(ctx, func() { stream.Abort(codeDone) })()
	if _, err := stream.Write(bulkRequest{digest, offset, len(data)}.encode()); err != nil {
		return 0, 0, errors.Join(ctx.Err(), fmt.Errorf("ask for a range: %w", err))
	}
	// CloseWrite fails if a fast node has already responded and closed the stream.
	// Ignore the error: the read below shows whether there is a response.
	_ = stream.CloseWrite()
	if size, err = readBulkReply(stream, len(data)); err != nil {
		return 0, 0, errors.Join(ctx.Err(), err)
	}
	if n, err = io.ReadFull(stall.Reader(stream, func() { stall.Progress(ctx) }), data); err != nil {
		return n, size, errors.Join(ctx.Err(), fmt.Errorf("read a range: %w", err))
	}
	return n, size, nil
}
