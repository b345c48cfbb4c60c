package play

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/connlimit"
)

// byteStream carries the frames: a stream of QUIC or of WebTransport.
type byteStream interface {
	io.Reader
	sink
	SetReadDeadline(t time.Time) error
	Context() context.Context
	CloseWrite() error
	Abort(code uint64)
}

// stream is the server side of one play stream. Only the reader goroutine uses the
// frame reader, the credentials, lastID and standby. out.mu guards the calls, ended, leaving
// and proven fields.
type stream struct {
	server *Server
	link   byteStream
	from   transport.Identity
	peer   net.Addr
	place  *connlimit.Slot
	in     *reader
	out    *outbox
	ctx    context.Context
	cancel context.CancelFunc

	credentials []any
	lastID      uint64
	standby     bool
	deadline    time.Time // the current read deadline
	quiet       time.Time // start of the current idle period

	calls map[uint64]*call
	// ended counts the requests that the client has canceled but whose handlers are
	// still running. They do not count toward MaxInFlight, because the client may send
	// its next request right after the cancel frame.
	ended   int
	leaving bool
	proven  bool // a request has succeeded
	work    sync.WaitGroup
}

// call holds the state of a request until its response is sent. Values are reused
// through a pool.
type call struct {
	stream  *stream
	id      uint64
	ctx     context.Context
	cancel  context.CancelFunc
	ended   bool // canceled by the client
	request Request
}

func newStream(s *Server, link byteStream, peer net.Addr, place *connlimit.Slot) *stream {
	st := &stream{
		server: s, link: link, peer: peer, place: place, calls: map[uint64]*call{},
		in: newReader(link, s.cfg.MaxRequestBytes+headBytes+maxTokenBytes),
	}
	if proved, ok := link.(*transport.Stream); ok {
		st.from = proved.Peer()
	}
	// Abort the stream if the peer stops reading.
	st.out = newOutbox(link, s.cfg.WriteTimeout, func(error) { link.Abort(codeOverload) })
	// Handlers get a derived context that is also canceled when the reader finishes.
	// The underlying stream's context alone would keep them running until the send
	// side closes.
	st.ctx, st.cancel = context.WithCancel(link.Context())
	return st
}

// run serves the stream until it ends. Thousands of these goroutines block in read
// nearly all the time, so run keeps its stack small.
func (st *stream) run() { st.end(st.read()) }

// end cleans up the stream after read has returned err.
func (st *stream) end(err error) {
	if errors.Is(err, io.EOF) || errors.Is(err, errOver) {
		// No more requests will be read, but the client is still waiting for
		// responses.
		st.work.Wait()
		if err = st.out.drained(); err == nil {
			_ = st.link.CloseWrite() // all responses have been written
		}
	}
	st.cancel()
	if err != nil {
		st.server.cfg.Logger.Debug("a play stream ended", "remote", st.peer.String(), "error", err)
		st.out.stop(err)
		code := uint64(codeDone)
		if errors.Is(err, errMalformed) || errors.Is(err, errTooLarge) {
			code = codeMalformed
		}
		st.link.Abort(code)
	}
	st.work.Wait()
	st.out.stop(transport.ErrClosed)
	st.out.work.Wait()
	st.server.quit(st)
}

func (st *stream) read() error {
	_ = st.link.SetReadDeadline(time.Now().Add(st.server.cfg.HelloTimeout)) // if the stream is closed, the next read reports it
	if err := st.hello(); err != nil {
		return err
	}
	for {
		if !st.in.buffered() {
			st.renew()
		}
		kind, payload, err := st.in.next()
		for errors.Is(err, os.ErrDeadlineExceeded) {
			if err = st.idle(); err == nil {
				kind, payload, err = st.in.next()
			}
		}
		if err != nil {
			return err
		}
		if err := st.frame(kind, payload); err != nil {
			return err
		}
	}
}

