package dirty

// signature has the value types of a function or block.
type signature struct{ params, results []byte }

// typeUnknown is the type of an operand that unreachable code takes from an empty stack.
const typeUnknown = 0

// operandTypes follows the types on the operand stack through a valid function body, because a
// select does not name the type of its operands.
type operandTypes struct {
	module *module
	locals []byte
	stack  []byte
	blocks []block // the open blocks; the first is the function's body
}

type block struct {
	signature
	base int // height of the stack below the block's parameters
}

// begin starts a function. The caller appends the declared locals.
func (o *operandTypes) begin(s signature) {
	o.locals, o.stack = append(o.locals[:0], s.params...), o.stack[:0]
	o.blocks = append(o.blocks[:0], block{signature: s})
}

func (o *operandTypes) innermost() block { return o.blocks[len(o.blocks)-1] }

// selected returns the type of the values that a select would choose between.
func (o *operandTypes) selected() byte {
	const condition = 1
	if at := len(o.stack) - 1 - condition; at >= o.innermost().base {
		return o.stack[at]
	}
	return typeUnknown
}

// replace pops operands and pushes results.
func (o *operandTypes) replace(operands int, results ...byte) {
	o.stack = append(o.stack[:max(o.innermost().base, len(o.stack)-operands)], results...)
}

// apply follows the first instruction of the code.
func (o *operandTypes) apply(code []byte) {
	op, r, all := code[0], newReader(code[1:]), len(o.stack)
	switch op {
	case opNop:
	case opUnreachable, opBr, opBrTable, opReturn:
		o.replace(all)
	case opIf:
		o.replace(1)
		o.open(&r)
	case opBlock, opLoop:
		o.open(&r)
	case opElse:
		o.replace(all, o.innermost().params...)
	case opEnd:
		o.replace(all, o.innermost().results...)
		o.blocks = o.blocks[:len(o.blocks)-1]
	case opCall:
		callee := o.module.functions[r.unsigned()]
		o.replace(len(callee.params), callee.results...)
	case opCallIndirect:
		callee := o.module.types[r.unsigned()]
		o.replace(len(callee.params)+1, callee.results...)
	case opBrIf, opDrop, opLocalSet, opGlobalSet:
		o.replace(1)
	case opSelect:
		o.replace(3, o.selected())
	case opLocalGet:
		o.replace(0, o.locals[r.unsigned()])
	case opLocalTee:
		o.replace(1, o.locals[r.unsigned()])
	case opGlobalGet:
		o.replace(0, o.module.globals[r.unsigned()])
	case opMemorySize, opI32Const, opI64Const, opF32Const, opF64Const:
		o.replace(0, resultType(op))
	case opPrefix:
		o.prefixed(r.Byte())
	default:
		if op >= opI32Store && op < opMemorySize {
			o.replace(2)
		} else {
			o.replace(operands(op), resultType(op))
		}
	}
}

// open reads a block's type, which is either negative or the index of a signature.
func (o *operandTypes) open(r *reader) {
	var s signature
	if n := int32(r.signed()); n >= 0 {
		s = o.module.types[n]
	} else if result := byte(n & 0x7f); result != typeEmpty {
		s.results = []byte{result}
	}
	o.replace(len(s.params))
	o.blocks = append(o.blocks, block{s, len(o.stack)})
	o.replace(0, s.params...)
}

func (o *operandTypes) prefixed(op byte) {
	switch {
	case op <= opLastTruncationToI32:
		o.replace(1, typeI32)
	case op <= opLastTruncation:
		o.replace(1, typeI64)
	default: // a bulk instruction
		o.replace(3)
	}
}

// resultType returns the type of a load, a constant or a numeric instruction.
func resultType(op byte) byte {
	switch {
	case op == 0x2a, op == opF32Const, op >= 0x8b && op <= 0x98, op >= 0xb2 && op <= 0xb6, op == opF32FromBits:
		return typeF32
	case op == 0x2b, op == opF64Const, op >= 0x99 && op <= 0xa6, op >= 0xb7 && op <= 0xbb, op == opF64FromBits:
		return typeF64
	case op == 0x29, op >= 0x30 && op <= 0x35, op == opI64Const, op >= 0x79 && op <= 0x8a, op >= 0xac && op <= 0xb1, op == opF64ToBits, op >= 0xc2:
		return typeI64
	}
	return typeI32
}
