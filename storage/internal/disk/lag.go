package disk

import (
	"slices"
	"sync"
	"time"
)

// lagSamples is the number of recent requests used to compute p99 latency. It is small
// enough to track changes in the disk and large enough for a meaningful p99.
const lagSamples = 1024

// LagMeter tracks the age of the oldest pending write and recent write latency. mu is
// never held during I/O.
type LagMeter struct {
	Now func() time.Time

	mu      sync.Mutex
	waiting []time.Time // start times of pending requests, oldest first
	full    time.Time   // time of the last disk-full error
	took    []time.Duration
	next    int // slot of the next sample
	// p99 is computed from took. It is 0 after a new sample.
	p99 time.Duration
}

// Begin records the start of a request. Callers must call it in queue order.
func (m *LagMeter) Begin() {
	now := m.Now()
	m.mu.Lock()
	m.waiting = append(m.waiting, now)
	m.mu.Unlock()
}

// End records that the n oldest requests are durable or were rejected.
func (m *LagMeter) End(n int) {
	now := m.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	n, m.p99 = min(n, len(m.waiting)), 0
	for _, at := range m.waiting[:n] {
		if len(m.took) < lagSamples {
			m.took = append(m.took, 0)
		}
		m.took[m.next] = now.Sub(at)
		m.next = (m.next + 1) % lagSamples
	}
	m.waiting = m.waiting[:copy(m.waiting, m.waiting[n:])]
}

// Full records a disk-full error. The disk is responding, so the wait so far does not
// count as a hang.
func (m *LagMeter) Full() {
	now := m.Now()
	m.mu.Lock()
	m.full = now
	m.mu.Unlock()
}

// Lag returns how long the oldest pending request has waited for the disk, or 0 if
// none is pending, and the p99 latency of recent requests.
func (m *LagMeter) Lag() (oldest, p99 time.Duration) {
	now := m.Now()
	m.mu.Lock()
	if len(m.waiting) > 0 {
		oldest = now.Sub(m.waiting[0])
		if m.full.After(m.waiting[0]) {
			oldest = now.Sub(m.full)
		}
	}
	if p99 = m.p99; p99 != 0 {
		m.mu.Unlock()
		return oldest, p99
	}
	took, next := slices.Clone(m.took), m.next
	m.mu.Unlock()
	if len(took) > 0 {
		slices.Sort(took)
		p99 = took[len(took)*99/100]
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.next == next {
		m.p99 = p99
	}
	return oldest, p99
}
