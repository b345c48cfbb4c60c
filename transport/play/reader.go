package play

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

const (
	// restingBytes is the initial buffer size, which is enough while frames arrive one
	// at a time. A buffer that keeps filling up grows to at least busyBytes.
	restingBytes = 512
	busyBytes    = 4 << 10
	// keptBytes is the largest buffer that is kept for the next frame.
	keptBytes = 64 << 10
)

var errTooLarge = errors.New("frame is larger than the limit")

// reader takes frames out of a byte stream. It belongs to one goroutine.
type reader struct {
	src io.Reader
	// limit is the maximum size of a frame's type and payload.
	limit int
	buf   []byte
	// buf[from:to] has been read but not yet returned.
	from, to int
}

func newReader(src io.Reader, limit int) *reader {
	return &reader{src: src, limit: limit, buf: make([]byte, restingBytes)}
}

// buffered reports whether the buffer holds a complete frame, in which case r.next
// will not block.
func (r *reader) buffered() bool {
	have := r.to - r.from
	return have >= lengthBytes && have-lengthBytes >= int(binary.BigEndian.Uint32(r.buf[r.from:]))
}

// partial reports whether the buffer holds unconsumed bytes. After a failed read,
// these are the start of an incomplete frame.
func (r *reader) partial() bool { return r.to > r.from }

// next returns the next frame. The payload is valid until the next call. If the stream
// ends between two frames, next returns io.EOF.
func (r *reader) next() (kind byte, payload []byte, err error) {
	if err := r.fill(lengthBytes); err != nil {
		return 0, nil, err
	}
	length := binary.BigEndian.Uint32(r.buf[r.from:])
	if length == 0 || uint64(length) > uint64(r.limit) {
		return 0, nil, r.lengthError(length)
	}
	if err := r.fill(lengthBytes + int(length)); err != nil {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return 0, nil, err
	}
	frame := r.buf[r.from+lengthBytes : r.from+lengthBytes+int(length)]
	r.from += lengthBytes + int(length)
	return frame[0], frame[1:], nil
}

// lengthError returns the error for an invalid frame length.
func (r *reader) lengthError(length uint32) error {
	if length == 0 {
		return fmt.Errorf("read frame without a type: %w", errMalformed)
	}
	return fmt.Errorf("read frame of %d bytes, at most %d: %w", length, r.limit, errTooLarge)
}

// fill reads until n bytes are buffered. The buffer doubles only when it is full, so a
// peer cannot cause a large allocation merely by announcing a large frame.
func (r *reader) fill(n int) error {
	for r.to-r.from < n {
		if r.to == len(r.buf) {
			r.makeRoom()
		}
		if r.from == r.to {
			r.from, r.to = 0, 0
			if len(r.buf) > keptBytes {
				r.buf = make([]byte, restingBytes)
			}
		}
		got, err := r.src.Read(r.buf[r.to:])
		r.to += got
		if got == 0 && err != nil {
			if errors.Is(err, io.EOF) && r.to > r.from {
				return io.ErrUnexpectedEOF
			}
			return err
		}
	}
	return nil
}

// makeRoom frees space in a full buffer by discarding the consumed bytes. It doubles
// the buffer if nothing was consumed or the buffer is smaller than busyBytes.
func (r *reader) makeRoom() {
	into := r.buf
	if r.from == 0 || len(r.buf) < busyBytes {
		into = make([]byte, 2*len(r.buf))
	}
	r.from, r.to, r.buf = 0, copy(into, r.buf[r.from:r.to]), into
}
