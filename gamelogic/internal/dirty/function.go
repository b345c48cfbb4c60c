package dirty

import "fmt"

// The locals that are added to each function, counted from function.scratch.
const (
	localAddress = iota
	localLength
	localI32
	localI64
	localSecondI64
	localF32
	localF64
)

// stores has the size of each store instruction from opI32Store on, and the local that
// can hold its value.
var stores = [...]struct{ bytes, local uint32 }{
	{4, localI32}, {8, localI64}, {4, localF32}, {8, localF64}, {1, localI32}, {2, localI32}, {1, localI64}, {2, localI64}, {4, localI64},
}

// function rewrites function bodies, one after another.
type function struct {
	markRange uint32 // index of the added function
	scratch   uint32 // index of the first added local
	in        reader
	out       writer
	known     addresses
	types     operandTypes
	avoid     Faults
}

// rewrite returns the instrumented body, which is valid until the next call.
func (f *function) rewrite(body []byte, s signature) []byte {
	f.in, f.out = newReader(body), f.out[:0]
	f.types.begin(s)
	added := []byte{3, typeI32, 2, typeI64, 1, typeF32, 1, typeF64}
	groups := f.in.unsigned()
	f.out.unsigned(groups + uint32(len(added)/2))
	for range groups {
		n, valueType := f.in.unsigned(), f.in.Byte()
		f.out.unsigned(n)
		f.out.bytes(valueType)
		for range n {
			f.types.locals = append(f.types.locals, valueType)
		}
	}
	f.scratch = uint32(len(f.types.locals))
	f.out.bytes(added...)
	f.known = addresses{locals: make([]value, f.scratch)}
	f.known.forget()
	for f.in.More() {
		start := f.in.Rest()
		if f.instruction(); f.in.Err == nil {
			f.types.apply(start)
		}
	}
	return f.out
}

func (f *function) instruction() {
	start := f.in.Rest()
	switch op := f.in.Byte(); {
	case op >= opI32Load && op < opI32Store:
		f.access(op, f.in.unsigned(), min(f.in.unsigned(), outOfBounds))
		f.known.compute(1)
	case op >= opI32Store && op < opMemorySize:
		f.store(op, f.in.unsigned(), min(f.in.unsigned(), outOfBounds))
	case op == opMemorySize:
		f.out.bytes(op, f.in.Byte(), opI32Const, TablePages, opI32Sub)
		f.known.compute(0)
	case op == opMemoryGrow: // returns the previous size, or -1
		f.out.bytes(op, f.in.Byte())
		f.local(opLocalTee, localLength)
		f.out.bytes(opI32Const, TablePages, opI32Const, 0)
		f.local(opLocalGet, localLength)
		f.out.bytes(opI32Const, 0, opI32GtS, opSelect, opI32Sub)
		f.known.compute(1)
	case op == opPrefix:
		f.prefixed(f.in.Byte())
	case f.avoidMiscompilation(op):
	default:
		f.known.instruction(op, &f.in)
		f.out.bytes(start[:len(start)-len(f.in.Rest())]...)
	}
}

func (f *function) local(op byte, local uint32) { f.out.op(op, f.scratch+local) }

// access writes a load or store that skips the card table.
func (f *function) access(op byte, alignment, offset uint32) {
	f.out.op(op, alignment)
	f.out.unsigned(offset + tableBytes)
}

func (f *function) store(op byte, alignment, offset uint32) {
	kind := stores[op-opI32Store]
	f.known.pop()
	if !f.known.needsMark(f.known.pop().plus(offset), kind.bytes) {
		f.access(op, alignment, offset)
		return
	}
	f.local(opLocalSet, kind.local)
	f.local(opLocalTee, localAddress)
	f.local(opLocalGet, kind.local)
	f.access(op, alignment, offset)
	f.local(opLocalGet, localAddress)
	if offset > 0 {
		f.out.constant(offset)
		f.out.bytes(opI32Add)
	}
	f.out.mark()
}

func (f *function) prefixed(op byte) {
	switch {
	case op <= opLastTruncation:
		f.out.bytes(opPrefix, op)
		f.known.compute(1)
	case op == opMemoryInit, op == opMemoryCopy, op == opMemoryFill:
		f.bulk(op)
	default:
		f.in.Fail(fmt.Errorf("unknown opcode %#x %d", opPrefix, op))
	}
}

// bulk rewrites an instruction whose operands are a destination, a source or value, and
// a length.
func (f *function) bulk(op byte) {
	length, _, destination := f.known.pop(), f.known.pop(), f.known.pop()
	f.local(opLocalSet, localLength)
	f.local(opLocalSet, localI32)
	f.local(opLocalSet, localAddress)
	f.moved(localAddress)
	if op == opMemoryCopy {
		f.moved(localI32)
	} else {
		f.local(opLocalGet, localI32)
	}
	f.local(opLocalGet, localLength)
	f.out.bytes(opPrefix, op)
	if op != opMemoryFill {
		f.out.unsigned(f.in.unsigned())
	}
	f.out.bytes(f.in.Byte())
	switch {
	case length.base != constant || length.offset == 0 || length.offset > marginBytes:
		f.local(opLocalGet, localAddress)
		f.local(opLocalGet, localLength)
		f.out.op(opCall, f.markRange)
	case f.known.needsMark(destination, length.offset):
		f.local(opLocalGet, localAddress)
		f.out.mark()
	}
}

// moved writes code that pushes min(local, outOfBounds) + tableBytes.
func (f *function) moved(local uint32) {
	for range 2 {
		f.local(opLocalGet, local)
		f.out.constant(outOfBounds)
	}
	f.out.bytes(opI32LtU, opSelect)
	f.out.constant(tableBytes)
	f.out.bytes(opI32Add)
}
