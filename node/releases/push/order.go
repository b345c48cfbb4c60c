package push

import (
	"sync"
	"time"

	"github.com/edgereel/edgereel/storage/blobs"
)

const (
	// windowBytes is how far a chunk of a blob above orderedBytes may be ahead of its upload
	// and still wait for the chunks before it. It waits for at most earlyWait.
	orderedBytes = 512 << 10
	windowBytes  = 4 << 20
	earlyWait    = 3 * time.Second
	// maxChunksInFlight limits the concurrent calls of one upload.
	maxChunksInFlight = 128
)

// chunkOrder puts an upload's concurrent chunks in order. Requests are small, so a client
// that waited for each response would send about 1 MB/s between continents. mu guards
// queues and their calls.
type chunkOrder struct {
	mu     sync.Mutex
	queues map[uploadKey]*chunkQueue
}

type uploadKey struct {
	tenant string
	digest blobs.Digest
}

// chunkQueue exists while an upload has calls in flight. The call that has sent to turn may
// write, and owns early, which maps an offset to the signal for its waiting chunk.
type chunkQueue struct {
	calls int
	turn  chan struct{}
	early map[int64]chan struct{}
}

// appendChunk writes a chunk if it is the next one, and returns the next offset.
type appendChunk func() (next int64, stored bool, err error)

// append calls write, and calls it again in the chunk's turn if the chunk was early.
func (o *chunkOrder) append(key uploadKey, size, offset int64, write appendChunk) (next int64, stored bool, err error) {
	q, calls := o.count(key, 1)
	defer o.count(key, -1)
	if calls > maxChunksInFlight {
		return 0, false, blobs.ErrBusy
	}
	q.turn <- struct{}{}
	defer func() { <-q.turn }()
	next, stored, err = write()
	if err == nil && size > orderedBytes && next > 0 && offset > next && offset < min(next+windowBytes, size) {
		q.await(offset)
		next, stored, err = write()
	}
	if signal := q.early[next]; signal != nil {
		close(signal)
		delete(q.early, next)
	}
	return next, stored, err
}

// await gives up the turn until the upload reaches offset or earlyWait has passed.
func (q *chunkQueue) await(offset int64) {
	signal := make(chan struct{})
	q.early[offset] = signal
	<-q.turn
	select {
	case <-signal:
	case <-time.After(earlyWait):
	}
	q.turn <- struct{}{}
	if q.early[offset] == signal {
		delete(q.early, offset)
	}
}

// count changes the number of an upload's calls, and returns the queue and that number.
func (o *chunkOrder) count(key uploadKey, by int) (*chunkQueue, int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.queues == nil {
		o.queues = map[uploadKey]*chunkQueue{}
	}
	q := o.queues[key]
	if q == nil {
		q = &chunkQueue{turn: make(chan struct{}, 1), early: map[int64]chan struct{}{}}
		o.queues[key] = q
	}
	if q.calls += by; q.calls == 0 {
		delete(o.queues, key)
	}
	return q, q.calls
}
