// Package trace hashes the execution of a simulation: every message in order, with its
// virtual time, and the final hash chain head of each replica. Two runs with the same
// hash executed identically.
//
// Goroutine scheduling affects the hash, so a seed reproduces it only with a
// deterministic runtime.
package trace

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"hash"
	"sync"
	"time"
)

// Trace is a running hash of a simulation's execution. It is safe for concurrent use.
// mu guards the hash.
type Trace struct {
	mu  sync.Mutex
	sum hash.Hash
}

// New starts a trace.
func New() *Trace { return &Trace{sum: sha256.New()} }

// Message adds a message's time, sender, receiver and content to the hash. The content
// may be given in several parts.
func (t *Trace) Message(at time.Time, from, to string, parts ...[]byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.number(uint64(at.UnixNano()))
	t.bytes([]byte(from))
	t.bytes([]byte(to))
	for _, part := range parts {
		t.bytes(part)
	}
}

// Head adds the head of a replica's hash chain.
func (t *Trace) Head(node string, shard uint32, seq uint64, chain [32]byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.bytes([]byte(node))
	t.number(uint64(shard))
	t.number(seq)
	t.bytes(chain[:])
}

// String is the hash of what was added so far.
func (t *Trace) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return hex.EncodeToString(t.sum.Sum(nil))
}

// number adds n to the hash. The caller must hold t.mu. The error is ignored because
// hash writes never fail.
func (t *Trace) number(n uint64) {
	_, _ = t.sum.Write(binary.BigEndian.AppendUint64(nil, n))
}

// bytes adds b to the hash with a length prefix, so that ("ab", "c") and ("a", "bc")
// hash differently. The caller must hold t.mu.
func (t *Trace) bytes(b []byte) {
	t.number(uint64(len(b)))
	_, _ = t.sum.Write(b)
}
