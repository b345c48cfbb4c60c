package play

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"
)

// Link is the byte stream that a Client runs on. *transport.Link implements it.
type Link interface {
	io.Reader
	sink
	// SetReadDeadline bounds Read.
	SetReadDeadline(t time.Time) error
	// CloseWrite closes the send side. It is never called concurrently with Write.
	CloseWrite() error
	// Close ends the connection at once.
	Close(code uint64, reason string)
}

// ClientConfig describes a client; zero values are defaults.
type ClientConfig struct {
	// Token is the first bearer token, which is sent in the hello frame. Requests
	// refer to tokens by number, and this one gets number 0.
	Token string
	// MaxAnswerBytes limits the size of a response body. The default is 16 MiB.
	MaxAnswerBytes int
	// HelloTimeout limits the wait for the node's welcome frame. The default is 3 s.
	HelloTimeout time.Duration
	// WriteTimeout is how long a write may stall before the stream is closed. The
	// default is 1 s.
	WriteTimeout time.Duration
	// Crowd, if not nil, is notified when a request finds the stream at the node's
	// in-flight limit.
	Crowd Crowd
	// FullWait limits how long a request waits on a full stream before it fails with
	// ErrFull. If zero, it waits until its context is done.
	FullWait time.Duration
}

// Crowd is notified when a stream is full. Full must not block. It may cancel less
// important requests to free capacity.
type Crowd interface{ Full() }

// ErrAway is returned for a request that was not sent because the node sent a goaway
// frame or the stream has closed.
var ErrAway = errors.New("the node takes no more requests on this stream")

// ErrFull is returned for a request that was not sent because the stream is at the
// node's in-flight limit.
var ErrFull = errors.New("the stream has too many requests in flight")

// ErrTooLarge is returned for a request that exceeds the node's size limit.
var ErrTooLarge = errors.New("the request exceeds the node's size limit")

// AwayError is returned by Open if the node responds to the hello with a goaway frame.
type AwayError struct{ Reason Reason }

func (e *AwayError) Error() string { return "the node refused the stream: " + e.Reason.String() }

// Error describes a request that got no response.
type Error struct {
	// Sent is false if no byte of the request was written, so the node cannot have
	// received it.
	Sent bool
	Err  error
}

func (e *Error) Error() string {
	if e.Sent {
		return "sent, outcome unknown: " + e.Err.Error()
	}
	return "not sent: " + e.Err.Error()
}

func (e *Error) Unwrap() error { return e.Err }

// Client sends requests to one node over a single stream. It is safe for concurrent
// use. out.mu guards the pending map and the fields after it.
type Client struct {
	link Link
	in   *reader
	out  *outbox
	// limits holds the limits from the node's welcome frame.
	limits welcomeFrame
	// slots is a semaphore that limits the requests in flight. crowd and fullWait come
	// from ClientConfig.
	slots    chan struct{}
	crowd    Crowd
	fullWait time.Duration
	// free pools finished requests. The pool is per client because a channel must not
	// leave the synctest bubble that created it.
	free sync.Pool

	away   chan struct{} // closed when no more requests are taken
	done   chan struct{} // closed when the stream is over
	reader sync.WaitGroup

	pending map[uint64]*pending
	lastID  uint64
	// Requests refer to bearer tokens by number. credentials maps each token to its
	// number, and byNumber is the reverse mapping. The turn field is the next number
	// to reuse once all numbers are taken.
	credentials map[string]uint32
	byNumber    []string
	turn        int
	isAway      bool
	finished    bool
	toldAt      time.Time // when a goaway frame arrived, or zero
	reason      Reason
	cause       error // why the stream is over
}

// pending is a pooled request that awaits its response. The goroutine that removes it
// from Client.pending fills in the result and then signals.
type pending struct {
	signal chan struct{} // signals that the result is ready; has capacity 1
	status Status
	body   []byte
	err    error
	sent   uint64 // byte offset of the request's frame among all data queued in the outbox
}

