package transport

import (
	"context"
	"crypto/tls"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/edgereel/edgereel/internal/wait"
)

const (
	// A node admits newcomerBurst new players at once, and newcomersPerCPU each second, however
	// busy it is. Further ones need spare CPU time.
	newcomerBurst   = 256
	newcomersPerCPU = 2
	// spareDelay is the average wait for a CPU below which a node has time to spare.
	spareDelay = 4 * time.Millisecond
	// A browser shows an error page instead of retrying, so its handshake waits for up to
	// browserWait, which is less than any handshake's timeout.
	browserWait    = 4 * time.Second
	browserRecheck = 500 * time.Millisecond
	// extensionPreSharedKey marks a ClientHello that resumes a TLS session (RFC 8446).
	extensionPreSharedKey = 41
)

// busyError means that a node has refused the handshake of a new player.
type busyError struct{}

func (busyError) Error() string { return "the node is too busy for a new player" }

// Busy lets package client recognize the error.
func (busyError) Busy() {}

// newcomers keeps new players out while the CPUs are saturated, so that connected players keep
// playing. It is safe for concurrent use.
type newcomers struct {
	always *rate.Limiter
	// measure returns how long a goroutine waits for a CPU now. delay is its moving average.
	measure func(context.Context) time.Duration
	delay   atomic.Int64
}

func newNewcomers() *newcomers {
	perSecond := rate.Limit(newcomersPerCPU * runtime.GOMAXPROCS(0))
	return &newcomers{always: rate.NewLimiter(perSecond, newcomerBurst), measure: cpuDelay}
}

// cpuDelay measures the queues of both the operating system and Go's scheduler.
func cpuDelay(ctx context.Context) time.Duration {
	start := time.Now()
	wait.For(ctx, time.Millisecond)
	runtime.Gosched()
	return time.Since(start) - time.Millisecond
}

func (n *newcomers) hasRoom(ctx context.Context) bool {
	if n.always.Allow() {
		return true
	}
	// The cap keeps a single pause from closing the node for long.
	sample := min(n.measure(ctx), 8*spareDelay)
	return time.Duration(n.delay.Add((int64(sample)-n.delay.Load())/8)) < spareDelay
}

// admit waits for at most patience until a new player may connect.
func (n *newcomers) admit(ctx context.Context, patience time.Duration) error {
	for start := time.Now(); !n.hasRoom(ctx); {
		pause := spread(browserRecheck)
		if time.Since(start)+pause > patience || !wait.For(ctx, pause) {
			return busyError{}
		}
	}
	return nil
}

// admitHandshake waits until a public handshake may start. Only new players need spare CPU time:
// operators use HTTP on the API's port, and a client that was connected before resumes its TLS
// session.
func (e *Endpoint) admitHandshake(hello *tls.ClientHelloInfo, timeout time.Duration) (err error) {
	start := time.Now()
	switch {
	case slices.Contains(hello.Extensions, extensionPreSharedKey):
	case e.cfg.BrowserCertificate != nil:
		err = e.newcomers.admit(e.ctx, browserWait)
	case slices.Contains(hello.SupportedProtos, ALPNPlay):
		err = e.newcomers.admit(e.ctx, 0)
	}
	if err != nil {
		if e.cfg.OnBusy != nil {
			e.cfg.OnBusy()
		}
		return err
	}
	return e.handshakes.admit(hello, timeout-time.Since(start))
}

// busyBackoff spaces a client's handshakes with the nodes that have refused it. There is one for
// all nodes, because even a refusal costs CPU time.
type busyBackoff struct {
	attempts int
	until    time.Time
}

// allow reports whether the next attempt is due. If so, it schedules the one after it.
func (b *busyBackoff) allow() bool {
	if time.Now().Before(b.until) {
		return false
	}
	if time.Since(b.until) > refusedPause/4 { // the client has stopped waiting since then
		b.attempts = 0
	}
	b.until = time.Now().Add(spread(time.Second << min(b.attempts, 3)))
	b.attempts++
	return true
}

// spread returns between 50% and 150% of d.
func spread(d time.Duration) time.Duration {
	return d/2 + rand.N(d) //nolint:gosec // jitter is not security sensitive
}
