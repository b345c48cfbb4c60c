package dirty

import (
	"math/rand/v2"
	"slices"
)

const (
	testFunctions = 24
	testLocals    = 3 // parameters that hold addresses; one more local counts loops
)

func vector(items ...[]byte) (w writer) {
	w.unsigned(uint32(len(items)))
	return append(w, slices.Concat(items...)...)
}

func sized(parts ...[]byte) (w writer) {
	w.sized(slices.Concat(parts...))
	return w
}

// integer encodes an i32.const or i64.const instruction.
func integer(op byte, v int64) []byte {
	b := []byte{op}
	for ; v < -64 || v > 63; v >>= 7 {
		b = append(b, byte(v)|0x80)
	}
	return append(b, byte(v)&0x7f)
}

func i32(v int) []byte { return integer(opI32Const, int64(int32(v))) }

// assemble builds a module of functions (i32, i32, i32) → i32, exported as "a", "b" and
// so on, with one page of memory and each kind of data segment.
func assemble(memory []byte, bodies ...[]byte) []byte {
	var types, exports, code [][]byte
	for i, body := range bodies {
		types, exports = append(types, []byte{0}), append(exports, []byte{1, byte('a' + i), 0, byte(i)})
		code = append(code, sized([]byte{1, 1, typeI32}, body, []byte{opEnd}))
	}
	noise := make([]byte, pageBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	section := func(id byte, items ...[]byte) []byte { return append([]byte{id}, sized(vector(items...))...) }
	return slices.Concat([]byte("\x00asm\x01\x00\x00\x00"),
		section(sectionType, []byte{typeFunction, 3, typeI32, typeI32, typeI32, 1, typeI32}),
		section(sectionFunction, types...), section(sectionMemory, memory),
		section(6, slices.Concat([]byte{typeI32, 1}, i32(-pageBytes), []byte{opEnd})),
		section(7, exports...), []byte{12, 1, 3}, section(sectionCode, code...),
		section(sectionData,
			slices.Concat([]byte{0}, i32(0), []byte{opEnd}, sized(noise)),
			slices.Concat([]byte{2, 0}, i32(100), []byte{opEnd}, sized(noise[:9])),
			slices.Concat([]byte{1}, sized(noise[:2000]))))
}

// generator makes code that writes near the edges of cards, margins and the memory.
type generator struct{ *rand.Rand }

func (g generator) module() []byte {
	bodies := [][]byte{{opLocalGet, 1}} // the others call this one
	for range testFunctions - 1 {
		bodies = append(bodies, slices.Concat(g.statements(2), g.address(), g.access(opI32Load)))
	}
	return assemble([][]byte{{0, 1}, {1, 1, 2}, {1, 1, 100}}[g.IntN(3)], bodies...)
}

func (g generator) of(values ...int) int { return values[g.IntN(len(values))] }

func (g generator) position() int {
	if g.IntN(30) == 0 {
		return g.of(0, pageBytes, -pageBytes, outOfBounds, -1<<31) + g.IntN(16) - 8
	}
	return (4+g.IntN(240))*cardBytes + g.of(0, -1, g.IntN(cardBytes))
}

func (g generator) distance() int {
	return g.of(0, 0, g.IntN(9), marginBytes-8+g.IntN(12), g.IntN(4*cardBytes))
}

func (g generator) local(op byte) []byte { return []byte{op, byte(g.of(0, g.IntN(testLocals)))} }

func (g generator) address() []byte {
	switch g.IntN(20) {
	case 0:
		return i32(g.position())
	case 1, 2, 3:
		return slices.Concat(g.address(), i32(g.distance()*g.of(1, -1)), []byte{byte(g.of(opI32Add, opI32Sub))})
	case 4:
		return slices.Concat(g.address(), []byte{opExtendU}, integer(opI64Const, 1<<40-int64(g.distance())), []byte{opI64Add, opWrap})
	case 5:
		return slices.Concat(g.address(), g.local(opLocalTee))
	case 6:
		return slices.Concat(g.address(), g.address(), g.condition(), []byte{opSelect})
	case 7:
		return slices.Concat(g.address(), g.address(), g.address(), []byte{opCall, 0})
	case 8:
		return slices.Concat(g.address(), g.address(), []byte{byte(g.of(opI32And, opDrop))})
	}
	return g.local(opLocalGet)
}

func (g generator) condition() []byte {
	return slices.Concat(g.local(opLocalGet), i32(cardBytes<<g.IntN(4)), []byte{opI32And})
}

func (g generator) access(op int) (w writer) {
	offset := g.distance()
	if g.IntN(100) == 0 {
		offset = g.of(-1, -pageBytes, outOfBounds)
	}
	w.op(byte(op), 0)
	w.unsigned(uint32(offset))
	return w
}

func (g generator) statements(depth int) (code []byte) {
	for range 1 + g.IntN(4) {
		code = append(code, g.statement(depth)...)
	}
	return code
}

func (g generator) statement(depth int) []byte {
	length := slices.Concat(i32(g.distance()), [][]byte{nil, append(i32(-1), opI32And)}[g.IntN(2)])
	switch n := g.IntN(16); {
	case n == 0:
		return slices.Concat(g.address(), i32(g.Int()), length, []byte{opPrefix, opMemoryFill, 0})
	case n == 1:
		return slices.Concat(g.address(), g.address(), length, []byte{opPrefix, opMemoryCopy, 0, 0})
	case n == 2:
		return slices.Concat(g.address(), i32(g.distance()), length, []byte{opPrefix, opMemoryInit, 2, 0})
	case n == 3:
		return slices.Concat(g.address(), g.local(opLocalSet))
	case n == 4 && depth > 0:
		return slices.Concat(g.condition(), []byte{opIf, typeEmpty}, g.statements(depth-1), []byte{opElse}, g.statements(depth-1), []byte{opEnd})
	case n == 5 && depth > 0:
		return slices.Concat([]byte{opBlock, typeEmpty}, g.condition(), []byte{opBrIf, 0}, g.statements(depth-1), []byte{opEnd})
	case n == 6 && depth > 0:
		again := []byte{opLocalGet, testLocals, opI32Const, 1, opI32Add, opLocalTee, testLocals, opI32Const, 4, opI32LtU, opBrIf, 0}
		return slices.Concat([]byte{opLoop, typeEmpty}, g.statements(depth-1), g.address(), g.local(opLocalSet), again, []byte{opEnd})
	case n == 7:
		pages := [][]byte{{opMemorySize, 0}, append(i32(g.of(0, 0, 1, 2, 3, -1)), opMemoryGrow, 0)}[g.IntN(2)]
		return slices.Concat(g.address(), pages, g.access(opI32Store))
	}
	// Every store instruction, with the result of a load of the same type.
	int32s, int64s := g.of(0x28, 0x2c+g.IntN(4)), g.of(0x29, 0x30+g.IntN(6))
	loads := []int{int32s, int64s, 0x2a, 0x2b, int32s, int32s, int64s, int64s, int64s}
	kind := g.IntN(len(loads))
	return slices.Concat(g.address(), g.address(), g.access(loads[kind]), g.access(opI32Store+kind))
}
