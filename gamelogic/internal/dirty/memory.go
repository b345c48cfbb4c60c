package dirty

import (
	"bytes"
	"context"
	"slices"

	"github.com/tetratelabs/wazero/experimental"
)

const (
	// TablePages is the number of pages that Instrument adds. The engine's memory limit
	// must allow for them.
	TablePages = 1

	pageBytes   = 64 << 10
	tableBytes  = TablePages * pageBytes
	cardShift   = 8
	cardBytes   = 1 << cardShift
	marginBytes = 64
	marked      = 1

	// maxPages is the largest memory that the card table can describe.
	maxPages = TablePages * cardBytes
)

// Memory is the memory of an instrumented module, with the addresses and size that the
// module sees. Slices of it are valid until it grows. It is not safe for concurrent use.
type Memory struct {
	all   []byte // the table's pages, followed by data
	cards []byte
	data  []byte
}

// Attach returns the context with which to instantiate the one instance that uses m.
// It reserves room for the memory to grow to reserveBytes without being copied.
func (m *Memory) Attach(ctx context.Context, reserveBytes int) context.Context {
	return experimental.WithMemoryAllocator(ctx, experimental.MemoryAllocatorFunc(func(capacity, _ uint64) experimental.LinearMemory {
		m.all = make([]byte, 0, max(int(capacity), tableBytes+reserveBytes))
		return m
	}))
}

// Reallocate is called by the engine to create or grow the memory.
func (m *Memory) Reallocate(size uint64) []byte {
	// A memory never shrinks, so its spare capacity is still zero.
	m.all = slices.Grow(m.all, int(size)-len(m.all))[:size]
	m.data = m.all[tableBytes:]
	m.cards = m.all[:len(m.data)/cardBytes]
	return m.all
}

// Free is called by the engine. It leaves the memory to the garbage collector.
func (*Memory) Free() {}

// Size returns the size in bytes.
func (m *Memory) Size() uint32 { return uint32(len(m.data)) }

// Read returns n bytes at an address, or false if they are out of bounds. The caller
// must not modify them.
func (m *Memory) Read(at, n uint32) ([]byte, bool) {
	if uint64(at)+uint64(n) > uint64(m.Size()) {
		return nil, false
	}
	return m.data[at : at+n : at+n], true
}

// Writable is like Read, but the caller may modify the bytes until the next Restore.
func (m *Memory) Writable(at, n uint32) ([]byte, bool) {
	b, ok := m.Read(at, n)
	if len(b) > 0 {
		for card := at / cardBytes; card <= (at+n-1)/cardBytes; card++ {
			m.cards[card] = marked
		}
	}
	return b, ok
}

// Write copies b to an address, and reports whether it was within bounds.
func (m *Memory) Write(at uint32, b []byte) bool {
	to, ok := m.Writable(at, uint32(len(b)))
	copy(to, b)
	return ok
}

// Snapshot returns a copy of the memory for Restore and Load.
func (m *Memory) Snapshot() []byte {
	snapshot := make([]byte, m.Size())
	copyChanged(snapshot, m.data)
	return snapshot
}

// Load copies in all of another instance's snapshot, which must have the same size.
func (m *Memory) Load(snapshot []byte) { copyChanged(m.data, snapshot) }

// copyChanged skips the parts that are already equal. Most of a memory is zero, and the
// operating system allocates nothing for a page until it is written.
func copyChanged(to, from []byte) {
	const part = 4 << 10
	for at := 0; at < len(from); at += part {
		if !bytes.Equal(to[at:at+part], from[at:at+part]) {
			copy(to[at:], from[at:at+part])
		}
	}
}

// Restore undoes the writes made since the memory last equaled the snapshot. It returns
// false if the memory has grown, which cannot be undone.
func (m *Memory) Restore(snapshot []byte) bool {
	if m.Size() != uint32(len(snapshot)) {
		return false
	}
	restoreCards(m.cards, m.data, snapshot)
	return true
}

// restoreCardsGeneric copies each marked card and its margins from the snapshot, and clears its mark.
func restoreCardsGeneric(cards, data, snapshot []byte) {
	for card := 0; ; {
		clean := bytes.IndexByte(cards[card:], marked)
		if clean < 0 {
			return
		}
		card += clean
		from := max(card*cardBytes-marginBytes, 0)
		for ; card < len(cards) && cards[card] == marked; card++ {
			cards[card] = 0
		}
		to := min(card*cardBytes+marginBytes, len(snapshot))
		copy(data[from:to], snapshot[from:to])
	}
}
