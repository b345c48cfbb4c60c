package transport

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/quic-go/quic-go"
)

// Stream is a reliable byte stream inside a connection. It is a net.Conn: Close
// may be called while a Read or Write is under way and ends both. Data written
// before Close still arrives, unless a Write was under way.
type Stream struct {
	conn   *Conn
	quic   *quic.Stream
	writer chan struct{} // a lock for writing or closing the send side; receive to acquire it

	closeOnce sync.Once
	onClose   func() // set before the stream is shared, may be nil
}

var _ net.Conn = (*Stream)(nil)

func newStream(conn *Conn, stream *quic.Stream) *Stream {
	s := &Stream{conn: conn, quic: stream, writer: make(chan struct{}, 1)}
	s.writer <- struct{}{}
	conn.openedStreams.Add(1)
	return s
}

func (s *Stream) Read(p []byte) (int, error) { return s.quic.Read(p) }

func (s *Stream) Write(p []byte) (int, error) {
	<-s.writer
	defer func() { s.writer <- struct{}{} }()
	if s.conn.alpn == ALPNRaft {
		return s.conn.writes.write(s.quic, p)
	}
	return s.quic.Write(p)
}

// CloseWrite ends the send side: the peer reads EOF after the data.
func (s *Stream) CloseWrite() error {
	select {
	case <-s.writer:
		defer func() { s.writer <- struct{}{} }()
		return s.quic.Close()
	default:
		// quic-go forbids Close during a Write, and that Write may be blocked on a
		// dead peer, so reset the stream instead.
		s.quic.CancelWrite(codeDone)
		return nil
	}
}

// Close ends both directions.
func (s *Stream) Close() error {
	var err error
	s.closeOnce.Do(func() {
		s.quic.CancelRead(codeDone)
		err = s.CloseWrite()
		s.closed()
	})
	return err
}

// Abort ends both directions at once; the peer's calls fail with code.
func (s *Stream) Abort(code uint64) {
	s.closeOnce.Do(func() {
		s.quic.CancelRead(quic.StreamErrorCode(code))
		s.quic.CancelWrite(quic.StreamErrorCode(code))
		s.closed()
	})
}

func (s *Stream) closed() {
	s.conn.closedStreams.Add(1)
	if s.onClose != nil {
		s.onClose()
	}
}

// Context returns a context that is canceled when the peer cancels the stream or the
// connection closes.
func (s *Stream) Context() context.Context { return s.quic.Context() }

// Peer returns the peer's verified identity.
func (s *Stream) Peer() Identity { return s.conn.peer }

// LocalAddr returns the endpoint's address.
func (s *Stream) LocalAddr() net.Addr { return s.conn.endpoint.Addr() }

// RemoteAddr is where the peer's packets come from.
func (s *Stream) RemoteAddr() net.Addr { return s.conn.RemoteAddr() }

// SetDeadline sets both deadlines.
func (s *Stream) SetDeadline(t time.Time) error { return s.quic.SetDeadline(t) }

// SetReadDeadline sets the deadline for pending and future Read calls.
func (s *Stream) SetReadDeadline(t time.Time) error { return s.quic.SetReadDeadline(t) }

// SetWriteDeadline sets the deadline for pending and future Write calls.
func (s *Stream) SetWriteDeadline(t time.Time) error { return s.quic.SetWriteDeadline(t) }