// Open sends the hello frame and waits for the welcome frame. It takes ownership of
// link.
func Open(ctx context.Context, link Link, cfg ClientConfig) (*Client, error) {
	setDefault(&cfg.MaxAnswerBytes, 16<<20)
	setDefault(&cfg.HelloTimeout, 3*time.Second)
	setDefault(&cfg.WriteTimeout, time.Second)
	c := &Client{
		link: link, crowd: cfg.Crowd, fullWait: cfg.FullWait, in: newReader(link, cfg.MaxAnswerBytes+headBytes), away: make(chan struct{}), done: make(chan struct{}),
		pending: map[uint64]*pending{}, credentials: map[string]uint32{cfg.Token: 0}, byNumber: []string{cfg.Token},
	}
	c.free.New = func() any { return &pending{signal: make(chan struct{}, 1)} }
	c.out = newOutbox(link, cfg.WriteTimeout, func(error) { link.Close(codeDone, "writing failed") })
	stop := context.AfterFunc(ctx, func() { link.Close(codeDone, "") })
	err := c.hello(cfg)
	if !stop() && err == nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		link.Close(codeDone, "")
		return nil, fmt.Errorf("open play stream: %w", err)
	}
	c.slots = make(chan struct{}, c.limits.maxInFlight)
	c.reader.Go(c.read)
	return c, nil
}

func (c *Client) hello(cfg ClientConfig) error {
	late := time.Now().Add(cfg.HelloTimeout)
	if err := errors.Join(c.link.SetWriteDeadline(late), c.link.SetReadDeadline(late)); err != nil {
		return err
	}
	if _, err := c.link.Write(appendHello(nil, Version, cfg.Token)); err != nil {
		return fmt.Errorf("send hello: %w", err)
	}
	for {
		kind, payload, err := c.in.next()
		if err != nil {
			return fmt.Errorf("wait for welcome: %w", err)
		}
		switch kind {
		case typeWelcome:
			c.limits, err = parseWelcome(payload)
			return errors.Join(err, c.link.SetReadDeadline(time.Time{}))
		case typeGoaway:
			reason, err := parseGoaway(payload)
			return errors.Join(err, &AwayError{Reason: reason})
		}
		if err := unknownFrame(kind); err != nil {
			return err
		}
	}
}

// Away returns a channel that is closed once the stream accepts no more requests, for
// example after a goaway frame.
func (c *Client) Away() <-chan struct{} { return c.away }

// Busy reports whether more than half of the in-flight limit is in use.
func (c *Client) Busy() bool { return len(c.slots) > cap(c.slots)/2 }

// Retire makes an idle stream reject further requests, without closing it. If a
// request is in flight, it does nothing and returns false.
func (c *Client) Retire() bool {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	if len(c.pending) > 0 {
		return false
	}
	c.setAway()
	return true
}

// Draining reports whether the node sent a goaway frame because it is shutting down.
func (c *Client) Draining() bool {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	return !c.toldAt.IsZero() && c.reason == ReasonDraining
}

// DrainingFor returns how long ago the node announced that it is shutting down. The result is
// meaningless unless [Client.Draining] is true.
func (c *Client) DrainingFor() time.Duration {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	return time.Since(c.toldAt)
}

// Do sends one request with the given bearer token and waits for the response. It
// appends the response body to the last argument and returns the extended slice. Every
// error is an *Error. If ctx is done first, Do sends a cancel frame to the node.
func (c *Client) Do(ctx context.Context, method uint32, token string, trace Trace, body, into []byte) (Status, []byte, error) {
	return c.do(ctx, method, token, trace, body, into, false)
}

// KeepAlive is like Do, for a request that only keeps a standby stream open. Until the next call
// of Do, a node at its connection limit may close the stream in favor of a new connection.
func (c *Client) KeepAlive(ctx context.Context, method uint32, token string, trace Trace, body, into []byte) (Status, []byte, error) {
	return c.do(ctx, method, token, trace, body, into, true)
}

