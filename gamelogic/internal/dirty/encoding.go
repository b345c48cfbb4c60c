package dirty

import (
	"encoding/binary"
	"errors"
)

var errMalformed = errors.New("the binary is malformed")

// reader decodes a byte slice. After an error it is empty, and reads return zero.
type reader struct {
	rest []byte
	err  error
}

func (r *reader) fail(err error) {
	if r.err == nil {
		r.rest, r.err = nil, err
	}
}

func (r *reader) bytes(n uint32) []byte {
	if uint64(n) > uint64(len(r.rest)) {
		r.fail(errMalformed)
		return nil
	}
	b := r.rest[:n]
	r.rest = r.rest[n:]
	return b
}

func (r *reader) byte() byte {
	if len(r.rest) == 0 {
		r.fail(errMalformed)
		return 0
	}
	b := r.rest[0]
	r.rest = r.rest[1:]
	return b
}

// sized reads a length and that many bytes.
func (r *reader) sized() []byte { return r.bytes(r.unsigned()) }

// unsigned reads an unsigned LEB128 number.
func (r *reader) unsigned() (v uint32) {
	for shift := 0; ; shift += 7 {
		b := r.byte()
		v |= uint32(b&0x7f) << shift
		if b < 0x80 {
			return v
		}
	}
}

// signed reads a signed LEB128 number and returns its low 32 bits.
func (r *reader) signed() (v uint32) {
	for shift := 0; ; shift += 7 {
		b := r.byte()
		if b < 0x80 {
			return v | uint32(int8(b<<1)>>1)<<shift
		}
		v |= uint32(b&0x7f) << shift
	}
}

// writer builds part of a binary.
type writer []byte

func (w *writer) bytes(b ...byte) { *w = append(*w, b...) }

func (w *writer) unsigned(v uint32) { *w = binary.AppendUvarint(*w, uint64(v)) }

func (w *writer) sized(b []byte) {
	w.unsigned(uint32(len(b)))
	w.bytes(b...)
}

// op writes an instruction that takes an index.
func (w *writer) op(op byte, index uint32) {
	w.bytes(op)
	w.unsigned(index)
}

// constant writes an i32.const instruction. v must be below 2³¹.
func (w *writer) constant(v uint32) {
	w.bytes(opI32Const)
	for ; v >= 0x40; v >>= 7 {
		w.bytes(byte(v) | 0x80)
	}
	w.bytes(byte(v))
}

const (
	typeI32, typeI64, typeF32, typeF64 = 0x7f, 0x7e, 0x7d, 0x7c
	typeFunction, typeEmpty            = 0x60, 0x40

	opUnreachable, opNop                 = 0x00, 0x01
	opBlock, opLoop, opIf, opElse, opEnd = 0x02, 0x03, 0x04, 0x05, 0x0b
	opBr, opBrIf, opBrTable, opReturn    = 0x0c, 0x0d, 0x0e, 0x0f
	opCall, opCallIndirect               = 0x10, 0x11
	opDrop, opSelect                     = 0x1a, 0x1b
	opLocalGet, opLocalSet, opLocalTee   = 0x20, 0x21, 0x22
	opGlobalGet, opGlobalSet             = 0x23, 0x24
	opI32Load, opI32Store, opI32Store8   = 0x28, 0x36, 0x3a
	opMemorySize, opMemoryGrow           = 0x3f, 0x40
	opI32Const, opI64Const               = 0x41, 0x42
	opF32Const, opF64Const               = 0x43, 0x44
	opI32Eqz, opI32LtU, opI32GtS         = 0x45, 0x49, 0x4a
	opI32Add, opI32Sub, opI32And         = 0x6a, 0x6b, 0x71
	opI32ShrU, opI64Add                  = 0x76, 0x7c
	opWrap, opExtendS, opExtendU         = 0xa7, 0xac, 0xad
	opLastNumeric, opPrefix              = 0xc4, 0xfc

	// These follow opPrefix.
	opLastTruncation, opMemoryInit, opMemoryCopy, opMemoryFill = 7, 8, 10, 11
)
