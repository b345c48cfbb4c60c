package dirty

import (
	"fmt"
	"slices"
)

// value describes the low 32 bits of an operand or local, as an unknown number plus a
// constant, modulo 2³². Values with the same base share the unknown number.
type value struct {
	base, offset uint32
	// These are false only if the compiler cannot take the value for the constant 0, or for the
	// result of an "and" in the same basic block. See ZeroBeforeAnd.
	mayBeZero, mayBeAnd bool
}

// Bases with a special meaning.
const (
	unset    = iota // a local that has not been read or written
	constant        // the unknown number is zero
)

func (v value) plus(n uint32) value { return value{base: v.base, offset: v.offset + n} }

// addresses follows values through code that has a single entry point, to find the
// stores that an earlier mark already covers. Most stores are of that kind, because
// they fill neighbouring fields of a struct or a stack frame.
type addresses struct {
	lastBase uint32
	locals   []value
	stack    []value // top of the operand stack; anything below it is unknown
	marks    []value // addresses that are marked on every path to this instruction
	// buriedAnd is set if a value below stack may be the result of an "and".
	buriedAnd bool
}

// recentMarks limits the search for a covering mark, which keeps rewriting linear.
const recentMarks = 16

// needsMark reports whether a write of n bytes lies outside the margins of the earlier
// marks. If so, the caller must mark its address. n must not exceed marginBytes.
//
// Writes that succeed have addresses below 2³¹, so their distance modulo 2³² is their
// real distance.
func (a *addresses) needsMark(at value, n uint32) bool {
	for _, mark := range a.marks[max(0, len(a.marks)-recentMarks):] {
		if d := int64(int32(at.offset - mark.offset)); mark.base == at.base && d >= -marginBytes && d+int64(n) <= marginBytes {
			return false
		}
	}
	a.marks = append(a.marks, at)
	return true
}

// forget is called wherever control can arrive from elsewhere.
func (a *addresses) forget() {
	clear(a.locals)
	a.lastBase, a.stack, a.marks = constant, a.stack[:0], a.marks[:0]
	a.buriedAnd = false
}

func (a *addresses) unknown() value {
	a.lastBase++
	return value{base: a.lastBase}
}

// earlier returns a value from code that was not followed. The compiler may know it to be constant.
func (a *addresses) earlier() value {
	v := a.unknown()
	v.mayBeZero = true
	return v
}

func (a *addresses) push(v value) { a.stack = append(a.stack, v) }

func (a *addresses) pop() value {
	if len(a.stack) == 0 {
		v := a.earlier()
		v.mayBeAnd = a.buriedAnd
		return v
	}
	v := a.stack[len(a.stack)-1]
	a.stack = a.stack[:len(a.stack)-1]
	return v
}

// compute replaces operands with an unknown result.
func (a *addresses) compute(operands int) {
	a.stack = a.stack[:max(0, len(a.stack)-operands)]
	a.push(a.unknown())
}

// instruction reads the immediates of an instruction that does not use memory, and
// applies its effect.
func (a *addresses) instruction(op byte, r *reader) {
	switch op {
	case opNop, opUnreachable, opReturn, opWrap, opExtendS, opExtendU:
	case opLoop:
		r.unsigned()
		a.forget()
	case opElse, opEnd:
		a.forget()
	case opBlock: // it may take parameters, and does not begin a basic block
		r.unsigned()
		a.buriedAnd = a.buriedAnd || slices.ContainsFunc(a.stack, func(v value) bool { return v.mayBeAnd })
		a.stack = a.stack[:0]
	case opIf, opBr, opBrIf, opCall:
		r.unsigned()
		a.stack = a.stack[:0]
	case opCallIndirect:
		r.unsigned()
		r.unsigned()
		a.stack = a.stack[:0]
	case opBrTable:
		for range r.unsigned() + 1 {
			r.unsigned()
		}
	case opDrop:
		a.pop()
	case opSelect:
		a.compute(3)
	case opLocalGet, opLocalSet, opLocalTee:
		a.local(op, &a.locals[r.unsigned()])
	case opGlobalGet:
		r.unsigned()
		a.push(a.earlier())
	case opGlobalSet:
		r.unsigned()
		a.pop()
	case opI32Const, opI64Const:
		n := r.signed()
		a.push(value{base: constant, offset: n, mayBeZero: n == 0})
	case opF32Const:
		r.Bytes(4)
		a.compute(0)
	case opF64Const:
		r.Bytes(8)
		a.compute(0)
	case opI32Add, opI64Add, opI32Sub:
		a.sum(op == opI32Sub)
	case opI32And, opI64And:
		a.compute(2)
		a.stack[len(a.stack)-1].mayBeAnd = true
	case opI32Shl, opI32ShrS, opI32ShrU, opI64Shl, opI64ShrS, opI64ShrU:
		a.shift()
	default:
		if op < opI32Eqz || op > opLastNumeric {
			r.Fail(fmt.Errorf("unknown opcode %#x", op))
		}
		a.compute(operands(op))
	}
}

func (a *addresses) local(op byte, local *value) {
	if op != opLocalGet {
		*local = a.pop()
	} else if local.base == unset {
		*local = a.earlier()
	}
	if op != opLocalSet {
		a.push(*local)
	}
}

func (a *addresses) sum(subtract bool) {
	switch right, left := a.pop(), a.pop(); {
	case right.base == constant && subtract:
		a.push(left.plus(-right.offset))
	case right.base == constant:
		a.push(left.plus(right.offset))
	default:
		a.compute(0)
	}
}

// shift allows for the compiler, which drops a shift by a constant multiple of the width.
func (a *addresses) shift() {
	amount, shifted := a.pop(), a.pop()
	v := a.unknown()
	if amount.mayBeZero || amount.base == constant && amount.offset%32 == 0 {
		v.mayBeZero, v.mayBeAnd = shifted.mayBeZero, shifted.mayBeAnd
	}
	a.push(v)
}

// operands returns the number of operands of a numeric instruction.
func operands(op byte) int {
	switch {
	case op >= 0x46 && op <= 0x4f, op >= 0x51 && op <= 0x66: // comparisons
	case op >= 0x6a && op <= 0x78, op >= 0x7c && op <= 0x8a: // integer arithmetic
	case op >= 0x92 && op <= 0x98, op >= 0xa0 && op <= 0xa6: // float arithmetic
	default:
		return 1
	}
	return 2
}
