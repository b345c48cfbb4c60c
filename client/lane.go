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

// Stream chooses how the calls a play stream carries are sent.
type Stream int

// Ways of sending.
const (
	// StreamAuto uses a node's play stream where it has one and HTTP meanwhile.
	StreamAuto Stream = iota
	// StreamOff uses HTTP alone.
	StreamOff
	// StreamOnly never sends over HTTP what a stream carries.
	StreamOnly
)

// Streams is an HTTP that can also open play streams; *transport.HTTPClient is
// one.
type Streams interface {
	// DialLink connects to host:port for a public protocol and opens a stream;
	// transport.ErrNotServed is of a node that lacks the protocol.
	DialLink(ctx context.Context, address, alpn string) (*transport.Link, error)
}

// Greeter is an HTTP whose probes connect for play streams; *transport.HTTPClient is one.
type Greeter interface {
	// ProbeFor names the protocol. It is called before the first probe.
	ProbeFor(alpn string)
	// Linked says whether DialLink finds a probe's connection to an address.
	Linked(address string) bool
	// Muted has requests to an address go over TCP for now, because nothing is heard over UDP.
	Muted(address string)
}

// Obituaries is an HTTP that notices when the process behind an address has ended;
// *transport.HTTPClient is one.
type Obituaries interface {
	// OnGone sets who hears of the address; fn returns at once. It may be wrong.
	OnGone(fn func(address string))
}

// Times of streams.
const (
	// streamDial bounds a dial with its hello. A node to which thousands return at once
	// takes seconds for them all, and HTTP carries the calls meanwhile.
	streamDial = 10 * time.Second
	// firstRedial and lastRedial bound the pause after a dial that failed.
	firstRedial = 100 * time.Millisecond
	lastRedial  = time.Minute
	// fullWait is how long a request waits for a place on a stream before HTTP takes it.
	fullWait = 20 * time.Millisecond
	// soonAgain is how often a request that waits for a dial looks whether it still should.
	soonAgain = 100 * time.Millisecond
	// handoverWait is how long a dial gets to report that it has taken a probe's connection.
	handoverWait = 5 * time.Millisecond
	// muteFor is how long a line may be without any packet, though it was asked, before
	// another one is dialed.
	muteFor = 2 * time.Second
	// vouchFor is how long what came after a request says that its node is there.
	vouchFor = 2 * muteFor
	// proveAfter is how long a new stream waits for a call before it is given one.
	proveAfter = time.Second
	// unservedFor is how long a node without streams is not asked for one.
	unservedFor = 10 * time.Minute
	// drainedFor is how long a node that drains is not asked for a stream, and
	// awayFor how long it is the last choice of all.
	drainedFor = time.Second
	awayFor    = 10 * time.Second
)

// A request waits for a sign that the line works for quietFor at least and four round trips
// more, and each lane for up to quietSpread on top. QUIC acknowledges within 25 ms, but a node
// to which thousands come at once is late for all of them, and a handshake with it costs as
// much as twenty requests.
const (
	quietFor    = time.Second
	quietSpread = 250 * time.Millisecond
)

// errQuiet is of a line on which nothing is heard.
var errQuiet = errors.New("nothing is heard on the play stream")

// errDrained is of a node that said that it stops.
var errDrained = errors.New("the node is draining")

// lane keeps the play stream to one node: dialed on use, one dial at a time,
// not again for a while after a failure. The mutex guards everything below it.
type lane struct {
	address string
	streams Streams
	now     func() time.Time
	// full is told of a request that finds no place on the stream; fullWait bounds how
	// long it waits for one. Both are set before the first use.
	full     play.Crowd
	fullWait time.Duration
	// quietFor is this lane's; see the constant.
	quietFor time.Duration
	// alone says that nothing else carries the calls; set before the first use.
	alone bool

	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup // dials and proofs; Add only while not closed
	// probed is set if the current dial began while a probe's connection was available.
	probed atomic.Bool
	// proven is the last stream on which a request has succeeded.
	proven atomic.Pointer[play.Client]

	mu sync.Mutex
	// stream is the newest one, nil before; old ones still answer what they were
	// asked.
	stream  *play.Client
	link    *transport.Link // the stream's, or of the dial that says hello
	heard   uint64          // packets it had received when heardAt was set
	heardAt time.Time
	// got is what it had received when asked was set, at the first request since then.
	got     uint64
	asked   time.Time
	old     []*play.Client
	dialing chan struct{} // closed when the dial under way has ended, nil without
	reached bool          // that dial has a connection, and says hello
	proving bool          // prove has been called since the last dial began
	err     error         // of the last dial
	// notBefore is when to dial again; failures are the dials since a success.
	notBefore time.Time
	failures  int
	// drained is until when the node is known to drain.
	drained time.Time
	closed  bool
}

func newLane(address string, streams Streams, now func() time.Time) *lane {
	l := &lane{address: address, streams: streams, now: now}
	l.quietFor = quietFor + rand.N(quietSpread) //nolint:gosec // spreads handshakes, guards nothing
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// get gives the live stream. Where there is none, a dial is begun unless it is
// too early for one, and wait is closed when it has ended; without a wait, err
// says why there is no stream now.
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

// wait waits for the end of a dial: to the end of the request's time where nothing else
// carries the calls, or where the dial has the connection of a probe, which is open or about
// to be: a busy node would answer no other handshake sooner. Otherwise it does not wait.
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

// await says whether there is a stream, after the dial for one.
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

// succeeded is told of each request that did on a stream. From the first one on the node
// keeps the stream, and HTTP is not needed beside it.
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

// prove has a request made on a new stream unless a call takes it soon, once for each dial.
// A node ends a stream without a success after 10 s: who plays more slowly would dial at each
// step, and never find it open.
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
			<-dialed // ends with the lane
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

// bound shortens the time of an attempt to the moment at which the line counts as quiet.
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

// quiet says that nothing has come for a while since a request or the hello was sent, not
// even an acknowledgement. HTTP, told to go over TCP, carries the calls until something does.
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

// there gives the round trip to a node that was asked a moment ago and has sent something
// since: it needs no handshake to say that it is there. It is 0 where that is not known; open
// says that the line may still tell.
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

// silent is told of a request on a stream that got no answer in its time. The connection
// itself waits long before it gives up; where not even an acknowledgement comes, a new one
// is better.
func (l *lane) silent(stream *play.Client) {
	if link := l.mute(stream); link != nil {
		link.Close(0, "nothing is heard")
	}
}

// mute gives the link of a stream that is not used any more because nothing is heard.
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

// letGo ends the stream unless a request is under way on it.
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

// retire lets a stream that takes no more requests finish by itself.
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
	pause += rand.N(pause/4 + 1) //nolint:gosec // spreads dials, guards nothing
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

// close ends the streams; what is in flight fails with its outcome unknown.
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
