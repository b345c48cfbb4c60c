package dirty

// floatType has the opcodes of one float type, and the integer type of the same width.
type floatType struct {
	toBits, fromBits, multiply byte
	bits                       *integerType
}

var (
	float32Type = floatType{opF32ToBits, opF32FromBits, opF32Mul, &integer32}
	float64Type = floatType{opF64ToBits, opF64FromBits, opF64Mul, &integer64}
)

// selectBits selects between two floats as integers, which keeps every bit of a NaN.
func (f *function) selectBits(t *floatType) {
	const localCondition = localAddress
	f.local(opLocalSet, localCondition)
	f.out.bytes(t.toBits)
	f.local(opLocalSet, t.bits.right)
	f.out.bytes(t.toBits)
	f.local(opLocalGet, t.bits.right)
	f.local(opLocalGet, localCondition)
	f.out.bytes(opSelect, t.fromBits)
	f.known.compute(3)
}

// copysign joins the highest bit of the right operand with the other bits of the left one.
func (f *function) copysign(t *floatType) {
	i := t.bits
	f.out.bytes(t.toBits, i.constant, i.width-1, i.shiftRight, i.constant, i.width-1, i.shiftLeft)
	f.local(opLocalSet, i.right)
	f.out.bytes(t.toBits, i.constant, 1, i.shiftLeft, i.constant, 1, i.shiftRight)
	f.local(opLocalGet, i.right)
	f.out.bytes(i.or, t.fromBits)
	f.known.compute(2)
}

// convertUnsigned converts an unsigned i64 with the signed instruction. If its highest bit h is
// set, it is halved before and doubled afterwards. The lowest bit is kept, because it can decide
// the rounding. Without a branch, that is float(x >> h | x & h) * float(h + 1).
func (f *function) convertUnsigned(op byte, t *floatType) {
	const localX, localH = localI64, localSecondI64
	convertSigned := op - 1
	f.local(opLocalTee, localX)
	f.local(opLocalGet, localX)
	f.out.bytes(opI64Const, 63, opI64ShrU)
	f.local(opLocalTee, localH)
	f.out.bytes(opI64ShrU)
	f.local(opLocalGet, localX)
	f.local(opLocalGet, localH)
	f.out.bytes(opI64And, opI64Or, convertSigned)
	f.local(opLocalGet, localH)
	f.out.bytes(opI64Const, 1, opI64Add, convertSigned, t.multiply)
	f.known.compute(1)
}
