package experiment

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/stats"
)

// meter tracks recent acknowledgements to detect the steady state. mu guards all
// fields.
type meter struct {
	mu sync.Mutex
	// acked are the last acknowledgements, in order of arrival.
	acked       []sample
	first, last time.Time
}

type sample struct {
	at   time.Time
	took time.Duration
	node string
}

// meterWindow is how long samples are kept. busiestWindow is the period used to find
// the busiest node.
const (
	meterWindow   = time.Minute
	busiestWindow = 2 * time.Second
)

func (m *meter) record(r history.Record) {
	if !r.Mutating() || r.Effect != history.Applied {
		return
	}
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.last = now; m.first.IsZero() {
		m.first = now
	}
	m.acked = append(m.acked, sample{now, time.Duration(r.ReturnNS - r.CallNS), r.Node})
	if old := len(m.acked); old > 1<<16 && m.acked[old/2].at.Before(now.Add(-meterWindow)) {
		m.acked = slices.Clone(m.acked[old/2:])
	}
}

// silent returns the time since the last acknowledgement, or 0 before the first.
func (m *meter) silent() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.last.IsZero() {
		return 0
	}
	return time.Since(m.last)
}

// answered returns how many operations each node acknowledged within busiestWindow.
func (m *meter) answered() map[string]int {
	since := time.Now().Add(-busiestWindow)
	counts := map[string]int{}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, s := range slices.Backward(m.acked) {
		if s.at.Before(since) {
			break
		}
		counts[s.node]++
	}
	return counts
}

// judge measures the acknowledgements since now - h.For. It also returns the reason why the
// cluster is not in the steady state that h defines, or "" if it is.
func (m *meter) judge(h scenario.Hypothesis) (rate float64, p99 time.Duration, why string) {
	span := time.Duration(h.For)
	since := time.Now().Add(-span)
	m.mu.Lock()
	young := m.first.IsZero() || m.first.After(since)
	var times []time.Duration
	for _, s := range slices.Backward(m.acked) {
		if s.at.Before(since) {
			break
		}
		times = append(times, s.took)
	}
	m.mu.Unlock()
	slices.Sort(times)
	rate = float64(len(times)) / span.Seconds()
	switch p99 = stats.Quantile(times, 99); {
	case len(times) == 0:
		why = fmt.Sprintf("nothing was acknowledged within %s", span)
	case young:
		why = fmt.Sprintf("operations have been acknowledged for less than %s", span)
	case rate < h.AckedPerSecond:
		why = fmt.Sprintf("%.1f operations per second were acknowledged; the steady state requires %.1f", rate, h.AckedPerSecond)
	case h.P99 > 0 && p99 > time.Duration(h.P99):
		why = fmt.Sprintf("the 99th percentile is %s; the steady state allows %s", p99.Round(time.Millisecond), h.P99)
	}
	return rate, p99, why
}
