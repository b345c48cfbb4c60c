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

// Stream selects whether calls use HTTP or a play stream, which is a long-lived QUIC
// stream to a node (package transport/play). Procedures that play streams do not
// support always use HTTP.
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
	// handoverWait is how long a request waits for a dial that is taking over the
	// connection of a latency probe. See lane.wait.
	handoverWait = 5 * time.Millisecond
	// muteFor is how long a connection may receive no packets after a request before
	// it is replaced.
	muteFor = 2 * time.Second
	// vouchFor limits how old the evidence that a node is up may be. Packets received
	// after a request count as evidence only until the request is this old.
	vouchFor = 2 * muteFor
	// proveAfter is how long a new stream may stay unused before the client sends a
	// request just to keep the node from closing it. See lane.prove.
	proveAfter = time.Second
	// unservedFor is the redial delay for a node that does not support streams.
	unservedFor = 10 * time.Minute
	// drainedFor is the redial delay for a draining node, and awayFor is how long that
	// node is ranked last.
	drainedFor = time.Second
	awayFor    = 10 * time.Second
)

// A connection counts as quiet if no packet arrives for too long after a request.
// Calls then fall back to TCP. The limit is quietFor, plus four round trips, plus
// random jitter of up to quietSpread.
//
// The limit is far above the 25 ms in which QUIC normally acknowledges, because a node
// is much slower when thousands of clients arrive at once. A needless fallback would
// add a handshake, which costs the node as much as twenty requests.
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
	// quietFor is how long the connection may receive nothing after a request, not
	// counting round trips. It is the constant of the same name plus random jitter.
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
	// got is the number of packets that link had received when the last request was
	// sent. asked is when a request first saw that number. If the count still equals
	// got, nothing has arrived since then.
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

// wait blocks until the dial finishes or ctx is done, in two cases:
//   - There is no HTTP fallback.
//   - The dial already has a connection, such as one left by a latency probe. Falling
//     back to HTTP would need a new handshake and be no faster.
//
// Otherwise wait returns immediately, so that the call can use HTTP.
func (l *lane) wait(ctx context.Context, dialed <-chan struct{}) error {
	for handover := false; ; {
		pause := soonAgain
		switch {
		case l.alone || l.soon():
		case l.probed.Load() && !handover:
			// The dial may have taken the probe's connection from the transport
			// without having set l.reached yet, so that there seems to be no
			// connection. Falling back to HTTP would cost the node a second handshake,
			// so check once more.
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

// succeeded records a successful request on stream. A node keeps a stream open once a
// request on it has succeeded, so the HTTP connection to that node may now close.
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

// prove keeps a new stream open by calling request, unless a real call succeeds on the
// stream within proveAfter. It does so once per dial.
//
// A node closes a new stream after 10 s if no request on it has succeeded. Without
// prove, a player who pauses longer than that between steps would redial at every step
// and never use the stream.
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

// bound shortens an attempt's timeout if no packet has arrived since the last request.
// The attempt then ends at the moment when calls would fall back to TCP (see quiet).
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

// there uses the open stream to check that the node is up, which saves a handshake. If
// a packet has arrived after a recent request, it returns the round-trip time.
// Otherwise rtt is 0, and open reports whether it is too early to tell.
func (l *lane) there() (rtt time.Duration, open bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stream == nil {
		return 0, l.reached && l.now().Sub(l.asked) < muteFor // the response to the hello will tell
	}
	select {
	case <-l.stream.Away():
		return 0, false
	default:
	}
	asked := l.now().Sub(l.asked)
	if l.link.Received() != l.got && asked < vouchFor {
		return l.link.MinRTT(), true
	}
	return 0, asked < muteFor
}

// roundTrip returns the round-trip time of the open stream, or 0.
func (l *lane) roundTrip() time.Duration {
	if l == nil {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stream == nil {
		return 0
	}
	select {
	case <-l.stream.Away():
		return 0
	default:
		return l.link.MinRTT()
	}
}

// started reports whether a stream is open or being dialed.
func (l *lane) started() bool {
	if l == nil {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.stream != nil || l.dialing != nil
}

// silent is called when a request on stream times out. It closes the connection if not
// even acknowledgements are arriving, because the connection's own timeout is much
// longer.
func (l *lane) silent(stream *play.Client) {
	if link := l.mute(stream); link != nil {
		link.Close(0, "no packets received")
	}
}

// mute checks whether stream has received no packet for muteFor. If so, it takes the
// stream out of use and returns its connection for the caller to close. Otherwise it
// returns nil.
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
