// Package trunk multiplexes small calls between two nodes, mainly forwarded player
// requests, over one long-lived stream in each direction, or several to a busy, distant node.
//
// [transport.RPC] opens and closes a QUIC stream for every call, which is expensive
// for a few hundred bytes. On a trunk a call is a frame of package play, and
// concurrent frames share packets. As with [transport.RPC], an error reports whether
// the call was sent and whether the peer responded.
//
// A call never waits for a trunk to open. It falls back to [transport.RPC] if the
// trunk is still opening or has failed, if the peer does not serve trunks, or if the
// call is so large that it would delay others.
//
// # Concurrency
//
// A [Trunk] is safe for concurrent use. Close stops every goroutine that it started.
package trunk

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
)

const (
	// maxCallBytes is the largest request body sent on the shared stream. Larger calls
	// use Config.Calls.
	maxCallBytes = 64 << 10
	// maxInFlight limits the calls on one stream that are served concurrently.
	maxInFlight = 4096
	// callsPerLine is about what one connection can keep in flight at 1% loss. maxLines limits
	// the connections to one node.
	callsPerLine = 24
	maxLines     = 16
	// openTimeout limits the time to open a trunk. redialAfter is the backoff after a
	// failed attempt.
	openTimeout = 5 * time.Second
	redialAfter = 5 * time.Second
)

// Config configures a Trunk. All fields except Logger are required.
type Config struct {
	// Endpoint accepts incoming trunks, and Mesh dials outgoing ones.
	Endpoint *transport.Endpoint
	Mesh     *transport.Mesh
	// Calls is the fallback for calls that cannot use the shared stream, for example
	// because it is not open yet.
	Calls *transport.RPC
	// Handler serves calls from peers. The request body is valid only until it
	// returns, and the trunk takes ownership of the response.
	Handler transport.Handler
	// Methods lists the methods that a trunk carries. Frames identify a method by its
	// index, so only append to this list.
	Methods []string
	// Logger is optional. If nil, nothing is logged.
	Logger *slog.Logger
}

// Trunk manages the long-lived streams that carry calls between this node and its
// peers. mu guards the fields below it, including the values in the map.
type Trunk struct {
	cfg    Config
	server *play.Server
	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup // counts the goroutines running keep; do not add to it after Close

	mu     sync.Mutex
	lines  map[string]*[maxLines]line
	closed bool
}

// line holds the state of a shared outgoing stream to one node.
type line struct {
	client  *play.Client // nil while there is none
	calls   atomic.Int32 // in flight; needs no lock
	opening bool
	failed  time.Time // time of the last failed attempt to open the stream
}

// New starts serving trunks on the endpoint. Close the Trunk before the mesh.
func New(cfg Config) (*Trunk, error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	t := &Trunk{cfg: cfg, lines: map[string]*[maxLines]line{}}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	var err error
	t.server, err = play.NewServer(play.ServerConfig{
		Endpoint: cfg.Endpoint, Handler: serving{cfg.Handler, cfg.Methods}, ALPN: transport.ALPNTrunk,
		MaxRequestBytes: maxCallBytes, MaxInFlight: maxInFlight, Logger: cfg.Logger,
	})
	if err != nil {
		return nil, fmt.Errorf("serve trunks: %w", err)
	}
	return t, nil
}

// Call sends a request to a node and waits for the response until ctx is done. Every
// error is a *transport.CallError.
func (t *Trunk) Call(ctx context.Context, node, method string, body []byte) ([]byte, error) {
	number := slices.Index(t.cfg.Methods, method)
	if number < 0 || len(body) > maxCallBytes {
		return t.cfg.Calls.Call(ctx, node, method, body)
	}
	l, client := t.to(node)
	if client == nil {
		return t.cfg.Calls.Call(ctx, node, method, body)
	}
	status, answer, err := client.Do(ctx, uint32(number), "", play.TraceOf(ctx), body, nil)
	l.calls.Add(-1)
	var lost *play.Error // every error from Do has this type
	switch {
	case errors.As(err, &lost) && !lost.Sent && ctx.Err() == nil:
		// The trunk closed before the call was sent, so falling back is safe.
		return t.cfg.Calls.Call(ctx, node, method, body)
	case err != nil:
		return nil, &transport.CallError{Node: node, Method: method, Sent: lost.Sent, Err: lost.Err}
	case status != play.StatusOK:
		return nil, transport.ReadFailure(node, method, answer)
	}
	return answer, nil
}

// to returns a line to a node and its client, and counts one more call on that line. The client
// is nil if no stream is open. Calls to a distant node overflow into further lines, each on a
// connection of its own, because one congestion window cannot carry them all.
func (t *Trunk) to(node string) (best *line, client *play.Client) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.lines[node] == nil {
		t.lines[node] = new([maxLines]line)
	}
	for lane := range t.lines[node] {
		l := &t.lines[node][lane]
		c := t.connect(node, lane, l)
		if c != nil && (best == nil || l.calls.Load() < best.calls.Load()) {
			best, client = l, c
		}
		// A line that is still opening may be enough, unless the open ones are far over their share.
		if best == nil || best.calls.Load() < callsPerLine || c == nil && best.calls.Load() < int32(lane+1)*callsPerLine ||
			lane == 0 && !t.cfg.Mesh.Distant(node, transport.ALPNTrunk) {
			break
		}
	}
	if best != nil {
		best.calls.Add(1)
	}
	return best, client
}

// connect returns a line's client. If its stream is not open, it starts opening one in the
// background and returns nil. The caller holds the mutex.
func (t *Trunk) connect(node string, lane int, l *line) *play.Client {
	if l.client != nil {
		select {
		case <-l.client.Away():
			l.client = nil // calls in flight still complete on the old stream
		default:
			return l.client
		}
	}
	if !l.opening && !t.closed && time.Since(l.failed) >= redialAfter {
		l.opening = true
		t.work.Go(func() { t.keep(node, lane, l) })
	}
	return nil
}

// keep opens the shared stream to a node, waits until the stream ends, and closes it.
func (t *Trunk) keep(node string, lane int, l *line) {
	client, err := t.open(node, lane)
	t.mu.Lock()
	l.opening = false
	if err != nil {
		l.failed = time.Now()
	} else {
		l.client = client
	}
	t.mu.Unlock()
	if err != nil {
		t.cfg.Logger.Debug("failed to open a trunk; using one stream per call", "peer", node, "error", err)
		return
	}
	select {
	case <-client.Done():
	case <-t.ctx.Done():
	}
	client.Close()
}

func (t *Trunk) open(node string, lane int) (*play.Client, error) {
	ctx, cancel := context.WithTimeout(t.ctx, openTimeout)
	defer cancel()
	conn, err := t.cfg.Mesh.Lane(ctx, node, transport.ALPNTrunk, lane)
	if err != nil {
		return nil, err
	}
	stream, err := conn.OpenStream(ctx)
	if err != nil {
		return nil, err
	}
	return play.Open(ctx, link{stream}, play.ClientConfig{})
}

// link adapts a mesh stream to play.Link. Its Close leaves the connection open.
type link struct{ *transport.Stream }

func (l link) Close(code uint64, _ string) { l.Abort(code) }

// Close closes all trunks immediately. Calls in flight fail with an unknown outcome.
func (t *Trunk) Close() error {
	t.mu.Lock()
	t.closed = true
	t.mu.Unlock()
	t.cancel()
	t.work.Wait()
	return t.server.Close()
}
