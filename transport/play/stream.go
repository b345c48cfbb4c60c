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

// stream is one play stream as the node sees it. The reader's goroutine owns
// in, credentials, lastID, and proven's reading; out's mutex guards calls,
// ended, leaving and proven.
type stream struct {
	server *Server
	link   byteStream
	from   transport.Identity
	peer   net.Addr
	in     *reader
	out    *outbox
	ctx    context.Context
	cancel context.CancelFunc

	credentials []any
	lastID      uint64
	deadline    time.Time // of reading, as last set
	quiet       time.Time // when the last frames had been served

	calls map[uint64]*call
	// ended are those of calls that the client has given up. They take no place: its next
	// request may come right behind.
	ended   int
	leaving bool
	proven  bool // a request has succeeded
	work    sync.WaitGroup
}

// call is one request from its frame to its answer; it is pooled.
type call struct {
	stream  *stream
	id      uint64
	ctx     context.Context
	cancel  context.CancelFunc
	ended   bool // the client has given it up
	request Request
}

func newStream(s *Server, link byteStream, peer net.Addr) *stream {
	st := &stream{
		server: s, link: link, peer: peer, calls: map[uint64]*call{},
		in: newReader(link, s.cfg.MaxRequestBytes+headBytes+maxTokenBytes),
	}
	if proved, ok := link.(*transport.Stream); ok {
		st.from = proved.Peer()
	}
	// A peer that does not read ends the stream.
	st.out = newOutbox(link, s.cfg.WriteTimeout, func(error) { link.Abort(codeOverload) })
	// The stream's own context ends when its send side does, which outlives
	// the wish to answer; this one ends with the reader.
	st.ctx, st.cancel = context.WithCancel(link.Context())
	return st
}

// run serves the stream to its end. It waits in read nearly all the time, with thousands of
// others, so it has little on the stack.
func (st *stream) run() { st.end(st.read()) }

// end finishes the stream after reading did.
func (st *stream) end(err error) {
	if errors.Is(err, io.EOF) || errors.Is(err, errOver) {
		// The client sends no more, or nothing we read, and still listens.
		st.work.Wait()
		if err = st.out.drained(); err == nil {
			_ = st.link.CloseWrite() // the answers are on their way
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
	_ = st.link.SetReadDeadline(time.Now().Add(st.server.cfg.HelloTimeout)) // an ended stream fails the read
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
		return st.request(payload)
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

// unknownFrame skips what may be ignored.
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
	// Numbers are given out one after the other, so that a table is enough.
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

// refuse answers from the reader's goroutine; waiting there for a peer that
// does not read is what slows it down.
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

// finish sends a request's answer and gives its memory back.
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
		st.out.added(len(st.out.buf) - before)
	}
	st.work.Done()
	if cap(body) > cap(c.request.Out) && cap(body) <= keptBytes {
		c.request.Out = body[:0]
	}
	out, in := c.request.Out, c.request.Body
	*c = call{request: Request{Out: out, Body: in}}
	st.server.free.Put(c)
}

// goAway tells the client to send no more; once is enough.
func (st *stream) goAway(reason Reason) {
	st.out.mu.Lock()
	if st.leaving {
		st.out.mu.Unlock()
		return
	}
	st.leaving = true
	before := len(st.out.buf)
	st.out.buf = appendGoaway(st.out.buf, reason)
	st.out.addedAside(len(st.out.buf) - before)
}

// patience is how long the stream may be without a frame.
func (st *stream) patience() time.Duration {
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

// renew moves the read deadline on, but not at every frame.
func (st *stream) renew() {
	patience := st.patience()
	now := time.Now()
	st.quiet = now
	if left := st.deadline.Sub(now); left > patience*3/4 && left <= patience {
		return
	}
	st.deadline = now.Add(patience)
	_ = st.link.SetReadDeadline(st.deadline) // an ended stream fails the read
}

var (
	errUnused = errors.New("no request for too long")
	// errOver ends a stream that was told why.
	errOver = errors.New("the stream is over")
)

// idle decides about a stream whose client was silent for too long: one with
// requests in flight is kept, another is told to go, and one that was told so
// before is ended.
func (st *stream) idle() error {
	// Patience may have grown since the deadline was set.
	late := st.quiet.Add(st.patience())
	st.out.mu.Lock()
	busy, leaving := len(st.calls) > 0, st.leaving
	st.out.mu.Unlock()
	now := time.Now()
	switch {
	case st.in.partial():
		return fmt.Errorf("read a frame that does not end: %w", errUnused)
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
