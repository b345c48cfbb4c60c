package dirty

// integerType has the opcodes and scratch locals of one integer type.
type integerType struct {
	constant, equal, add, subtract, multiply byte
	or, shiftLeft, shiftRight, width         byte
	left, right                              uint32 // locals for the operands
}

var (
	integer32 = integerType{opI32Const, opI32Eq, opI32Add, opI32Sub, opI32Mul, opI32Or, opI32Shl, opI32ShrU, 32, localI32, localLength}
	integer64 = integerType{opI64Const, opI64Eq, opI64Add, opI64Sub, opI64Mul, opI64Or, opI64Shl, opI64ShrU, 64, localI64, localSecondI64}
)

// avoidMiscompilation writes an instruction that the engine might get wrong, and reports whether
// op is one.
func (f *function) avoidMiscompilation(op byte) bool {
	switch {
	case op >= opI32LtS && op <= opI32GeU:
		f.comparison(op, &integer32, (op-opI32LtS)%2 == 1)
	case op >= opI64LtS && op <= opI64GeU:
		f.comparison(op, &integer64, (op-opI64LtS)%2 == 1)
	case f.avoid.has(Remainder) && (op == opI32RemS || op == opI32RemU):
		f.remainder(op, &integer32, op == opI32RemS)
	case f.avoid.has(Remainder) && (op == opI64RemS || op == opI64RemU):
		f.remainder(op, &integer64, op == opI64RemS)
	case f.avoid.has(Popcount) && op == opI32Popcnt:
		f.onCopy(op, &integer32)
	case f.avoid.has(BitScan) && (op == opI32Clz || op == opI32Ctz):
		f.onCopy(op, &integer32)
	case f.avoid.has(BitScan) && (op == opI64Clz || op == opI64Ctz):
		f.onCopy(op, &integer64)
	case f.avoid.has(FloatSelect) && op == opSelect && f.types.selected() == typeF32:
		f.selectBits(&float32Type)
	case f.avoid.has(FloatSelect) && op == opSelect && f.types.selected() == typeF64:
		f.selectBits(&float64Type)
	case f.avoid.has(Copysign) && op == opF32Copysign:
		f.copysign(&float32Type)
	case f.avoid.has(Copysign) && op == opF64Copysign:
		f.copysign(&float64Type)
	case f.avoid.has(UnsignedToFloat) && op == opF32FromU64:
		f.convertUnsigned(op, &float32Type)
	case f.avoid.has(UnsignedToFloat) && op == opF64FromU64:
		f.convertUnsigned(op, &float64Type)
	default:
		return false
	}
	return true
}

// onCopy adds 0 to the only operand of op. The sum is in a register that nothing else needs, and
// a 32-bit addition clears that register's upper half.
func (f *function) onCopy(op byte, t *integerType) {
	f.out.bytes(t.constant, 0, t.add, op)
	f.known.compute(1)
}

// comparison adds 0 to the right operand if the engine might see the faulty pattern, because a
// sum is neither an "and" nor a constant.
func (f *function) comparison(op byte, t *integerType, unsigned bool) {
	right, left := f.known.pop(), f.known.pop()
	zeroFirst, andFirst := left.mayBeZero && right.mayBeAnd, left.mayBeAnd && right.mayBeZero
	if f.avoid.has(ZeroBeforeAnd) && zeroFirst || f.avoid.has(UnsignedAnd) && unsigned && andFirst {
		f.out.bytes(t.constant, 0, t.add)
	}
	f.out.bytes(op)
	f.known.compute(0)
}

// remainder writes a - a / b * b in place of a % b. It adds no branch, and the division traps
// if b is 0, as the remainder would.
func (f *function) remainder(op byte, t *integerType, signed bool) {
	f.local(opLocalSet, t.right)
	if signed {
		// Dividing the lowest integer by -1 traps, but its remainder is 0. So divide by 1
		// instead, which leaves the same remainder for every dividend.
		const minusOne = 0x7f
		f.out.bytes(t.constant, 1)
		f.local(opLocalGet, t.right)
		f.local(opLocalGet, t.right)
		f.out.bytes(t.constant, minusOne, t.equal, opSelect)
		f.local(opLocalSet, t.right)
	}
	f.local(opLocalTee, t.left)
	f.local(opLocalGet, t.left)
	f.local(opLocalGet, t.right)
	f.out.bytes(op - 2) // the division of the same type and sign
	f.local(opLocalGet, t.right)
	f.out.bytes(t.multiply, t.subtract)
	f.known.compute(2)
}
