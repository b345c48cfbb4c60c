package wallet

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
)

// The encoding is canonical: each value has exactly one encoding, because the chain
// commits to the stored bytes. Integers are minimal varints (zigzag if signed),
// digests are raw bytes, and byte strings are length-prefixed.

// Decoding errors.
var (
	errTruncated    = errors.New("record is truncated")
	errNonCanonical = errors.New("record is not in canonical form")
)

type writer struct {
	b []byte
	// format is the version of the snapshot being written, or 0 for a record.
	format uint8
}

func (w *writer) uint(v uint64) { w.b = binary.AppendUvarint(w.b, v) }
func (w *writer) int(v int64)   { w.b = appendInt(w.b, v) }
func (w *writer) byte(v byte)   { w.b = append(w.b, v) }

func (w *writer) bool(v bool) {
	if v {
		w.byte(1)
		return
	}
	w.byte(0)
}

func (w *writer) hash(h Hash) { w.b = append(w.b, h[:]...) }
func (w *writer) id(id ID)    { w.b = append(w.b, id[:]...) }

func (w *writer) bytes(p []byte) {
	w.uint(uint64(len(p)))
	w.b = append(w.b, p...)
}

func (w *writer) string(s string) { w.b = appendString(w.b, s) }

// appendString and appendInt use the same encoding as writer. Unlike a writer's
// buffer, b can stay on the stack.
func appendString(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

func appendInt(b []byte, v int64) []byte {
	return binary.AppendUvarint(b, uint64(v)<<1^uint64(v>>63))
}

// reader decodes values from b. After the first error, every method returns a zero
// value.
type reader struct {
	b   []byte
	err error
	// format is the version of the snapshot being read, or 0 for a record.
	format uint8
	// These optional fields avoid allocations:
	//   - alias makes decoded byte slices point into b instead of being copied.
	//   - strings interns common strings.
	//   - spare supplies reusable operations.
	//   - whole is a copy of the input, from which uniqueString takes substrings.
	//     It must end at the same input byte as b.
	alias   bool
	strings *stringCache
	spare   *spareOps
	whole   string
}

// stringCache interns the strings that many operations repeat, such as actors,
// operators and games.
type stringCache struct{ slots [1 << slotBits]string }

const slotBits = 6

// text returns p, which must not be empty, as a string. The hash covers only the
// length and three bytes, which is enough for a few frequent strings. A collision just
// replaces the cached string, at the cost of one allocation.
func (c *stringCache) text(p []byte) string {
	h := uint32(len(p))<<24 ^ uint32(p[0])<<16 ^ uint32(p[len(p)/2])<<8 ^ uint32(p[len(p)-1])
	slot := &c.slots[h*0x9e3779b1>>(32-slotBits)]
	if *slot != string(p) {
		*slot = string(p)
	}
	return *slot
}

func (r *reader) fail(err error) {
	if r.err == nil {
		r.err = err
	}
	r.b = nil
}

func (r *reader) uint() uint64 {
	if len(r.b) != 0 && r.b[0] < 0x80 { // fast path for one-byte values
		v := r.b[0]
		r.b = r.b[1:]
		return uint64(v)
	}
	return r.longUint()
}

func (r *reader) longUint() uint64 {
	v, n := binary.Uvarint(r.b)
	switch {
	case n == 0:
		r.fail(errTruncated)
		return 0
	case n < 0, n > 1 && r.b[n-1] == 0:
		r.fail(errNonCanonical)
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *reader) int() int64 {
	u := r.uint()
	return int64(u>>1) ^ -int64(u&1)
}

func (r *reader) uint32() uint32 {
	v := r.uint()
	if v > 1<<32-1 {
		r.fail(errNonCanonical)
		return 0
	}
	return uint32(v)
}

func (r *reader) uint16() uint16 {
	v := r.uint()
	if v > 1<<16-1 {
		r.fail(errNonCanonical)
		return 0
	}
	return uint16(v)
}

func (r *reader) take(n uint64) []byte {
	if n > uint64(len(r.b)) {
		r.fail(errTruncated)
		return nil
	}
	p := r.b[:n]
	r.b = r.b[n:]
	return p
}

func (r *reader) byte() byte {
	p := r.take(1)
	if p == nil {
		return 0
	}
	return p[0]
}

func (r *reader) bool() bool {
	switch r.byte() {
	case 0:
		return false
	case 1:
		return true
	}
	r.fail(errNonCanonical)
	return false
}

func (r *reader) hash() (h Hash) {
	copy(h[:], r.take(uint64(len(h))))
	return h
}

func (r *reader) id() (id ID) {
	copy(id[:], r.take(uint64(len(id))))
	return id
}

// bytes reads a byte string and returns a copy. If r.alias is set, it returns a slice
// of the input instead, which the caller must not keep longer than the input buffer.
func (r *reader) bytes() []byte {
	p := r.limited()
	switch {
	case len(p) == 0:
		return nil
	case r.alias:
		return p
	}
	return append([]byte(nil), p...)
}

// limited reads a byte string of at most maxBytes without copying it.
func (r *reader) limited() []byte {
	n := r.uint()
	if n > maxBytes {
		r.fail(fmt.Errorf("byte string of %d bytes is over the limit of %d", n, maxBytes))
		return nil
	}
	p := r.take(n)
	return p[:len(p):len(p)]
}

func (r *reader) string() string {
	p := r.limited()
	switch {
	case len(p) == 0:
		return ""
	case r.strings == nil || len(p) > maxNameBytes:
		return string(p)
	}
	return r.strings.text(p)
}

// uniqueString reads a string that is not worth interning, such as a transaction id.
// If r.whole is set, the result is a substring of it and must not be retained.
func (r *reader) uniqueString() string {
	p := r.limited()
	if r.whole == "" {
		return string(p)
	}
	end := len(r.whole) - len(r.b)
	return r.whole[end-len(p) : end]
}

// count reads the length of a list whose items take at least one byte each.
func (r *reader) count() int {
	n := r.uint()
	if n > uint64(len(r.b)) {
		r.fail(errTruncated)
		return 0
	}
	return int(n)
}

// items reads the length of a list and iterates over its indexes. It stops at the
// first decoding error, so a corrupt length cannot cause a large allocation.
func (r *reader) items() iter.Seq[int] {
	return func(yield func(int) bool) {
		for i := range r.count() {
			if r.err != nil || !yield(i) {
				return
			}
		}
	}
}

// more reports whether an optional trailing field follows. After reading the field,
// the caller must call r.set(value != zero), which rejects a zero value. Writers omit
// a zero field, so accepting one would give the same record two encodings.
func (r *reader) more() bool { return r.err == nil && len(r.b) != 0 }

func (r *reader) set(nonZero bool) {
	if !nonZero {
		r.fail(errNonCanonical)
	}
}

// done returns the first decoding error, or an error if bytes are left over.
func (r *reader) done() error {
	if r.err == nil && len(r.b) != 0 {
		r.err = errNonCanonical
	}
	return r.err
}