// StandBy has the effect of KeepAlive without a request. It does nothing while one is in flight.
func (c *Client) StandBy() {
	c.out.mu.Lock()
	if len(c.pending) > 0 || c.isAway {
		c.out.mu.Unlock()
		return
	}
	before := len(c.out.buf)
	c.out.buf = appendStandby(c.out.buf)
	c.out.addedAsync(len(c.out.buf) - before)
}

func (c *Client) do(ctx context.Context, method uint32, token string, trace Trace, body, into []byte, standby bool) (Status, []byte, error) {
	if len(body) > int(c.limits.maxRequest) || len(token) > maxTokenBytes {
		return 0, nil, &Error{Err: ErrTooLarge}
	}
	select {
	case c.slots <- struct{}{}:
	default:
		if err := c.await(ctx); err != nil {
			return 0, nil, &Error{Err: err}
		}
	}
	p := c.free.Get().(*pending)
	id, err := c.post(ctx, p, method, token, trace, body, standby)
	if err != nil {
		<-c.slots
		c.free.Put(p)
		return 0, nil, &Error{Err: err}
	}
	select {
	case <-p.signal:
	case <-ctx.Done():
		if c.abandon(id) {
			c.free.Put(p)
			// Report the request as sent, because its frame is queued and may still be
			// written.
			return 0, nil, &Error{Sent: true, Err: ctx.Err()}
		}
		<-p.signal // the answer was being delivered
	}
	status, answer, err := p.status, append(into, p.body...), p.err
	if cap(p.body) > keptBytes {
		p.body = nil
	}
	p.err = nil
	c.free.Put(p)
	return status, answer, err
}

// await waits for a free slot on a full stream.
func (c *Client) await(ctx context.Context) error {
	if c.crowd != nil {
		c.crowd.Full()
	}
	var late <-chan time.Time
	if c.fullWait > 0 {
		timer := time.NewTimer(c.fullWait)
		defer timer.Stop()
		late = timer.C
	}
	select {
	case c.slots <- struct{}{}:
		return nil
	case <-c.away:
		return ErrAway
	case <-ctx.Done():
		return ctx.Err()
	case <-late:
		return ErrFull
	}
}

// post queues a request frame and returns the request's ID. Requests refer to bearer
// tokens by number, so for a new token post first queues an auth frame that assigns it
// a number.
func (c *Client) post(ctx context.Context, p *pending, method uint32, token string, trace Trace, body []byte, standby bool) (uint64, error) {
	var budget uint32
	if deadline, ok := ctx.Deadline(); ok {
		// Send a relative timeout, which clock skew does not affect.
		left := time.Until(deadline)
		if left <= 0 {
			return 0, context.DeadlineExceeded
		}
		budget = uint32(min(max(left.Milliseconds(), 1), 1<<31))
	}
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	o := c.out
	o.mu.Lock()
	if err := o.wait(); err != nil || c.isAway {
		o.mu.Unlock()
		return 0, errors.Join(ErrAway, err)
	}
	before := len(o.buf)
	credential, known := c.credentials[token]
	if !known {
		credential = c.bind(token)
		o.buf = appendAuth(o.buf, credential, token)
	}
	c.lastID++
	id := c.lastID
	p.sent = o.queued + uint64(len(o.buf)-before)
	c.pending[id] = p
	o.buf = appendRequest(o.buf, &requestFrame{id: id, method: method, credential: credential, budgetMS: budget, trace: trace, body: body})
	if standby && len(c.pending) == 1 {
		o.buf = appendStandby(o.buf)
	}
	o.addedAmong(len(o.buf)-before, len(c.pending))
	return id, nil
}