func (st *stream) hello() error {
	kind, payload, err := st.in.next()
	if err != nil {
		return fmt.Errorf("wait for hello: %w", err)
	}
	if kind != typeHello {
		return fmt.Errorf("first frame has type %#x: %w", kind, errMalformed)
	}
	version, token, err := parseHello(payload)
	if err != nil {
		return err
	}
	st.credentials = append(st.credentials, st.server.cfg.Handler.Credential(token))
	if version != Version {
		st.goAway(ReasonVersion)
		return errOver
	}
	if st.server.join(st) {
		st.goAway(ReasonDraining)
		return nil
	}
	cfg := &st.server.cfg
	st.out.mu.Lock()
	before := len(st.out.buf)
	st.out.buf = appendWelcome(st.out.buf, welcomeFrame{
		version: Version, maxRequest: uint32(cfg.MaxRequestBytes), maxInFlight: uint32(cfg.MaxInFlight), maxCredentials: uint32(cfg.MaxCredentials),
	})
	st.out.added(len(st.out.buf) - before)
	return nil
}

func (st *stream) frame(kind byte, payload []byte) error {
	switch kind {
	case typeRequest:
		st.setStandby(false)
		return st.request(payload)
	case typeStandby:
		st.setStandby(true)
		return nil
	case typeAuth:
		return st.auth(payload)
	case typeCancel:
		id, err := parseCancel(payload)
		if err != nil {
			return err
		}
		if id > st.lastID {
			return fmt.Errorf("cancel of request %d before it came: %w", id, errMalformed)
		}
		st.out.mu.Lock()
		if c := st.calls[id]; c != nil && !c.ended {
			c.ended = true
			st.ended++
			c.cancel()
		}
		st.out.mu.Unlock()
		return nil
	}
	return unknownFrame(kind)
}

func (st *stream) setStandby(standby bool) {
	if st.standby != standby {
		st.standby = standby
		st.place.SetStandby(standby)
	}
}

// unknownFrame returns an error unless the frame type may be ignored.
func unknownFrame(kind byte) error {
	if kind >= firstIgnorable && kind <= lastIgnorable {
		return nil
	}
	return fmt.Errorf("frame of unknown type %#x: %w", kind, errMalformed)
}

func (st *stream) auth(payload []byte) error {
	number, token, err := parseAuth(payload)
	if err != nil {
		return err
	}
	// Clients number their bearer tokens sequentially, so the number must either be in
	// use already or be the next unused one.
	if int(number) > len(st.credentials) || int(number) >= st.server.cfg.MaxCredentials {
		return fmt.Errorf("credential %d of %d: %w", number, len(st.credentials), errMalformed)
	}
	held := st.server.cfg.Handler.Credential(token)
	if int(number) == len(st.credentials) {
		st.credentials = append(st.credentials, held)
	} else {
		st.credentials[number] = held
	}
	return nil
}

func (st *stream) request(payload []byte) error {
	r, err := parseRequest(payload)
	if err != nil {
		return err
	}
	if r.id <= st.lastID || int(r.credential) >= len(st.credentials) {
		return fmt.Errorf("request %d after %d with credential %d: %w", r.id, st.lastID, r.credential, errMalformed)
	}
	st.lastID = r.id
	server := st.server
	if len(r.body) > server.cfg.MaxRequestBytes {
		return st.refuse(r.id, RefusedTooLarge)
	}
	if server.inFlight.Add(1) > int64(server.cfg.MaxInFlightTotal) {
		server.inFlight.Add(-1)
		return st.refuse(r.id, RefusedOverload)
	}
	c := server.free.Get().(*call)
	c.stream, c.id = st, r.id
	c.request = Request{
		Method: r.method, Credential: st.credentials[r.credential], Trace: r.trace, Peer: st.peer, From: st.from,
		Body: append(c.request.Body[:0], r.body...), Out: c.request.Out[:0],
	}
	budget := server.cfg.MaxCallTime
	if r.budgetMS > 0 {
		budget = min(budget, time.Duration(r.budgetMS)*time.Millisecond)
	}
	c.ctx, c.cancel = context.WithTimeout(st.ctx, budget)
	st.out.mu.Lock()
	full := len(st.calls)-st.ended >= server.cfg.MaxInFlight || len(st.calls) >= 2*server.cfg.MaxInFlight
	if !full {
		st.calls[r.id] = c
	}
	st.out.mu.Unlock()
	if full {
		server.inFlight.Add(-1)
		c.cancel()
		return st.refuse(r.id, RefusedOverload)
	}
	st.work.Add(1)
	server.dispatch(c)
	return nil
}

