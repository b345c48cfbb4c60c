package raftnet

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/hashicorp/raft"
	"github.com/klauspost/compress/flate"
)

// Pauses after a failed Accept.
const (
	acceptPause    = 5 * time.Millisecond
	acceptPauseMax = time.Second
)

// accept serves the streams of other replicas until the transport is closed.
func (t *Transport) accept(serve func(net.Conn)) {
	pause := acceptPause
	for {
		conn, err := t.cfg.Stream.Accept()
		if err != nil {
			select {
			case <-t.closed:
				return
			default:
			}
			t.cfg.Logger.Warn("failed to accept a Raft stream", "error", err)
			timer := time.NewTimer(pause)
			select {
			case <-t.closed:
				timer.Stop()
				return
			case <-timer.C:
			}
			pause = min(2*pause, acceptPauseMax)
			continue
		}
		pause = acceptPause
		if !t.own(conn) || !t.start(func() { serve(conn) }) {
			_ = conn.Close()
		}
	}
}

// serving is one accepted stream. Its reader goroutine delivers requests, and its
// writer goroutine sends the responses.
type serving struct {
	t    *Transport
	conn net.Conn
	// answers holds the response channels of the pending requests, in order.
	answers chan chan raft.RPCResponse
	// ended is closed when the reader exits, after which responses are dropped. broken
	// is closed when the writer exits.
	ended, broken chan struct{}
}

func (t *Transport) serve(conn net.Conn) {
	s := &serving{
		t: t, conn: conn, answers: make(chan chan raft.RPCResponse, t.cfg.MaxInFlight),
		ended: make(chan struct{}), broken: make(chan struct{}),
	}
	go func() {
		defer close(s.broken)
		if err := s.write(); err != nil {
			_ = conn.Close()
		}
	}()
	err := s.read()
	close(s.ended)
	t.drop(conn)
	<-s.broken
	if !errors.Is(err, io.EOF) && !errors.Is(err, ErrClosed) {
		t.cfg.Logger.Debug("Raft stream closed", "remote", conn.RemoteAddr(), "error", err)
	}
}

// readPreface returns the reader for the stream's requests.
func readPreface(r *bufio.Reader) (io.Reader, error) {
	var preface [2]byte
	if _, err := io.ReadFull(r, preface[:]); err != nil {
		return nil, fmt.Errorf("read stream preface: %w", err)
	}
	switch preface {
	case [2]byte{prefaceMagic, wireVersion}:
		return r, nil
	case [2]byte{prefaceMagic, wireCompressed}:
		return flate.NewReader(r), nil
	}
	return nil, fmt.Errorf("read stream preface: %x is not a known version of this protocol", preface)
}

func (s *serving) read() error {
	r, err := readPreface(bufio.NewReaderSize(s.conn, readBuffer))
	if err != nil {
		return err
	}
	for {
		kind, b, err := readFrame(r)
		if err != nil {
			return err
		}
		request, err := decodeRequest(kind, b)
		if err != nil {
			return err
		}
		if err := s.handle(r, request); err != nil {
			return err
		}
	}
}

// handle serves one request. r is the rest of the stream.
func (s *serving) handle(r io.Reader, request any) error {
	t := s.t
	answer := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: request, RespChan: answer}
	select {
	case s.answers <- answer:
	case <-s.broken:
		return io.ErrClosedPipe
	case <-t.closed:
		return ErrClosed
	}
	switch q := request.(type) {
	case *raft.InstallSnapshotRequest:
		return t.install(q, io.LimitReader(r, q.Size), answer)
	case *snapshotOffer:
		rpc.Respond(t.spool.offer(q))
	case *snapshotPiece:
		rpc.Respond(new(storedPieces), t.spool.store(q))
	case *snapshotEnd:
		data, err := t.spool.open(q)
		if err != nil {
			rpc.Respond(nil, err)
			return nil
		}
		if err := t.install(q.InstallSnapshotRequest, data, answer); err != nil {
			return err
		}
		t.spool.done(data)
	default:
		fn := t.heartbeatFn()
		if fn == nil || !isHeartbeat(request) {
			return t.Inject(context.Background(), rpc)
		}
		fn(rpc)
	}
	return nil
}

// install delivers a snapshot, and waits until the consumer has read it and responded.
func (t *Transport) install(q *raft.InstallSnapshotRequest, data io.Reader, answer chan<- raft.RPCResponse) error {
	installed := make(chan raft.RPCResponse, 1)
	if err := t.Inject(context.Background(), raft.RPC{Command: q, Reader: data, RespChan: installed}); err != nil {
		return err
	}
	select {
	case a := <-installed:
		answer <- a
		return nil
	case <-t.closed:
		return ErrClosed
	}
}

func (t *Transport) heartbeatFn() func(raft.RPC) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.heartbeat
}

// write sends the responses in request order. Responses that are ready together share
// one write.
func (s *serving) write() error {
	w := bufio.NewWriter(s.conn)
	var frame []byte
	for {
		var next chan raft.RPCResponse
		select {
		case next = <-s.answers:
		case <-s.ended:
			return nil
		}
		var a raft.RPCResponse
		select {
		case a = <-next:
		default:
			if err := s.flush(w); err != nil {
				return err
			}
			select {
			case a = <-next:
			case <-s.ended:
				return nil
			case <-s.t.closed:
				return nil
			}
		}
		var err error
		if frame, err = encodeAnswer(frame, a); err != nil {
			return err
		}
		if _, err := w.Write(frame); err != nil {
			return fmt.Errorf("send response: %w", err)
		}
		if len(s.answers) == 0 {
			if err := s.flush(w); err != nil {
				return err
			}
		}
	}
}

func (s *serving) flush(w *bufio.Writer) error {
	if w.Buffered() == 0 {
		return nil
	}
	setDeadline(s.conn.SetWriteDeadline, s.t.cfg.StallTimeout)
	if err := w.Flush(); err != nil {
		return fmt.Errorf("send response: %w", err)
	}
	return nil
}
