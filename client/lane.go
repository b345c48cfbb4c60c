package client

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
)

// Stream selects the transport for procedures that play streams support.
type Stream int

// Stream modes.
const (
	// StreamAuto uses a node's play stream when it is open, and HTTP otherwise.
	StreamAuto Stream = iota
	// StreamOff uses only HTTP.
	StreamOff
	// StreamOnly never falls back to HTTP for procedures that play streams support.
	StreamOnly
)

// Streams is an optional extension of [HTTP] that opens play streams.
// *transport.HTTPClient implements it.
type Streams interface {
	// DialLink connects to host:port with the given protocol and opens a stream. It
	// returns transport.ErrNotServed if the node does not support the protocol.
	DialLink(ctx context.Context, address, alpn string) (*transport.Link, error)
}

// Greeter is an optional extension of [HTTP] whose probe connections can be reused for
// play streams. *transport.HTTPClient implements it.
type Greeter interface {
	// ProbeFor sets the protocol that probes negotiate. It is called before the first
	// probe.
	ProbeFor(alpn string)
	// Linked reports whether DialLink can reuse a probe's connection to address.
	Linked(address string) bool
	// Muted temporarily switches requests to address to TCP, because no UDP packets
	// are arriving.
	Muted(address string)
}

// Obituaries is an optional extension of [HTTP] that detects when the process at an
// address has exited. *transport.HTTPClient implements it.
type Obituaries interface {
	// OnGone sets the function to call with such an address. fn must not block, and
	// must tolerate false reports.
	OnGone(fn func(address string))
}

// Stream timeouts and intervals.
const (
	// streamDial is the timeout for a dial, including the hello exchange. A node needs
	// seconds if thousands of clients reconnect at once. Calls use HTTP meanwhile.
	streamDial = 10 * time.Second
	// firstRedial and lastRedial are the initial and maximum backoff after a failed
	// dial.
	firstRedial = 100 * time.Millisecond
	lastRedial  = time.Minute
	// fullWait is how long a request waits on a full stream before it falls back to
	// HTTP.
	fullWait = 20 * time.Millisecond
	// soonAgain is how often a request rechecks whether a dial is still worth waiting
	// for.
	soonAgain = 100 * time.Millisecond
	// handoverWait is how long a dial gets to report that it has taken a probe's connection.
	handoverWait = 5 * time.Millisecond
	// muteFor is how long a connection may receive no packets after a request before
	// it is replaced.
	muteFor = 2 * time.Second
	// vouchFor is how long after a request received packets count as evidence that the
	// node is up.
	vouchFor = 2 * muteFor
	// proveAfter is how long a new stream may stay unused before prove sends a request
	// on it.
	proveAfter = time.Second
	// unservedFor is the redial delay for a node that does not support streams.
	unservedFor = 10 * time.Minute
	// drainedFor is the redial delay for a draining node, and awayFor is how long that
	// node is ranked last.
	drainedFor = time.Second
	awayFor    = 10 * time.Second
)

// A connection counts as quiet if no packet follows a request within quietFor, plus
// four round trips, plus per-lane jitter of up to quietSpread. QUIC normally
// acknowledges within 25 ms, but a node is much slower when thousands of clients
// arrive at once, and each needless handshake costs it as much as twenty requests.
const (
	quietFor    = time.Second
	quietSpread = 250 * time.Millisecond
)

// errQuiet means that the stream's connection is receiving no packets.
var errQuiet = errors.New("the play stream is receiving no packets")

// errDrained means that the node has announced that it is shutting down.
var errDrained = errors.New("the node is draining")

// lane manages the play stream to one node. It dials on demand, one dial at a time,
// and backs off after a failure. mu guards the fields below it.
type lane struct {
	address string
	streams Streams
	now     func() time.Time
	// full is notified when a request finds the stream full, and fullWait limits how
	// long that request waits. Both are set before first use.
	full     play.Crowd
	fullWait time.Duration
	// quietFor is the constant quietFor plus this lane's jitter.
	quietFor time.Duration
	// alone means that there is no HTTP fallback. It is set before first use.
	alone bool

	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup // dial and prove goroutines; do not add after close
	// probed is set if the current dial began while a probe's connection was available.
	probed atomic.Bool
	// proven is the last stream on which a request has succeeded.
	proven atomic.Pointer[play.Client]

	mu sync.Mutex
	// stream is the current stream, or nil. Streams in old finish their pending
	// requests.
	stream  *play.Client
	link    *transport.Link // the connection of stream, or of the dial in progress
	heard   uint64          // packets received on link as of heardAt
	heardAt time.Time
	// got is the packet count of link at the time asked, which is when the first
	// request saw that count.
	got     uint64
	asked   time.Time
	old     []*play.Client
	dialing chan struct{} // closed when the current dial finishes; nil if not dialing
	reached bool          // the current dial has connected and is exchanging hellos
	proving bool          // prove has been called since the last dial began
	err     error         // the error of the last dial
	// notBefore is the earliest time for the next dial. failures counts consecutive
	// failed dials.
	notBefore time.Time
	failures  int
	// drained is the time until which the node is considered to be draining.
	drained time.Time
	closed  bool
}

