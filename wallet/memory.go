package wallet

import "slices"

// Memory holds the buffers in which ApplyIn stores records. A replica reuses it for
// each batch of entries. The zero value is ready to use.
type Memory struct {
	// Node is the name of this node. If it is set, ApplyIn returns no results for
	// entries that other nodes proposed, because no local caller is waiting for them.
	Node string

	records []Record
	// results holds the encoded results, which the records point into.
	results []byte
	// unread is scratch space for results that are not returned.
	unread Result
}

const (
	// resultBytes is the approximate size of an encoded result.
	resultBytes = 224
	// keptRecords is the largest capacity that Reset retains.
	keptRecords = 4096
)

// Reset prepares m for the next batch. It invalidates all records returned so far.
func (m *Memory) Reset() {
	if cap(m.records) > keptRecords {
		m.records, m.results = nil, nil
		return
	}
	clear(m.records) // let the garbage collector free the entries
	m.records, m.results = m.records[:0], m.results[:0]
}

// prepare grows the buffers for an entry and returns the index of its first record.
func (m *Memory) prepare(ops int) int {
	m.records = slices.Grow(m.records, ops)
	m.results = slices.Grow(m.results, resultBytes*ops)
	return len(m.records)
}

func (m *Memory) awaited(e *Entry) bool { return m.Node == "" || m.Node == e.Proposer }
