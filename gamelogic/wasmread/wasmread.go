// Package wasmread decodes the bytes and numbers of a WebAssembly binary. Nodes admit modules
// with it, so a change to what it accepts can make them refuse a released game.
package wasmread

import (
	"errors"
	"math"
)

var (
	// ErrShort reports a read past the end of the data.
	ErrShort = errors.New("the data ends too early")

	errLong  = errors.New("a number is too long")
	errCount = errors.New("a count is over its limit")
)

// A Reader decodes Data from the offset At. It keeps its first error, and all later reads
// return zero. A copy of a Reader can look ahead.
type Reader struct {
	Data []byte
	At   int
	Err  error
}

// More reports whether another byte can be read.
func (r *Reader) More() bool { return r.Err == nil && r.At < len(r.Data) }

// Rest returns the bytes that can still be read.
func (r *Reader) Rest() []byte {
	if r.Err != nil {
		return nil
	}
	return r.Data[r.At:]
}

// Fail records err, unless the reader has failed already.
func (r *Reader) Fail(err error) {
	if r.Err == nil {
		r.Err = err
	}
}

// Byte reads one byte.
func (r *Reader) Byte() byte {
	if !r.More() {
		r.Fail(ErrShort)
		return 0
	}
	r.At++
	return r.Data[r.At-1]
}

// Bytes reads n bytes without copying them.
func (r *Reader) Bytes(n int) []byte {
	if r.Err != nil || n < 0 || n > len(r.Data)-r.At {
		r.Fail(ErrShort)
		return nil
	}
	r.At += n
	return r.Data[r.At-n : r.At]
}

// Unsigned reads an unsigned LEB128 number of at most maxBytes, and returns its low 64 bits.
func (r *Reader) Unsigned(maxBytes int) (v uint64) {
	for i := range maxBytes {
		c := r.Byte()
		v |= uint64(c&0x7f) << (7 * i)
		if c < 0x80 {
			return v
		}
	}
	r.Fail(errLong)
	return 0
}

// Signed reads a signed LEB128 number of at most maxBytes, and returns its low 32 bits.
func (r *Reader) Signed(maxBytes int) int32 {
	from := r.At
	v := r.Unsigned(maxBytes)
	if r.Err == nil && r.Data[r.At-1]&0x40 != 0 {
		v |= ^uint64(0) << (7 * (r.At - from))
	}
	return int32(v)
}

// U32 reads an unsigned number, and fails if it does not fit 32 bits.
func (r *Reader) U32() uint32 {
	v := r.Unsigned(5)
	if v > math.MaxUint32 {
		r.Fail(errLong)
	}
	return uint32(v)
}

// Count reads the length of a vector, and fails if the length exceeds limit.
func (r *Reader) Count(limit int) int {
	n := r.U32()
	if uint64(n) > uint64(limit) {
		r.Fail(errCount)
	}
	if r.Err != nil {
		return 0
	}
	return int(n)
}
