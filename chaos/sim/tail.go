package sim

import (
	"bytes"
	"sync"
)

// Tail is an io.Writer that keeps only the most recent output. It is safe for
// concurrent use.
type Tail struct {
	mu     sync.Mutex
	buffer []byte
}

// tailBytes is the minimum amount of output that a Tail keeps.
const tailBytes = 64 << 10

func (w *Tail) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.buffer = append(w.buffer, p...)
	if len(w.buffer) > 2*tailBytes {
		w.buffer = bytes.Clone(w.buffer[len(w.buffer)-tailBytes:])
	}
	return len(p), nil
}

func (w *Tail) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return string(w.buffer)
}
