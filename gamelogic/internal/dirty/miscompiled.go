package dirty

// wazero 1.12.0 compiles three things wrongly. The code in this file writes them in ways that it
// compiles correctly, with the same results and traps:
//
//   - On arm64, a remainder loses its quotient if that register is spilled during the check for a
//     zero divisor (wazero's pull request 2508). Divisions are right.
//   - On arm64, i32.popcnt counts all 64 bits of its operand's register, whose upper half
//     i32.load8_s and i32.load16_s fill with the sign.
//   - A branch that compares a & b with 0 uses the flags of the "and" itself. On both
//     architectures, it ignores the order of the operands, which is wrong for 0 < a & b. On arm64
//     the carry flag differs too, which is wrong for every unsigned order, such as a & b > 0.
//     Tests for equality are right.

// integerType has the opcodes and scratch locals of one integer type.
type integerType struct {
	constant, equal, add, subtract, multiply byte
	dividend, divisor                        uint32
}

var (
	integer32 = integerType{opI32Const, opI32Eq, opI32Add, opI32Sub, opI32Mul, localI32, localLength}
	integer64 = integerType{opI64Const, opI64Eq, opI64Add, opI64Sub, opI64Mul, localI64, localDivisor}
)

// avoidMiscompilation writes an instruction that the engine might get wrong, and reports whether
// op is one.
func (f *function) avoidMiscompilation(op byte) bool {
	switch {
	case op >= opI32LtS && op <= opI32GeU:
		f.comparison(op, &integer32, (op-opI32LtS)%2 == 1)
	case op >= opI64LtS && op <= opI64GeU:
		f.comparison(op, &integer64, (op-opI64LtS)%2 == 1)
	case f.arm64 && (op == opI32RemS || op == opI32RemU):
		f.remainder(op, &integer32, op == opI32RemS)
	case f.arm64 && (op == opI64RemS || op == opI64RemU):
		f.remainder(op, &integer64, op == opI64RemS)
	case f.arm64 && op == opI32Popcnt:
		f.out.bytes(opI32Const, 0, opI32Add, op) // a 32-bit addition clears the upper half
		f.known.compute(1)
	default:
		return false
	}
	return true
}

// comparison adds 0 to the right operand if the engine might see the faulty pattern, because a
// sum is neither an "and" nor a constant.
func (f *function) comparison(op byte, t *integerType, unsigned bool) {
	right, left := f.known.pop(), f.known.pop()
	if left.mayBeZero && right.mayBeAnd || f.arm64 && unsigned && left.mayBeAnd && right.mayBeZero {
		f.out.bytes(t.constant, 0, t.add)
	}
	f.out.bytes(op)
	f.known.compute(0)
}

// remainder writes a - a / b * b in place of a % b. It adds no branch, and the division traps
// if b is 0, as the remainder would.
func (f *function) remainder(op byte, t *integerType, signed bool) {
	f.local(opLocalSet, t.divisor)
	if signed {
		// Dividing the lowest integer by -1 traps, but its remainder is 0. So divide by 1
		// instead, which leaves the same remainder for every dividend.
		const minusOne = 0x7f
		f.out.bytes(t.constant, 1)
		f.local(opLocalGet, t.divisor)
		f.local(opLocalGet, t.divisor)
		f.out.bytes(t.constant, minusOne, t.equal, opSelect)
		f.local(opLocalSet, t.divisor)
	}
	f.local(opLocalTee, t.dividend)
	f.local(opLocalGet, t.dividend)
	f.local(opLocalGet, t.divisor)
	f.out.bytes(op - 2) // the division of the same type and sign
	f.local(opLocalGet, t.divisor)
	f.out.bytes(t.multiply, t.subtract)
	f.known.compute(2)
}
