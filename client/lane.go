package client

import (
	"context"
	"errors"
	"fmt"
	"net"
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
	// StreamAuto uses a node's play stream, and HTTP if the node has none or UDP is blocked.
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
	// seconds if thousands of clients reconnect at once.
	streamDial = 10 * time.Second
	// firstRedial and lastRedial are the initial and maximum backoff after a failed
	// dial.
	firstRedial = 100 * time.Millisecond
	lastRedial  = time.Minute
	// fullWait is how long a request waits on a full stream before it falls back to
	// HTTP.
	fullWait = 20 * time.Millisecond
	// operatorDialWait is how long an operator's call waits for a dial before it uses HTTP.
	operatorDialWait = 200 * time.Millisecond
	// muteFor is how long a connection may receive no packets before a call replaces it.
	// A keep-alive replaces nothing, because the node is probably down and no player waits for it.
	muteFor = 5 * time.Second
	// unservedFor is the redial delay for a node that does not support streams.
	unservedFor = 10 * time.Minute
	// drainedFor is the redial delay for a draining node, and awayFor is how long that
	// node is ranked last.
	drainedFor = time.Second
	awayFor    = 10 * time.Second
)

// errUnreachable ends a dial that caused an ICMP "port unreachable".
var errUnreachable = errors.New("connection refused")

// isBusy reports whether a node has refused a dial because it is at a connection limit, or has
// no CPU time for new players.
func isBusy(err error) bool {
	var busy interface{ Busy() }
	return errors.As(err, &busy)
}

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
	// udp is nil if there is no HTTP fallback. It is set before first use.
	udp *udpCheck

	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup // do not add after close
	// proven is the last stream on which a request has succeeded.
	proven atomic.Pointer[play.Client]

	mu sync.Mutex
	// stream is the current stream, or nil. Streams in old finish their pending
	// requests.
	stream *play.Client
	old    []*play.Client
	link   *transport.Link // the connection of stream or of the dial in progress, or nil
	// got is the number of packets that link had received when the last request was
	// sent. asked is when a request first saw that number, or when the dial began.
	got     uint64
	asked   time.Time
	dialing chan struct{}           // closed when the current dial finishes; nil if not dialing
	abort   context.CancelCauseFunc // ends the current dial
	err     error                   // the error of the last dial
	// overHTTP is set from evidence that HTTP will do better until the node responds over UDP.
	overHTTP bool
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
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// connect returns the open stream, and dials if there is none. A player waits even for a slow
// dial, because a second connection would only add to the node's work.
func (l *lane) connect(ctx context.Context, a *attempt) (*play.Client, error) {
	stream, dialed, err := l.get(a)
	if dialed == nil {
		return stream, err
	}
	var impatient <-chan time.Time
	switch {
	case l.usesHTTP():
		return nil, errNoStream
	case l.mayUseHTTP(a):
		silent, rtt, _ := l.silence()
		impatient = time.After(operatorDialWait + 2*rtt - silent)
	}
	watched, w := l.watch(ctx)
	defer w.stop()
	select {
	case <-dialed:
	case <-impatient:
	case <-watched.Done():
		return nil, fmt.Errorf("connect to %s: %w", l.address, context.Cause(watched))
	}
	if stream, dialed, err = l.get(a); dialed != nil {
		err = errNoStream
	}
	if errors.Is(err, errUnreachable) && l.udp != nil && !l.usesHTTP() && l.udp.onlyTCP(ctx, l) {
		l.fallBack()
	}
	return stream, err
}

// watch returns a context that ends with errUDPBlocked if the attempt of ctx should use TCP.
func (l *lane) watch(ctx context.Context) (context.Context, watching) {
	if l.udp == nil || attemptOf(ctx).background {
		return ctx, watching{}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	return ctx, watching{l.udp.watch(ctx, l, cancel), cancel}
}

// get returns the open stream. If there is none, it starts a dial unless it is backing
// off, and returns a channel that is closed when the dial finishes. If both stream and
// dialed are nil, err gives the reason.
func (l *lane) get(a *attempt) (stream *play.Client, dialed <-chan struct{}, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	if l.closed {
		return nil, nil, transport.ErrClosed
	}
	if l.isOpen() {
		if got := l.link.Received(); got != l.got {
			l.got, l.asked, l.overHTTP = got, now, false
		}
		switch {
		case now.Sub(l.asked) >= muteFor && !a.background:
			l.work.Go(l.stream.Close) // the connection's own timeout is much longer
		case l.overHTTP:
			return nil, nil, errUDPBlocked
		default:
			return l.stream, nil, nil
		}
	}
	if l.stream != nil {
		l.retire()
	}
	switch {
	case now.Before(l.drained):
		return nil, nil, errDrained
	case l.dialing != nil:
		return nil, l.dialing, nil
	case now.Before(l.notBefore):
		return nil, nil, l.err
	}
	ctx, abort := context.WithCancelCause(l.ctx)
	l.dialing, l.abort, l.link, l.asked = make(chan struct{}), abort, nil, now
	l.work.Go(func() {
		defer abort(nil)
		l.dial(ctx, a.token)
	})
	return nil, l.dialing, nil
}

// isOpen reports whether the stream accepts requests. The caller must hold the mutex.
func (l *lane) isOpen() bool {
	if l.stream == nil {
		return false
	}
	select {
	case <-l.stream.Away():
		return false
	default:
		return true
	}
}

// connected reports whether a call would start no handshake for a stream.
func (l *lane) connected() bool {
	if l == nil {
		return false
	}
	l.mu.Lock()
	open := l.isOpen()
	l.mu.Unlock()
	return open || l.hasProbeConnection()
}

// hasProbeConnection reports whether a dial would reuse the connection of a probe.
func (l *lane) hasProbeConnection() bool {
	if l == nil {
		return false
	}
	greeter, ok := l.streams.(Greeter)
	return ok && greeter.Linked(l.address)
}

// atLimit reports whether the node has recently had no place for this client's stream.
func (l *lane) atLimit() bool {
	if l == nil {
		return false
	}
	limited, ok := l.streams.(interface{ AtLimit(address string) bool })
	return ok && limited.AtLimit(l.address)
}

// usesHTTP reports whether calls use HTTP while no stream is open.
func (l *lane) usesHTTP() bool { return l.udp != nil && (l.hasFallenBack() || l.udp.usesTCP(l)) }

func (l *lane) hasFallenBack() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.overHTTP
}

