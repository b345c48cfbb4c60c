package dirty

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/edgereel/edgereel/gamelogic/wasmread"
)

var errMalformed = errors.New("the binary is malformed")

// reader accepts numbers of any length and returns their low 32 bits.
type reader struct{ wasmread.Reader }

func newReader(b []byte) reader { return reader{wasmread.Reader{Data: b}} }

func (r *reader) unsigned() uint32 { return uint32(r.Unsigned(math.MaxInt)) }

func (r *reader) signed() uint32 { return uint32(r.Signed(math.MaxInt)) }

// sized reads a length and that many bytes.
func (r *reader) sized() []byte { return r.Bytes(int(r.unsigned())) }

// failure returns the reader's error in the words of this package.
func (r *reader) failure() error {
	if errors.Is(r.Err, wasmread.ErrShort) {
		return errMalformed
	}
	return r.Err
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
	opI32Eq, opI64Eq                     = 0x46, 0x51
	opI32Mul, opI32RemS, opI32RemU       = 0x6c, 0x6f, 0x70
	opI32LtS, opI32GeU                   = 0x48, 0x4f
	opI64LtS, opI64GeU                   = 0x53, 0x5a
	opI32Popcnt, opI64And                = 0x69, 0x83
	opI32Shl, opI32ShrS                  = 0x74, 0x75
	opI64Shl, opI64ShrS, opI64ShrU       = 0x86, 0x87, 0x88
	opI64Sub, opI64Mul                   = 0x7d, 0x7e
	opI64RemS, opI64RemU                 = 0x81, 0x82
	opWrap, opExtendS, opExtendU         = 0xa7, 0xac, 0xad
	opI32Clz, opI32Ctz                   = 0x67, 0x68
	opI64Clz, opI64Ctz                   = 0x79, 0x7a
	opI32Or, opI64Or                     = 0x72, 0x84
	opF32Mul, opF64Mul                   = 0x94, 0xa2
	opF32Copysign, opF64Copysign         = 0x98, 0xa6
	opF32FromU64, opF64FromU64           = 0xb5, 0xba
	opF32ToBits, opF64ToBits             = 0xbc, 0xbd
	opF32FromBits, opF64FromBits         = 0xbe, 0xbf
	opLastNumeric, opPrefix              = 0xc4, 0xfc

	// These follow opPrefix.
	opLastTruncationToI32, opLastTruncation  = 3, 7
	opMemoryInit, opMemoryCopy, opMemoryFill = 8, 10, 11
)