func newLane(address string, streams Streams, now func() time.Time) *lane {
	l := &lane{address: address, streams: streams, now: now}
	l.quietFor = quietFor + rand.N(quietSpread) //nolint:gosec // jitter is not security sensitive
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// get returns the open stream. If there is none, it starts a dial unless it is backing
// off, and returns a channel that is closed when the dial finishes. If both stream and
// wait are nil, err gives the reason.
func (l *lane) get(token string) (stream *play.Client, wait <-chan struct{}, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stream != nil {
		select {
		case <-l.stream.Away():
			l.retire()
		default:
			if l.quiet() {
				return nil, nil, errQuiet
			}
			return l.stream, nil, nil
		}
	}
	now := l.now()
	switch {
	case l.closed:
		return nil, nil, transport.ErrClosed
	case now.Before(l.drained):
		return nil, nil, errDrained
	case l.dialing != nil:
		return nil, l.dialing, nil
	case now.Before(l.notBefore):
		return nil, nil, l.err
	}
	l.dialing, l.proving = make(chan struct{}), false
	l.work.Go(func() { l.dial(token) })
	return nil, l.dialing, nil
}

// wait blocks until the dial finishes or ctx is done, but only if there is no HTTP
// fallback or the dial already has a connection, such as a probe's. A busy node would
// not complete a new HTTP handshake any sooner. In all other cases wait returns
// immediately.
func (l *lane) wait(ctx context.Context, dialed <-chan struct{}) error {
	for handover := false; ; {
		pause := soonAgain
		switch {
		case l.alone || l.soon():
		case l.probed.Load() && !handover:
			// For a moment after the dial takes the probe's connection, neither the
			// transport nor the lane reports it. Falling back to HTTP then would cost
			// the node a second handshake, so check once more.
			handover, pause = true, handoverWait
		default:
			if handover {
				l.probed.Store(false)
			}
			return nil
		}
		select {
		case <-dialed:
			return nil
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (l *lane) soon() bool {
	l.mu.Lock()
	reached, quiet := l.reached, l.reached && l.quiet()
	l.mu.Unlock()
	if reached {
		return !quiet
	}
	return l.hasProbeConnection()
}

// hasProbeConnection reports whether a dial would reuse the connection of a probe.
func (l *lane) hasProbeConnection() bool {
	greeter, ok := l.streams.(Greeter)
	return ok && greeter.Linked(l.address)
}

// await dials if necessary and reports whether a stream is open afterwards.
func (l *lane) await(ctx context.Context, token string) bool {
	stream, wait, _ := l.get(token)
	if wait == nil {
		return stream != nil
	}
	select {
	case <-wait:
		stream, _, _ = l.get(token)
		return stream != nil
	case <-ctx.Done():
		return false
	}
}

// succeeded records a successful request on stream. After the first one the node keeps
// the stream open, so the HTTP connection is no longer needed.
func (l *lane) succeeded(stream *play.Client) {
	if l.proven.Load() == stream {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stream == stream {
		l.proven.Store(stream)
		l.link.Relieve()
	}
}

// prove sends request on a new stream unless a real call uses the stream soon. It does
// so once per dial. A node closes a stream that has had no successful request after 10
// s, so a slower player would otherwise redial at every step and never use the stream.
func (l *lane) prove(request func(context.Context)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || l.proving {
		return
	}
	l.proving = true
	dialed := l.dialing
	l.work.Go(func() {
		if dialed != nil {
			<-dialed // closing the lane cancels the dial
		}
		select {
		case <-time.After(proveAfter):
		case <-l.ctx.Done():
			return
		}
		if l.unproven() {
			request(l.ctx)
		}
	})
}

func (l *lane) unproven() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.stream != nil && l.stream != l.proven.Load()
}

// bound shortens an attempt's timeout so that it expires when the connection would
// count as quiet.
func (l *lane) bound(limit time.Duration) time.Duration {
	if l == nil || l.alone {
		return limit
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stream == nil || l.link.Received() != l.got {
		return limit
	}
	if left := l.quietFor + 4*l.link.RTT() - l.now().Sub(l.asked); left > 0 {
		limit = min(limit, left+time.Millisecond)
	}
	return limit
}

// quiet reports whether no packet, not even an acknowledgement, has arrived for too
// long after a request or hello. If so, calls use HTTP over TCP until a packet
// arrives.
func (l *lane) quiet() bool {
	now := l.now()
	if got := l.link.Received(); got != l.got {
		l.got, l.asked = got, now
		return false
	}
	if l.alone || now.Sub(l.asked) <= l.quietFor+4*l.link.RTT() {
		return false
	}
	if greeter, ok := l.streams.(Greeter); ok {
		greeter.Muted(l.address)
	}
	return true
}

// there returns the round-trip time if the node has sent a packet after a recent
// request, which shows without a handshake that it is up. Otherwise rtt is 0, and open
// reports whether such a packet may still arrive in time.
func (l *lane) there() (rtt time.Duration, open bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stream == nil {
		return 0, false
	}
	select {
	case <-l.stream.Away():
		return 0, false
	default:
	}
	asked := l.now().Sub(l.asked)
	if l.link.Received() != l.got && asked < vouchFor {
		return l.link.RTT(), true
	}
	return 0, asked < muteFor
}

// silent is called when a request on stream times out. It closes the connection if not
// even acknowledgements are arriving, because the connection's own timeout is much
// longer.
func (l *lane) silent(stream *play.Client) {
	if link := l.mute(stream); link != nil {
		link.Close(0, "no packets received")
	}
}

// mute retires stream and returns its link if no packet has arrived for muteFor.
// Otherwise it returns nil.
func (l *lane) mute(stream *play.Client) *transport.Link {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stream != stream {
		return nil
	}
	now := l.now()
	if heard := l.link.Received(); heard != l.heard {
		l.heard, l.heardAt = heard, now
		return nil
	}
	if now.Sub(l.heardAt) < muteFor {
		return nil
	}
	l.retire()
	return l.link
}

// letGo closes the stream unless a request is in flight on it.
func (l *lane) letGo() {
	l.mu.Lock()
	stream := l.stream
	if stream == nil || !stream.Retire() {
		l.mu.Unlock()
		return
	}
	l.stream = nil
	l.mu.Unlock()
	stream.Close()
}

// retire moves the current stream to l.old, where it finishes its pending requests.
func (l *lane) retire() {
	if l.stream.Draining() {
		l.drained = l.now().Add(drainedFor)
	}
	kept := l.old[:0]
	for _, stream := range l.old {
		select {
		case <-stream.Done():
		default:
			kept = append(kept, stream)
		}
	}
	l.old, l.stream = append(kept, l.stream), nil
}

func (l *lane) dial(token string) {
	ctx, cancel := context.WithTimeout(l.ctx, streamDial)
	defer cancel()
	l.probed.Store(l.hasProbeConnection())
	link, err := l.streams.DialLink(ctx, l.address, transport.ALPNPlay)
	var stream *play.Client
	if err == nil {
		l.mu.Lock()
		l.reached, l.link, l.got, l.asked = true, link, link.Received(), l.now()
		l.mu.Unlock()
		stream, err = play.Open(ctx, link, play.ClientConfig{
			Token: token, MaxAnswerBytes: maxResponseBytes, HelloTimeout: streamDial, Crowd: l.full, FullWait: l.fullWait,
		})
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.dialing)
	l.dialing, l.reached = nil, false
	if err == nil {
		l.stream, l.failures, l.err = stream, 0, nil
		l.heard, l.heardAt = link.Received(), l.now()
		return
	}
	l.err = err
	l.failures++
	pause := firstRedial
	for range min(l.failures-1, 16) {
		pause = min(2*pause, lastRedial)
	}
	pause += rand.N(pause/4 + 1) //nolint:gosec // jitter is not security sensitive
	var away *play.AwayError
	switch {
	case errors.Is(err, transport.ErrNotServed):
		pause = unservedFor
	case errors.As(err, &away) && away.Reason == play.ReasonVersion:
		pause = unservedFor
	case errors.As(err, &away) && away.Reason == play.ReasonDraining:
		l.drained = l.now().Add(drainedFor)
	}
	l.notBefore = l.now().Add(pause)
}

// close closes all streams. Requests in flight fail with the effect unknown.
func (l *lane) close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.cancel()
	l.work.Wait()
	l.mu.Lock()
	all := l.old
	if l.stream != nil {
		all = append(all, l.stream)
	}
	l.mu.Unlock()
	for _, stream := range all {
		stream.Close()
	}
}
