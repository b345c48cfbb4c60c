package play

import (
	"errors"
	"io"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"
)

const (
	// maxQueuedBytes is how much data may be buffered during a write before callers
	// block.
	maxQueuedBytes = 1 << 20
	// turns is the number of batches that one caller writes on behalf of others before
	// a background goroutine takes over.
	turns = 4
	// crowdedCalls is the number of calls in flight from which frames tend to come in bursts.
	crowdedCalls = 16
	// progressBytes is the least that a peer must take within the write timeout.
	progressBytes = 1 << 10
)

// sink is the sending half of a stream.
type sink interface {
	io.Writer
	SetWriteDeadline(t time.Time) error
}

// outbox collects frames and writes them in batches. A caller that adds a frame while
// no write is in progress becomes the writer, and its next write includes the frames
// that others added meanwhile. Frames are thus coalesced only while the network is
// busy, without a timer or a dedicated goroutine.
//
// The mutex guards the fields below it. Users of the outbox also hold it for any state
// of their own that must be consistent with the order of frames.
type outbox struct {
	to      sink
	timeout time.Duration
	// failed is called once, on the writer's goroutine, if a write fails.
	failed func(error)
	work   sync.WaitGroup

	mu         sync.Mutex
	room       sync.Cond // the buffer has emptied, or writing has failed
	buf, spare []byte
	writing    bool
	err        error
	// queued counts the bytes added, and handed counts the bytes passed to Write.
	queued, handed uint64
	deadline       time.Time
}

func newOutbox(to sink, timeout time.Duration, failed func(error)) *outbox {
	o := &outbox{to: to, timeout: timeout, failed: failed}
	o.room.L = &o.mu
	return o
}

// wait blocks until the buffer is below maxQueuedBytes, and returns the write error,
// if any. The caller must hold the mutex.
func (o *outbox) wait() error {
	for len(o.buf) >= maxQueuedBytes && o.err == nil {
		o.room.Wait()
	}
	return o.err
}

// added accounts for n bytes that the caller appended to buf, and writes them unless a
// write is in progress. The caller must hold the mutex, which added releases.
func (o *outbox) added(n int) {
	o.queued += uint64(n)
	if o.writing || o.err != nil {
		o.mu.Unlock()
		return
	}
	o.writing = true
	o.flush(turns)
}

// addedAmong is like added, on a stream with the given number of calls in flight. If there are
// many, it first lets other goroutines add their frames. One commit completes many calls at
// once, and each response would otherwise get its own packet.
func (o *outbox) addedAmong(n, calls int) {
	if calls < crowdedCalls || o.writing || o.err != nil {
		o.added(n)
		return
	}
	o.queued += uint64(n)
	o.writing = true
	o.mu.Unlock()
	runtime.Gosched()
	o.mu.Lock()
	o.flush(turns)
}

// addedAsync is like added, but writes in the background and never blocks on the
// network.
func (o *outbox) addedAsync(n int) {
	o.queued += uint64(n)
	if !o.writing && o.err == nil {
		o.writing = true
		o.handOver()
	}
	o.mu.Unlock()
}

func (o *outbox) handOver() {
	o.work.Go(func() {
		o.mu.Lock()
		o.flush(-1)
	})
}

// flush writes until the buffer is empty. The argument limits the number of writes,
// after which a background goroutine continues. A negative value means no limit. The
// caller must have set o.writing and must hold the mutex, which flush releases.
func (o *outbox) flush(batches int) {
	var failure error
	for ; len(o.buf) > 0 && o.err == nil; batches-- {
		if batches == 0 {
			o.handOver()
			o.mu.Unlock()
			return
		}
		batch := o.buf
		o.buf, o.spare, o.handed = o.spare[:0], nil, o.queued
		now := time.Now()
		late := now.Add(o.timeout)
		renew := late.Sub(o.deadline) > o.timeout/2
		if renew {
			o.deadline = late
		}
		o.mu.Unlock()
		if renew {
			_ = o.to.SetWriteDeadline(late) // if the stream is closed, Write reports it
		}
		n, err := o.to.Write(batch)
		o.mu.Lock()
		if n >= progressBytes && errors.Is(err, os.ErrDeadlineExceeded) {
			// The link is slow, not dead. A background goroutine writes the rest.
			o.buf, err, batches = slices.Concat(batch[n:], o.buf), nil, 1
		}
		if cap(batch) <= keptBytes {
			o.spare = batch[:0]
		}
		if err != nil && o.err == nil {
			o.err, failure = err, err
		}
		o.room.Broadcast()
	}
	o.writing = false
	o.room.Broadcast()
	o.mu.Unlock()
	if failure != nil && o.failed != nil {
		o.failed(failure)
	}
}

// stop makes all later frames fail and wakes the callers blocked in wait.
func (o *outbox) stop(err error) {
	o.mu.Lock()
	if o.err == nil {
		o.err = err
	}
	o.room.Broadcast()
	o.mu.Unlock()
}

// drained waits until all queued frames have been written or a write has failed.
func (o *outbox) drained() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	for o.writing && o.err == nil {
		o.room.Wait()
	}
	return o.err
}
