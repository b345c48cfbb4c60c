package client

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	// pieceBytes is the upload chunk size, which is below a node's request size limit.
	pieceBytes = 48 << 10
	// batchedBytes is the size above which a file is sent in batches of concurrent chunks.
	batchedBytes = 512 << 10
	// largeBytes is the size from which an upload stays with one node.
	largeBytes = 8 << 20
	// maxBatch keeps a batch within the 4 MiB that a node puts in order.
	maxBatch = 80
	// batchTime is the longest that a batch should take. On a slow link, batches shrink.
	batchTime = time.Second
	// pieceInterval keeps an upload below a node's default rate limit of 1,000 calls a second.
	pieceInterval = time.Second / 900
	// storeTimePerMiB is allowed for a node to verify a file after its last chunk.
	storeTimePerMiB = 50 * time.Millisecond
	// maxSetbacks limits the batches in a row that take an upload no further than it has been.
	maxSetbacks = 20
	// outageTime is how long a large upload waits for a node that does not respond.
	outageTime = time.Minute
	// probeTime limits the wait for a node to report how much of a file it has.
	probeTime = 3 * time.Second
)

// File is content to upload. A *table.File implements it.
type File interface {
	io.ReaderAt
	// Size returns the size in bytes, and Digest the SHA-256 of the content.
	Size() int64
	Digest() [32]byte
}

type memoryFile struct {
	*bytes.Reader
	digest [32]byte
}

func inMemory(b []byte) File { return memoryFile{bytes.NewReader(b), sha256.Sum256(b)} }

func (f memoryFile) Digest() [32]byte { return f.digest }

var errLocalFile = errors.New("read the file to upload")

// upload sends one file to one node.
type upload struct {
	by     *handle
	to     *node
	file   File
	digest string
	size   uint64
}

// receipt is a node's response to one chunk, or the sum of its responses to a batch.
type receipt struct {
	answered, stored bool
	next             uint64
	failed           *failure
}

func (r *route) newUpload(to *node, f File) *upload {
	return &upload{by: r.handle, to: to, file: f, digest: fmt.Sprintf("%x", f.Digest()), size: uint64(f.Size())}
}

// furthest returns the node that has most of a file. The current node wins a tie.
func (r *route) furthest(ctx context.Context, f File) *node {
	receipts := make([]receipt, len(r.c.nodes))
	var asking sync.WaitGroup
	for i, n := range r.c.nodes {
		// An empty chunk at the end of the file starts no upload.
		asking.Go(func() { receipts[i] = r.newUpload(n, f).send(ctx, uint64(f.Size()), nil, probeTime) })
	}
	asking.Wait()
	best, most := r.at, uint64(0)
	for i, n := range r.c.nodes {
		if next := receipts[i].next; next > most || next == most && n == r.at {
			best, most = n, next
		}
	}
	return best
}

// run sends the file, resuming any earlier partial upload.
func (u *upload) run(ctx context.Context, tell func(uint64)) error {
	var offset, reached uint64
	pieces, setbacks, started, answered := uint64(1), 0, time.Now(), time.Now()
	for {
		began := time.Now()
		data := make([]byte, min(pieces*pieceBytes, u.size-offset))
		if n, err := u.file.ReadAt(data, int64(offset)); n < len(data) {
			return fmt.Errorf("%w: %w", errLocalFile, err)
		}
		r := u.sendBatch(ctx, offset, data)
		if r.stored {
			tell(u.size)
			return nil
		}
		if u.size > batchedBytes {
			wait.For(ctx, time.Duration(pieces)*pieceInterval-time.Since(began))
			pieces = nextBatch(pieces, r.next >= offset+uint64(len(data)), time.Since(began))
		}
		if r.next > reached {
			reached, setbacks = r.next, 0
		} else if r.next <= offset {
			setbacks++
		}
		if r.answered {
			offset, answered = r.next, time.Now()
			tell(min(offset, u.size))
		}
		// On a slow link, even a small file is worth one reconnection before starting over elsewhere.
		patient := reached >= largeBytes && time.Since(answered) < outageTime || answered.Sub(started) > studioCall && setbacks <= 1
		if r.failed != nil && (setbacks > maxSetbacks || !pauseAfter(ctx, r.failed, patient)) {
			return r.failed.err
		}
		if offset > u.size || setbacks > maxSetbacks {
			return fmt.Errorf("the node wants offset %d of a blob of %d bytes", offset, u.size)
		}
	}
}

// nextBatch returns the number of chunks to send next. Batches shrink if the node does not
// accept a whole one in time.
func nextBatch(pieces uint64, accepted bool, took time.Duration) uint64 {
	if !accepted || took > batchTime {
		return max(pieces/2, 1)
	}
	return min(pieces+1+pieces/4, maxBatch)
}

// pauseAfter waits after a failed chunk, and reports whether to continue with the same node.
// A patient upload also outlasts a lost connection.
func pauseAfter(ctx context.Context, failed *failure, patient bool) bool {
	ms := failed.detail.GetRetryAfterMs()
	switch code := failed.detail.GetCode(); {
	case code == "rate_limited":
		ms = max(ms, 1000) // frequent refusals would get the address blocked
	case patient && (failed.silent || failed.effect == Unknown):
		ms = (outageTime / maxSetbacks).Milliseconds()
	}
	return ms > 0 && pauseFor(ctx, ms)
}

// sendBatch sends data as concurrent chunks.
func (u *upload) sendBatch(ctx context.Context, offset uint64, data []byte) (sum receipt) {
	limit := studioCall
	if offset+uint64(len(data)) == u.size {
		limit += time.Duration(u.size>>20) * storeTimePerMiB
	}
	receipts := make([]receipt, max(1, (len(data)+pieceBytes-1)/pieceBytes))
	var sending sync.WaitGroup
	for i := range receipts {
		from := i * pieceBytes
		sending.Go(func() {
			receipts[i] = u.send(ctx, offset+uint64(from), data[from:min(from+pieceBytes, len(data))], limit)
		})
	}
	sending.Wait()
	for _, r := range receipts {
		sum.answered, sum.stored, sum.next = sum.answered || r.answered, sum.stored || r.stored, max(sum.next, r.next)
		if sum.failed == nil {
			sum.failed = r.failed
		}
	}
	return sum
}

func (u *upload) send(ctx context.Context, offset uint64, data []byte, limit time.Duration) receipt {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	response, failed := u.by.c.send(ctx, u.to, &attempt{token: u.by.currentToken()}, func(ctx context.Context, n *node) (proto.Message, error) {
		return n.UploadChunk(ctx, &edgereelv1.UploadChunkRequest{Digest: u.digest, Size: u.size, Offset: offset, Data: data})
	}, &Stats{})
	chunk, _ := response.(*edgereelv1.UploadChunkResponse)
	return receipt{answered: failed == nil, stored: chunk.GetStored(), next: chunk.GetNextOffset(), failed: failed}
}
