package client

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"
)

// handle holds one caller's access token, and what its calls have learned. It is safe for
// concurrent use, because each call works on its own route. The mutex guards the fields below it.
type handle struct {
	c        *Client
	isPlayer bool
	// inRound keeps the caller on its node while a game round is open, unless the node fails.
	inRound atomic.Bool
	// served is the node that completed the last call.
	served atomic.Pointer[node]

	mu      sync.Mutex
	token   string
	learned routing
	total   Stats
	lastAck time.Time
}

// routing decides where a call is sent. It never affects the effect that a call reports.
type routing struct {
	// at is the node in use, nil before the first call.
	at *node
	// leads is the shard leader that committed the last operation, or nil if unknown.
	leads *node
	// detour is nil unless the caller has been directed to another area.
	detour *detour
	hedges hedgeBudget
}

// route is one call's copy of its handle's routing. The copy includes the hedge budget, so that
// all the calls that wait for a dead node can leave it at once.
type route struct {
	*handle
	routing
	initial routing
	stats   Stats
	// acked is zero unless the call has succeeded.
	acked time.Time
}

func (h *handle) newRoute() *route {
	h.mu.Lock()
	defer h.mu.Unlock()
	return &route{handle: h, routing: h.learned, initial: h.learned}
}

// end passes on what the call has learned and counted.
func (r *route) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.learned.at, r.learned.leads = r.at, r.leads
	if r.detour != r.initial.detour {
		r.learned.detour = r.detour
	}
	r.learned.hedges = min(max(r.learned.hedges+r.hedges-r.initial.hedges, 0), maxHedges*callsPerHedge)
	r.total.Calls += r.stats.Calls
	r.total.Attempts += r.stats.Attempts
	r.total.Streamed += r.stats.Streamed
	r.total.Failovers += r.stats.Failovers
	if r.acked.After(r.lastAck) {
		r.total.LongestGap = max(r.total.LongestGap, r.acked.Sub(cmp.Or(r.lastAck, r.acked)))
		r.lastAck = r.acked
	}
}

// Renew replaces the caller's access token, starting with the next attempt of every call. It works
// even if the old token has already expired.
func (h *handle) Renew(token string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.token = token
}

func (h *handle) currentToken() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.token
}

// Stats returns the counters of the calls that have ended.
func (h *handle) Stats() Stats {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.total
}