// refuse sends an error response from the reader goroutine. Blocking here applies
// backpressure to a peer that does not read.
func (st *stream) refuse(id uint64, why Refusal) error {
	body := st.server.cfg.Handler.Refuse(why)
	return st.send(func(b []byte) []byte { return appendAnswer(b, id, StatusError, body) })
}

func (st *stream) send(frame func([]byte) []byte) error {
	st.out.mu.Lock()
	if err := st.out.wait(); err != nil {
		st.out.mu.Unlock()
		return err
	}
	before := len(st.out.buf)
	st.out.buf = frame(st.out.buf)
	st.out.added(len(st.out.buf) - before)
	return nil
}

// finish sends the response and returns the call to the pool.
func (c *call) finish(status Status, body []byte) {
	st := c.stream
	c.cancel()
	st.out.mu.Lock()
	err := st.out.wait()
	delete(st.calls, c.id)
	if c.ended {
		st.ended--
	}
	if err != nil {
		st.out.mu.Unlock()
	} else {
		st.proven = st.proven || status == StatusOK
		before := len(st.out.buf)
		st.out.buf = appendAnswer(st.out.buf, c.id, status, body)
		st.out.addedAmong(len(st.out.buf)-before, len(st.calls))
	}
	st.work.Done()
	if cap(body) > cap(c.request.Out) && cap(body) <= keptBytes {
		c.request.Out = body[:0]
	}
	out, in := c.request.Out, c.request.Body
	*c = call{request: Request{Out: out, Body: in}}
	st.server.free.Put(c)
}

// goAway sends a goaway frame unless one was sent already.
func (st *stream) goAway(reason Reason) {
	st.out.mu.Lock()
	if st.leaving {
		st.out.mu.Unlock()
		return
	}
	st.leaving = true
	before := len(st.out.buf)
	st.out.buf = appendGoaway(st.out.buf, reason)
	st.out.addedAsync(len(st.out.buf) - before)
}

// idleTimeout returns how long the stream may go without a frame.
func (st *stream) idleTimeout() time.Duration {
	st.out.mu.Lock()
	defer st.out.mu.Unlock()
	switch {
	case st.leaving:
		return st.server.cfg.HelloTimeout
	case !st.proven:
		return st.server.cfg.NewcomerTimeout
	}
	return st.server.cfg.IdleTimeout
}

// renew extends the read deadline. It skips the update while more than three quarters
// of the timeout remain.
func (st *stream) renew() {
	timeout := st.idleTimeout()
	now := time.Now()
	st.quiet = now
	if left := st.deadline.Sub(now); left > timeout*3/4 && left <= timeout {
		return
	}
	st.deadline = now.Add(timeout)
	_ = st.link.SetReadDeadline(st.deadline) // if the stream is closed, the next read reports it
}

var (
	errUnused = errors.New("no request for too long")
	// errOver ends a stream after a goaway frame has told the client the reason.
	errOver = errors.New("the stream is over")
)

// idle handles a read timeout, and returns an error if the stream should be closed. A
// timeout in the middle of a frame is always an error. Otherwise, a stream with
// requests in flight stays open. An idle stream gets a goaway frame on its first
// timeout and is closed on the next.
func (st *stream) idle() error {
	// The timeout may have grown since the deadline was set.
	late := st.quiet.Add(st.idleTimeout())
	st.out.mu.Lock()
	busy, leaving := len(st.calls) > 0, st.leaving
	st.out.mu.Unlock()
	now := time.Now()
	switch {
	case st.in.partial():
		return fmt.Errorf("timed out in the middle of a frame: %w", errUnused)
	case now.Before(late):
	case busy:
		late = now.Add(st.server.cfg.HelloTimeout)
	case leaving:
		return errUnused
	default:
		st.goAway(ReasonIdle)
		st.quiet, late = now, now.Add(st.server.cfg.HelloTimeout)
	}
	st.deadline = late
	return st.link.SetReadDeadline(late)
}
