package links

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/telemetry"
)

// These are the times for which a process is reported after its last attempt. One that waits
// calls every few seconds.
const (
	reportCopyFor = 5 * time.Minute
	reportWaitFor = 10 * time.Second
)

// Watch reports refused and waiting processes. It is safe for concurrent use.
type Watch struct {
	metrics *telemetry.Metrics
	log     *slog.Logger

	mu      sync.Mutex
	refused map[origin]time.Time
	waiting map[waiter]time.Time
}

type (
	origin struct{ node, addr string }
	waiter struct{ voter, peer, addr string }
)

// NewWatch returns a Watch that has seen no process.
func NewWatch(metrics *telemetry.Metrics, log *slog.Logger) *Watch {
	return &Watch{metrics: metrics, log: log, refused: map[origin]time.Time{}, waiting: map[waiter]time.Time{}}
}

// Refused reports a copy of a running node.
func (w *Watch) Refused(node, addr string) {
	w.mu.Lock()
	_, known := w.refused[origin{node, addr}]
	w.refused[origin{node, addr}] = time.Now()
	w.metrics.RefusedCopy(node, addr, true)
	w.mu.Unlock()
	if !known {
		w.log.Warn("refused a copy of a running voter: shut down the host at that address", "voter", node, "address", addr)
	}
}

// Waits reports why a voter's process waits for a peer to admit it. A nil reason ends the report.
func (w *Watch) Waits(voter, peer, addr string, reason error) {
	key := waiter{voter, peer, addr}
	w.mu.Lock()
	_, known := w.waiting[key]
	if reason == nil {
		delete(w.waiting, key)
	} else {
		w.waiting[key] = time.Now()
	}
	w.metrics.WaitingProcess(voter, peer, addr, reason != nil)
	w.mu.Unlock()
	if !known && reason != nil {
		w.log.Warn("a voter's process waits to be admitted: if this lasts, run `edgereel doctor`", "voter", voter, "peer", peer, "address", addr, "reason", reason)
	}
}

// Run stops reporting the processes that no longer call, until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	for wait.For(ctx, reportWaitFor/2) {
		w.mu.Lock()
		maps.DeleteFunc(w.refused, func(o origin, last time.Time) bool {
			recent := time.Since(last) < reportCopyFor
			w.metrics.RefusedCopy(o.node, o.addr, recent)
			return !recent
		})
		maps.DeleteFunc(w.waiting, func(p waiter, last time.Time) bool {
			recent := time.Since(last) < reportWaitFor
			w.metrics.WaitingProcess(p.voter, p.peer, p.addr, recent)
			return !recent
		})
		w.mu.Unlock()
	}
}
