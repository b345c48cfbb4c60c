package telemetry

import (
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"sync"
)

// Health holds the three probes of an orchestrator. Startup passes once the node has
// replayed its log. Ready passes if players should be routed to the node. Live fails
// if the process needs a restart. Live must never depend on a quorum, because
// restarting nodes during a partition makes the outage worse.
//
// A node that has not started is not ready.
type Health struct {
	Startup, Ready, Live *Probe
}

// NewHealth returns probes for a node that is live but has not started.
func NewHealth() *Health {
	h := &Health{Startup: newProbe(), Ready: newProbe(), Live: newProbe()}
	h.Startup.Set("started", errors.New("the node is starting"))
	h.Ready.Check("started", func() error {
		if len(h.Startup.Failing()) > 0 {
			return errors.New("the node is starting")
		}
		return nil
	})
	return h
}

// Started marks the node's startup as complete.
func (h *Health) Started() { h.Startup.Set("started", nil) }

// Draining marks the node as not ready because it is shutting down.
func (h *Health) Draining() { h.Ready.Set("draining", errors.New("the node is draining")) }

// Probe is a set of named conditions, and passes if all of them pass. The mutex guards
// checks but is not held while a check runs.
type Probe struct {
	mu     sync.Mutex
	checks map[string]func() error
}

func newProbe() *Probe { return &Probe{checks: map[string]func() error{}} }

// Set sets the named condition to a fixed result. A nil error passes.
func (p *Probe) Set(name string, err error) {
	p.Check(name, func() error { return err })
}

// Check sets the named condition to a function that runs on every probe. The function
// must not block or perform I/O.
func (p *Probe) Check(name string, check func() error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.checks[name] = check
}

// Reason is one failing condition.
type Reason struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// Failing returns the failing conditions, sorted by name.
func (p *Probe) Failing() []Reason {
	p.mu.Lock()
	checks := maps.Clone(p.checks)
	p.mu.Unlock()
	reasons := []Reason{}
	for _, name := range slices.Sorted(maps.Keys(checks)) {
		if err := checks[name](); err != nil {
			reasons = append(reasons, Reason{Name: name, Reason: err.Error()})
		}
	}
	return reasons
}

// ServeHTTP responds with 200 or 503 and lists the failing conditions as JSON.
func (p *Probe) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	reasons := p.Failing()
	status, word := http.StatusOK, "ok"
	if len(reasons) > 0 {
		status, word = http.StatusServiceUnavailable, "failing"
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	// A write error only means that the client has disconnected.
	_ = json.NewEncoder(w).Encode(struct {
		Schema  int      `json:"schema"`
		Status  string   `json:"status"`
		Reasons []Reason `json:"reasons"`
	}{1, word, reasons})
}
