package connlimit

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// newFor is the time in which a new connection's client chooses its node.
	newFor = 10 * time.Second
	// usedFor is how long any request but a probe keeps a connection in use. It is the server's idle
	// timeout, so a player who pauses never loses their place sooner because of a probe.
	usedFor = 2 * time.Minute
)

type (
	connectionKey struct{}
	probeKey      struct{}
)

// httpConnection infers from the requests whether a connection is a standby, because a browser
// cannot say anything about its connections. The mutex guards the fields below it.
type httpConnection struct {
	slot *Slot

	mu        sync.Mutex
	inFlight  int
	usedUntil time.Time
	standby   bool
}

// WithSlot returns the context for the requests of the HTTP connection that holds slot.
func WithSlot(ctx context.Context, slot *Slot) context.Context {
	return context.WithValue(ctx, connectionKey{}, &httpConnection{slot: slot, usedUntil: time.Now().Add(newFor)})
}

// MarkProbe records that the request of ctx is of the kind that keeps a standby open.
func MarkProbe(ctx context.Context) {
	if probe, ok := ctx.Value(probeKey{}).(*atomic.Bool); ok {
		probe.Store(true)
	}
}

// FindStandbys lets new connections evict the idle ones that carry only probes.
func FindStandbys(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c, ok := r.Context().Value(connectionKey{}).(*httpConnection); ok {
			// A browser may send a preflight request first, and a Go client without streams gets the root.
			probe := new(atomic.Bool)
			probe.Store(r.Method == http.MethodOptions || r.URL.Path == "/")
			r = r.WithContext(context.WithValue(r.Context(), probeKey{}, probe))
			c.begin()
			defer func() { c.end(probe.Load()) }()
		}
		next.ServeHTTP(w, r)
	})
}

func (c *httpConnection) begin() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.inFlight++
	c.setStandby(false)
}

func (c *httpConnection) end(probe bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inFlight--; !probe {
		c.usedUntil = time.Now().Add(usedFor)
	}
	c.setStandby(c.inFlight == 0 && time.Now().After(c.usedUntil))
}

func (c *httpConnection) setStandby(standby bool) {
	if c.standby != standby {
		c.standby = standby
		c.slot.SetStandby(standby)
	}
}
