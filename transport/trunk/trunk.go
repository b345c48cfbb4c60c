// Package trunk carries the many small calls between two nodes, those of
// forwarded players first of all, over one long-lived stream each way.
//
// A call of its own ([transport.RPC]) is a QUIC stream: opened, accepted, ended
// and forgotten by both sides, for some hundred bytes. On a trunk it is a frame
// of package play, and frames that meet on their way share packets. It promises
// what [transport.RPC] does: whether a call was sent, and whether it was
// answered.
//
// A trunk is never waited for. While there is none to a node (it is being
// opened, the node is of an older build, the line broke), and for what would
// hold up others by its size, calls take the other way.
//
// # Concurrency
//
// A [Trunk] is safe for concurrent use. Its Close ends every goroutine it
// started.
package trunk

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
)

const (
	// maxCallBytes is from which size on a call takes the other way.
	maxCallBytes = 64 << 10
	// maxInFlight bounds the calls of one node that are served at once.
	maxInFlight = 4096
	// openTimeout bounds the opening of a line, redialAfter is the time after a
	// failed one.
	openTimeout = 5 * time.Second
	redialAfter = 5 * time.Second
)

// Config describes one side of the trunks; all but Logger is required.
type Config struct {
	// Endpoint is served, Mesh dials.
	Endpoint *transport.Endpoint
	Mesh     *transport.Mesh
	// Calls take what has no line.
	Calls *transport.RPC
	// Handler serves peers' calls. A body is good until it returns; what it
	// returns is the trunk's.
	Handler transport.Handler
	// Methods are those a trunk carries. A frame names one by its place: it never
	// changes, new ones are added at the end.
	Methods []string
	// Logger; nil is silent.
	Logger *slog.Logger
}

// Trunk is a node's lines to and from the others. The mutex guards lines and
// what they point to, and closed.
type Trunk struct {
	cfg    Config
	server *play.Server
	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup // open; Add only while not closed

	mu     sync.Mutex
	lines  map[string]*line
	closed bool
}

// line is the way to one node.
type line struct {
	client  *play.Client // nil while there is none
	opening bool
	failed  time.Time // when opening it failed last
}

// New makes the endpoint serve trunks. It is closed before the mesh.
func New(cfg Config) (*Trunk, error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	t := &Trunk{cfg: cfg, lines: map[string]*line{}}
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

// Call asks a node and waits for its answer until ctx ends. Every error is a
// *transport.CallError.
func (t *Trunk) Call(ctx context.Context, node, method string, body []byte) ([]byte, error) {
	number := slices.Index(t.cfg.Methods, method)
	if number < 0 || len(body) > maxCallBytes {
		return t.cfg.Calls.Call(ctx, node, method, body)
	}
	client := t.to(node)
	if client == nil {
		return t.cfg.Calls.Call(ctx, node, method, body)
	}
	status, answer, err := client.Do(ctx, uint32(number), "", play.TraceOf(ctx), body, nil)
	var lost *play.Error // what every error of Do is
	switch {
	case errors.As(err, &lost) && !lost.Sent && ctx.Err() == nil:
		// The line is gone, and the node surely has not got the call.
		return t.cfg.Calls.Call(ctx, node, method, body)
	case err != nil:
		return nil, &transport.CallError{Node: node, Method: method, Sent: lost.Sent, Err: lost.Err}
	case status != play.StatusOK:
		return nil, transport.ReadFailure(node, method, answer)
	}
	return answer, nil
}

// to gives the line to a node, nil where there is none now; it is opened then.
func (t *Trunk) to(node string) *play.Client {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.lines[node]
	if l == nil {
		l = &line{}
		t.lines[node] = l
	}
	if l.client != nil {
		select {
		case <-l.client.Away():
			l.client = nil // what is under way there is answered there
		default:
			return l.client
		}
	}
	if !l.opening && !t.closed && time.Since(l.failed) >= redialAfter {
		l.opening = true
		t.work.Go(func() { t.keep(node, l) })
	}
	return nil
}

// keep opens a line and stays until it is over.
func (t *Trunk) keep(node string, l *line) {
	client, err := t.open(node)
	t.mu.Lock()
	l.opening = false
	if err != nil {
		l.failed = time.Now()
	} else {
		l.client = client
	}
	t.mu.Unlock()
	if err != nil {
		t.cfg.Logger.Debug("no trunk to a node, its calls go one by one", "peer", node, "error", err)
		return
	}
	select {
	case <-client.Done():
	case <-t.ctx.Done():
	}
	client.Close()
}

func (t *Trunk) open(node string) (*play.Client, error) {
	ctx, cancel := context.WithTimeout(t.ctx, openTimeout)
	defer cancel()
	conn, err := t.cfg.Mesh.Conn(ctx, node, transport.ALPNTrunk)
	if err != nil {
		return nil, err
	}
	stream, err := conn.OpenStream(ctx)
	if err != nil {
		return nil, err
	}
	return play.Open(ctx, link{stream}, play.ClientConfig{})
}

// link is a mesh stream as a play client wants it. The connection stays.
type link struct{ *transport.Stream }

func (l link) Close(code uint64, _ string) { l.Abort(code) }

// Close ends all lines at once; calls under way end with their outcome unknown.
func (t *Trunk) Close() error {
	t.mu.Lock()
	t.closed = true
	t.mu.Unlock()
	t.cancel()
	t.work.Wait()
	return t.server.Close()
}