// bind assigns a token the number by which requests refer to it. Once all numbers are
// taken, it reuses them round-robin. Reuse does not affect requests that are already
// queued, because the node reads them before the frame that reassigns the number.
func (c *Client) bind(token string) uint32 {
	number := len(c.byNumber)
	if number < int(c.limits.maxCredentials) {
		c.byNumber = append(c.byNumber, token)
	} else {
		number = c.turn
		c.turn = (c.turn + 1) % len(c.byNumber)
		delete(c.credentials, c.byNumber[number])
		c.byNumber[number] = token
	}
	c.credentials[token] = uint32(number)
	return uint32(number)
}

// abandon cancels a request. It returns false if the response is already being
// delivered.
func (c *Client) abandon(id uint64) bool {
	c.out.mu.Lock()
	if c.pending[id] == nil {
		c.out.mu.Unlock()
		return false
	}
	c.settle(id)
	before := len(c.out.buf)
	c.out.buf = appendCancel(c.out.buf, id)
	c.out.addedAsync(len(c.out.buf) - before)
	return true
}

// settle removes a pending request and frees its slot. The caller must hold the mutex.
func (c *Client) settle(id uint64) {
	delete(c.pending, id)
	<-c.slots // never blocks, because this request holds a slot
	c.leave()
}

// leave closes the send side once the stream accepts no more requests and none is
// pending. The caller must hold the mutex.
func (c *Client) leave() {
	if !c.isAway || c.finished || len(c.pending) > 0 || c.cause != nil {
		return
	}
	c.finished = true
	c.out.work.Go(func() {
		if c.out.drained() == nil {
			_ = c.link.CloseWrite() // the node then ends the stream
		}
	})
}

// read delivers answers until the stream is over.
func (c *Client) read() {
	var err error
	for err == nil {
		var kind byte
		var payload []byte
		if kind, payload, err = c.in.next(); err != nil {
			break
		}
		switch kind {
		case typeAnswer:
			err = c.answer(payload)
		case typeGoaway:
			err = c.goaway(payload)
		default:
			err = unknownFrame(kind)
		}
	}
	c.end(err)
}

func (c *Client) answer(payload []byte) error {
	id, status, body, err := parseAnswer(payload)
	if err != nil {
		return err
	}
	c.out.mu.Lock()
	p := c.pending[id]
	if p == nil {
		known := id <= c.lastID
		c.out.mu.Unlock()
		if !known {
			return fmt.Errorf("response to request %d, but the last request is %d: %w", id, c.lastID, errMalformed)
		}
		return nil // its caller has given up
	}
	c.settle(id)
	c.out.mu.Unlock()
	p.status, p.body = status, append(p.body[:0], body...)
	p.signal <- struct{}{}
	return nil
}

func (c *Client) goaway(payload []byte) error {
	reason, err := parseGoaway(payload)
	if err != nil {
		return err
	}
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	c.toldAt, c.reason = time.Now(), reason
	c.setAway()
	c.leave()
	return nil
}

func (c *Client) setAway() {
	if !c.isAway {
		c.isAway = true
		close(c.away)
	}
}

// end fails all pending requests and closes the link.
func (c *Client) end(cause error) {
	c.out.stop(fmt.Errorf("play stream: %w", cause))
	c.out.mu.Lock()
	if !errors.Is(cause, io.EOF) || len(c.pending) > 0 {
		c.cause = cause
	}
	c.setAway()
	lost := c.pending
	handed := c.out.handed
	c.pending = map[uint64]*pending{}
	c.out.mu.Unlock()
	for _, p := range lost {
		p.body = p.body[:0]
		p.err = &Error{Sent: p.sent < handed, Err: fmt.Errorf("the play stream ended: %w", cause)}
		p.signal <- struct{}{}
	}
	c.link.Close(codeDone, "")
	close(c.done)
}

// Close ends the stream at once and waits for its goroutines. Requests in
// flight fail with their outcome unknown.
func (c *Client) Close() {
	c.link.Close(codeDone, "client is closing")
	c.reader.Wait()
	c.out.work.Wait()
}

// Done is closed when the stream is over, for whatever reason.
func (c *Client) Done() <-chan struct{} { return c.done }
