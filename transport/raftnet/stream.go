package raftnet

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/klauspost/compress/flate"
)

// stream is the dialing side of one stream. One goroutine writes to it and one
// reads from it.
type stream struct {
	conn net.Conn
	r    *bufio.Reader
	buf  []byte // reused by the writer
	// timeout limits the time in which no byte can be written.
	timeout time.Duration
	// compress is true if the requests are compressed. The first of them sets compressor.
	compress   bool
	compressor *compressor
	secrets    func(command []byte) [][2]int // may be nil
}

type compressor struct {
	*flate.Writer
	out bytes.Buffer
}

const compressionLevel = 3

var compressors = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(io.Discard, compressionLevel) // the level is valid
	return &compressor{Writer: w}
}}

// Write sends b at once. It fails only if the peer stops taking bytes.
func (s *stream) Write(b []byte) (int, error) {
	rest := b
	if s.compress {
		if s.compressor == nil {
			s.compressor, _ = compressors.Get().(*compressor)
			s.compressor.Reset(&s.compressor.out)
		}
		s.compressor.out.Reset()
		_, _ = s.compressor.Write(b) // a buffer accepts everything
		_ = s.compressor.Flush()
		rest = s.compressor.out.Bytes()
	}
	for {
		setDeadline(s.conn.SetWriteDeadline, s.timeout)
		n, err := s.conn.Write(rest)
		if err == nil {
			return len(b), nil
		}
		if n == 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
			return 0, fmt.Errorf("send request: %w", err)
		}
		rest = rest[n:]
	}
}

// send writes one request.
func (s *stream) send(request any) error {
	if q, ok := request.(*raft.AppendEntriesRequest); ok && s.compress && s.secrets != nil {
		request = maskSecrets(q, s.secrets)
	}
	frame, err := encodeRequest(s.buf, request)
	if err != nil {
		return err
	}
	if s.buf = frame; cap(frame) > keptFrame {
		s.buf = nil
	}
	_, err = s.Write(frame)
	return err
}

// sendLast writes a stream's last request, and frees its compressor.
func (s *stream) sendLast(request any) error {
	err := s.send(request)
	if s.compressor != nil {
		compressors.Put(s.compressor)
		s.compressor = nil
	}
	return err
}

// receive reads the response to the oldest request. failed reports that the stream is
// no longer usable.
func (s *stream) receive(answer any, timeout time.Duration) (failed bool, err error) {
	setDeadline(s.conn.SetReadDeadline, timeout)
	kind, b, err := readFrame(s.r)
	switch {
	case err != nil:
		return true, fmt.Errorf("receive response: %w", err)
	case kind != kindAnswer:
		return true, fmt.Errorf("receive response: unexpected message kind %d", kind)
	}
	remote, err := decodeAnswer(b, answer)
	if err != nil {
		return true, err
	}
	return false, remote
}

func setDeadline(set func(time.Time) error, after time.Duration) {
	var deadline time.Time
	if after > 0 {
		deadline = time.Now().Add(after)
	}
	_ = set(deadline)
}
