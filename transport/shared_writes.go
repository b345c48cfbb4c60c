package transport

import (
	"errors"
	"runtime"
	"sync"

	"github.com/quic-go/quic-go"
)

// maxSharedWriteBytes is the size of the largest write that waits for others. A larger one
// fills its packets, and its caller should wait until the connection has sent it.
const maxSharedWriteBytes = 16 << 10

// sharedWrites lets the streams of a connection share packets and system calls. QUIC sends as
// soon as one stream has data, so writes that are microseconds apart would each take a packet.
//
// The first writer yields to the goroutines that are ready to run, and then queues the data of
// all streams that have joined it. No timer is involved, so a lone write does not wait. A stream
// that is out of flow control credit delays no other.
type sharedWrites struct {
	mu      sync.Mutex
	pending []*sharedWrite
}

// sharedWrite is one caller's data. Its err is set before done is closed.
type sharedWrite struct {
	stream *quic.Stream
	data   []byte
	done   chan struct{}
	err    error
}

// write is like stream.Write, except that the write deadline applies only if it blocks.
func (s *sharedWrites) write(stream *quic.Stream, data []byte) (int, error) {
	if len(data) > maxSharedWriteBytes {
		return stream.Write(data)
	}
	w := &sharedWrite{stream: stream, data: data, done: make(chan struct{})}
	s.mu.Lock()
	s.pending = append(s.pending, w)
	first := len(s.pending) == 1
	s.mu.Unlock()
	if first {
		runtime.Gosched()
		s.flush()
	}
	<-w.done
	switch {
	case errors.Is(w.err, quic.ErrWouldBlock):
		return stream.Write(data)
	case w.err != nil:
		return 0, w.err
	}
	return len(data), nil
}

func (s *sharedWrites) flush() {
	s.mu.Lock()
	batch := s.pending
	s.pending = nil
	s.mu.Unlock()
	for _, w := range batch {
		w.err = w.stream.TryWriteAll(w.data)
	}
	for _, w := range batch {
		close(w.done)
	}
}