// received returns the number of packets that the open stream's connection has received.
func (l *lane) received() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stream == nil {
		return 0
	}
	return l.link.Received()
}

// mayUseHTTP reports whether an attempt that finds no stream uses HTTP. An operator's payments
// must not queue behind new players.
func (l *lane) mayUseHTTP(a *attempt) bool { return l.udp != nil && !a.isPlayer || l.usesHTTP() }

// silence returns how long a request or a dial has waited without any packet from the node, not
// even an acknowledgement. ok is false if nothing waits. rtt is 0 before the handshake.
func (l *lane) silence() (silent, rtt time.Duration, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.link != nil {
		rtt = max(l.link.MinRTT(), 1)
	}
	if l.dialing == nil && !l.isOpen() || l.link != nil && l.link.Received() != l.got {
		return 0, rtt, false
	}
	return l.now().Sub(l.asked), rtt, true
}

// acknowledges reports whether the stream is open, and no request has waited for a packet for
// longer than a round trip and the given time.
func (l *lane) acknowledges(within time.Duration) bool {
	if l == nil {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.isOpen() && (l.link.Received() != l.got || l.now().Sub(l.asked) < within+l.link.MinRTT())
}

// expectPacket starts to measure silence anew. It returns false if the stream is not open, or if
// a recent request has already done so.
func (l *lane) expectPacket() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.isOpen() || l.now().Sub(l.asked) < quietFor {
		return false
	}
	l.got, l.asked = l.link.Received(), l.now()
	return true
}

// fallBack makes calls use TCP. The stream stays open, and is used again if a packet arrives.
func (l *lane) fallBack() {
	if greeter, ok := l.streams.(Greeter); ok {
		greeter.Muted(l.address)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.overHTTP = true
	l.proven.Store(nil)
}

// unreachable ends a handshake with a closed port. Its retransmissions back off, so a new dial
// reaches a restarted node sooner.
func (l *lane) unreachable() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.dialing != nil && l.link == nil {
		l.abort(errUnreachable)
	}
}

// background runs fn in a goroutine that close waits for, unless the lane is closed.
func (l *lane) background(fn func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.closed {
		l.work.Go(fn)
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
	if l.stream.Draining() { // the node may have restarted since, if no call has needed this stream
		l.drained = l.now().Add(drainedFor - l.stream.DrainingFor())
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

func (l *lane) dial(ctx context.Context, token string) {
	ctx, cancel := context.WithTimeout(ctx, streamDial)
	defer cancel()
	link, err := l.streams.DialLink(ctx, l.address, transport.ALPNPlay)
	var stream *play.Client
	if err == nil {
		l.mu.Lock()
		l.link, l.got, l.asked = link, link.Received(), l.now()
		l.mu.Unlock()
		stream, err = play.Open(ctx, link, play.ClientConfig{
			Token: token, MaxAnswerBytes: maxResponseBytes, HelloTimeout: streamDial, Crowd: l.full, FullWait: l.fullWait,
		})
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.dialing)
	l.dialing = nil
	if err == nil {
		l.stream, l.failures, l.err, l.overHTTP = stream, 0, nil, false
		return
	}
	if ctx.Err() != nil {
		err = fmt.Errorf("connect to %s: %w", l.address, context.Cause(ctx))
	}
	l.failed(err)
}

// failed decides when to dial again, and whether calls use HTTP until then. The caller must
// hold the mutex.
func (l *lane) failed(err error) {
	l.err = err
	l.failures++
	pause := min(firstRedial<<min(l.failures-1, 16), lastRedial)
	away, refused := errors.AsType[*play.AwayError](err)
	network, isNetwork := errors.AsType[net.Error](err)
	switch {
	case errors.Is(err, transport.ErrNotServed), refused && away.Reason == play.ReasonVersion:
		l.overHTTP, pause = true, unservedFor
	case refused && away.Reason == play.ReasonDraining:
		l.drained = l.now().Add(drainedFor)
	case isBusy(err), errors.Is(err, errUnreachable), isNetwork && network.Timeout(): // the node is down or busy, or UDP is blocked
		l.overHTTP = l.overHTTP || l.udp != nil && l.udp.usesTCP(l)
	default:
		l.overHTTP = true
	}
	if !l.overHTTP {
		pause = firstRedial // calls need the dial, and have their own backoff
	}
	l.notBefore = l.now().Add(pause + jitter(pause/4))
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
