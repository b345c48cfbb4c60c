package meter

import (
	"encoding/binary"
	"errors"
	"strings"
)

// function is a scanned function body. It records the cost of the code and where to
// instrument it.
type function struct {
	m   *module
	sig string
	r   reader // reads the body

	groups int // number of local declaration groups
	decls  []byte
	locals int // number of declared locals
	blocks int // places where the engine may merge values of locals
	exits  int // returns and traps
	values int // upper bound on the values that the code pushes
	calls  []callSite
	// indirect is set if the function uses call_indirect, whose target is unknown.
	indirect bool

	scopes  []scope // in order of appearance; 0 is the top-level scope
	loops   int
	open    []int           // current scope of each open block
	entered []int           // scope at the start of each open block
	counts  []countedLoop   // open loops that may be counted loops
	set     map[uint32]bool // locals that have been set so far
	ends    []int           // operand stack height at the end of each open block
	bases   []int           // operand stack height at the base of each open block
	high    int             // current operand stack height
	crowd   int64           // live operands and locals, summed over all branch and merge points
	extra   int64           // additional compile effort of expensive instructions
	past    [3]int          // offsets of the last three instructions, oldest first
	moved   []int64         // number of values that a branch to each open block moves
	edits   []edit
	lengths bool // has memory instructions whose fuel cost depends on a length operand
	bulks   int  // number of bulk instructions, excluding memory.grow
	folded  bool // its cost is charged to its callers; see fold
	touches bool // charges fuel for memory instructions, itself or in a folded callee
	// single and double are set if the function needs an f32 or f64 scratch local to
	// canonicalize NaNs.
	single, double bool
}

// callSite is a direct call of a function that the module defines rather than imports.
type callSite struct {
	callee uint32
	scope  int
}

type editKind byte

const (
	editCharge     editKind = iota // charge for a scope
	editBefore                     // charge for the stack frame before a call
	editAfter                      // refund the stack frame after a call
	editBulk                       // charge for the length operand of a bulk instruction
	editGrow                       // charge for memory.grow
	editBeforeAny                  // like editBefore, for call_indirect
	editAfterwards                 // like editAfter, for call_indirect
	editCount                      // charge for all iterations of a counted loop
	editReturn                     // write back the cached fuel before a return
	editSingle                     // canonicalize an f32 NaN
	editDouble                     // canonicalize an f64 NaN
)

// edit describes code to insert before an offset in the body. For a fuel charge,
// edit.what is an index into function.scopes. For a call, it is the callee's index.
type edit struct {
	at   int
	kind editKind
	what uint32
	open int // number of enclosing blocks, including the function body
}

// Fuel costs of the operations that cost more than one unit. A unit is about half a
// nanosecond of CPU time.
const (
	weightEntry  = 4  // function entry, plus its locals, parameters and results
	weightCall   = 4  // call, plus its parameters and results
	weightDivide = 8  // division or remainder
	weightBulk   = 16 // bulk instruction, plus its length
	weightTable  = 8  // br_table or indirect call
	weightImport = 64 // call of a host function

	localsPerUnit = 4 // locals moved per unit of fuel at a control-flow merge
)

// params and results count the values of a signature.
func params(sig string) int  { return strings.IndexByte(sig, '>') }
func results(sig string) int { return len(sig) - params(sig) - 1 }

// scan reads and checks the body in one pass: first the local declarations, then the
// instructions up to the function's final end.
func (f *function) scan() error {
	r := &f.r
	f.groups = r.Count(1000)
	from := r.At
	total := uint64(0)
	for range f.groups {
		total += uint64(r.U32())
		if t := r.Byte(); r.Err == nil && f.m.limits.letter(t) == 0 {
			return refuse(RuleType, "locals of type %#x; %s", t, f.m.limits.allowed())
		}
		if total > uint64(f.m.limits.Locals) {
			return refuse(RuleLocals, "%d locals, at most %d", total, f.m.limits.Locals)
		}
	}
	if r.Err != nil {
		return refuse(RuleFormat, "%v", r.Err)
	}
	f.locals = int(total)
	f.decls = r.Data[from:r.At]
	f.scopes, f.open, f.entered = []scope{{weight: weightEntry + int64(total) + int64(len(f.sig))}}, []int{0}, []int{0}
	f.past, f.set = [3]int{-1, -1, -1}, map[uint32]bool{}
	f.moved = []int64{int64(results(f.sig))}
	f.ends, f.bases = []int{results(f.sig)}, []int{0}
	f.edits = append(f.edits, edit{at: r.At, kind: editCharge})
	for r.More() && len(f.open) > 0 {
		if err := f.instruction(); err != nil {
			return err
		}
	}
	if r.Err != nil || r.More() || len(f.open) > 0 {
		return refuse(RuleFormat, "%v", failureOf(r))
	}
	if n := f.merges(); n > f.m.limits.LocalsXBlocks {
		return refuse(RuleBlocks, "%d locals and parameters in %d blocks make %d, at most %d",
			f.locals+params(f.sig), f.blocks+1, n, f.m.limits.LocalsXBlocks)
	}
	return nil
}

// merges estimates how many values the compiler must reconcile where control flow
// merges, as (locals + parameters) × blocks.
func (f *function) merges() int { return (f.locals + params(f.sig)) * (f.blocks + 1) }

// frame returns an upper bound on the function's native stack frame, in 8-byte slots.
// It assumes that the compiler needs several slots per instruction and never reuses a
// slot.
func (f *function) frame() int {
	return max(minFrame, 256+4*f.values+2*f.merges())
}

func (f *function) charge(weight int64) { f.scopes[f.open[len(f.open)-1]].weight += weight }

// instruction scans one instruction and its immediates. It rejects any opcode that is
// not listed here, including vector, reference and table instructions, and floats if
// the limits forbid them.
func (f *function) instruction() error {
	r, at := &f.r, f.r.At
	op := r.Byte()
	f.values++
	weight := int64(1)
	defer func() { f.past = [3]int{f.past[1], f.past[2], at} }()
	switch {
	case op == 0x00:
		f.exits++
	case op == 0x01, op == 0x1a, op == 0x1b:
	case op == 0x0f:
		f.exits++
		f.left()
		f.edits = append(f.edits, edit{at: at, kind: editReturn})
	case op == 0x05:
		f.turn()
		f.meet()
		f.otherwise()
		f.open[len(f.open)-1] = f.entered[len(f.open)-1] // fuel charged in the "then" branch does not cover the "else" branch
	case op == 0x0b:
		f.charge(1)
		top := len(f.open) - 1
		f.open, f.entered, f.moved = f.open[:top], f.entered[:top], f.moved[:top]
		f.leave()
		f.ended(at)
		f.rejoin()
		return nil
	case op >= 0x02 && op <= 0x04:
		return f.block(at, op)
	case op == 0x0c, op == 0x0d:
		if op == 0x0d {
			f.meet()
		}
		label := r.U32()
		f.branched(at, label)
		weight += f.moves(label)
	case op == 0x21, op == 0x22:
		f.assigned(at, r.U32())
	case op >= 0x20 && op <= 0x24:
		r.U32()
	case op == 0x0e:
		last, err := f.branchTable(at)
		if err != nil {
			return err
		}
		weight = weightTable + f.moves(last)
	case op == 0x10:
		weight = f.call(at)
	case op == 0x11:
		weight = weightTable + f.callIndirect(at)
	case op == 0x28, op == 0x29, op >= 0x2c && op <= 0x37, op >= 0x3a && op <= 0x3e:
		r.U32()
		r.U32()
	case op == 0x3f:
		readZero(r)
	case op == 0x40:
		weight = weightBulk
		f.length(edit{at: at, kind: editGrow})
		readZero(r)
	case op == 0x41:
		r.Signed(5)
	case op == 0x42:
		r.Signed(10)
	case op >= 0x6d && op <= 0x70, op >= 0x7f && op <= 0x82:
		weight = weightDivide
		f.extra += effortDivide
	case op >= 0x45 && op <= 0x5a, op >= 0x67 && op <= 0x8a:
	case op == 0xa7, op == 0xac, op == 0xad, op >= 0xc0 && op <= 0xc4:
	case op == 0xfc && f.m.limits.Floats && r.At < len(r.Data) && r.Data[r.At] < 8:
		r.Byte()
		weight = weightFloat
		f.extra += effortFloat
	case op == 0xfc:
		weight = weightBulk
		if err := f.bulk(at); err != nil {
			return err
		}
	case isFloat(op) && f.m.limits.Floats:
		weight = f.float(op)
	default:
		return refuse(RuleInstruction, "opcode %#x; only integer instructions are allowed", op)
	}
	f.charge(weight)
	f.move(op)
	return nil
}

// block opens a block, loop or if.
func (f *function) block(at int, op byte) error {
	r := &f.r
	sig := ">"
	c := byte(0)
	if r.At < len(r.Data) {
		c = r.Data[r.At]
	}
	switch {
	case c == 0x40:
		r.Byte()
		f.values++
	case f.m.limits.letter(c) != 0:
		r.Byte()
		sig = ">i" // one result; its type does not matter here
		f.values++
	case c&0xc0 == 0x40:
		return refuse(RuleType, "a block of type %#x; %s", c, f.m.limits.allowed())
	default:
		if sig = f.m.typeOf(r.U32()); r.Err == nil && sig == "?" {
			return refuse(RuleType, "a block of an unknown type")
		}
		f.values += 2 * len(sig)
	}
	if len(f.open) > f.m.limits.Nesting {
		return refuse(RuleNesting, "blocks nest deeper than %d", f.m.limits.Nesting)
	}
	f.m.deepest = max(f.m.deepest, len(f.open))
	f.enter(op, sig)
	f.meet()
	// Where control flow merges, the compiler may emit instructions that copy the
	// block's operands and any of the locals. Charge fuel for those copies.
	merge := int64(f.locals+params(f.sig)) / localsPerUnit
	f.charge(int64(len(sig)) + merge)
	in, moved := f.open[len(f.open)-1], int64(results(sig))
	if op == 0x03 {
		if c == 0x40 {
			f.count(at)
		}
		moved = int64(params(sig))
		in = f.begin(scope{weight: merge, loop: true, outer: in}, len(f.open)+1)
		f.loops++
	}
	f.open, f.entered, f.moved = append(f.open, in), append(f.entered, in), append(f.moved, moved)
	return nil
}

// moves returns the number of operands that a branch passes to the given label.
func (f *function) moves(label uint32) int64 {
	if uint64(label) >= uint64(len(f.moved)) {
		return 0 // the engine rejects the invalid label later
	}
	return f.moved[len(f.moved)-1-int(label)]
}

// branchTable scans the targets of a br_table and returns the last one. All targets
// take the same number of operands, so the caller can compute the fuel cost from that
// one.
func (f *function) branchTable(at int) (last uint32, err error) {
	r := &f.r
	n := r.U32()
	if uint64(n) > uint64(f.m.limits.BranchTable) {
		return 0, refuse(RuleBranchTable, "a br_table of %d targets, at most %d", n, f.m.limits.BranchTable)
	}
	f.meet()
	f.extra += effortTarget * int64(n)
	// For each target, the compiler may emit code that copies every live value. Add
	// the copies beyond movesAllowed to the estimated compile time. Ordinary programs
	// stay below that threshold.
	if moved := int64(n) * int64(f.locals+params(f.sig)+f.high); moved > movesAllowed {
		f.extra += (moved - movesAllowed) / effortMoves
	}
	for range uint64(n) + 1 {
		last = r.U32()
		f.branched(at, last)
	}
	return last, nil
}

func (f *function) call(at int) int64 {
	callee := f.r.U32()
	sig := f.m.signature(callee)
	f.values += len(sig)
	f.height(results(sig) - params(sig))
	f.extra += effortCall + effortOperand*int64(len(sig))
	if int(callee) < f.m.imports {
		return weightImport
	}
	f.calls = append(f.calls, callSite{callee, f.open[len(f.open)-1]})
	f.edits = append(f.edits, edit{at: at, kind: editBefore, what: callee}, edit{at: f.r.At, kind: editAfter, what: callee})
	return weightCall + int64(len(sig))
}

func (f *function) callIndirect(at int) int64 {
	sig := f.m.typeOf(f.r.U32())
	// The table index must be 0. Linkers that support multiple tables pad it to five
	// bytes, so read it as a LEB128 number.
	if f.r.U32() != 0 {
		f.r.Fail(errors.New("call_indirect refers to a table that does not exist"))
	}
	f.values += len(sig)
	f.height(results(sig) - params(sig) - 1)
	f.extra += effortIndirect + effortOperand*int64(len(sig))
	f.indirect = true
	f.edits = append(f.edits, edit{at: at, kind: editBeforeAny}, edit{at: f.r.At, kind: editAfterwards})
	return weightCall + int64(len(sig))
}

// length schedules a fuel charge for a bulk memory instruction or memory.grow. The
// amount depends on the length operand, so it is computed at run time.
func (f *function) length(e edit) {
	f.lengths = true
	f.meet()
	f.extra += effortBulk
	e.open = len(f.open)
	if e.kind == editBulk {
		f.bulks++
		f.height(-3)
	}
	f.edits = append(f.edits, e)
}

// bulk scans a bulk memory instruction, after its 0xfc prefix.
func (f *function) bulk(at int) error {
	r := &f.r
	switch sub := r.Byte(); sub {
	case 8: // memory.init
		f.m.attached = true
		f.length(edit{at: at, kind: editBulk})
		r.U32()
		readZero(r)
	case 9:
		return refuse(RuleInstruction, "data.drop is not allowed, because the segment would be missing in the next step")
	case 10: // memory.copy
		f.length(edit{at: at, kind: editBulk})
		readZero(r)
		readZero(r)
	case 11: // memory.fill
		f.length(edit{at: at, kind: editBulk})
		readZero(r)
	default:
		return refuse(RuleInstruction, "opcode 0xfc %d; only integer instructions are allowed", sub)
	}
	return nil
}

// body returns the instrumented function body.
func (f *function) body() []byte {
	m := f.m
	groups := f.groups + 1
	for _, needs := range []bool{f.inline(), f.single, f.double} {
		if needs {
			groups++
		}
	}
	out := binary.AppendUvarint(nil, uint64(groups))
	out = append(out, f.decls...)
	c := coder{m: m, cached: f.cached(), out: out}
	next := uint64(params(f.sig) + f.locals)
	local := func(needed bool, valueType byte) (index uint64) {
		if needed {
			c.out = append(c.out, 1, valueType)
			index = next
			next++
		}
		return index
	}
	c.fuel, c.length = local(true, valI64), local(f.inline(), valI32)
	c.single, c.double = local(f.single, valF32), local(f.double, valF64)
	at := f.edits[0].at
	for _, e := range f.edits {
		c.out = append(c.out, f.r.Data[at:e.at]...)
		at = e.at
		f.add(&c, e)
	}
	last := len(f.r.Data) - 1 // the end of the function
	c.out = append(c.out, f.r.Data[at:last]...)
	if c.cached {
		c.close()
	}
	return append(c.out, f.r.Data[last])
}

// add emits the metering code that e describes.
func (f *function) add(c *coder, e edit) {
	switch e.kind {
	case editCharge:
		scope := &f.scopes[e.what]
		if f.folded || scope.gone || scope.count != nil {
			return
		}
		if e.what > 0 {
			c.pay(scope.weight, uint64(e.open))
			return
		}
		c.enter(scope.weight)
		if c.cached {
			c.open(f.blockType())
		}
	case editCount:
		if scope := &f.scopes[e.what]; scope.count != nil && !scope.gone {
			c.payCount(scope.count, scope.weight, uint64(e.open))
		}
	case editBefore, editAfter:
		callee := int(e.what) - f.m.imports
		if body := f.m.bodies[callee]; body.folded && !body.touches {
			return
		}
		if e.kind == editBefore {
			c.flush()
		}
		if f.m.height[callee] == unbounded {
			c.frame(f.frame(), e.kind == editBefore)
		}
		if e.kind == editAfter {
			c.fetch()
		}
	case editBeforeAny:
		c.flush()
		c.frame(f.frame(), true)
	case editAfterwards:
		c.frame(f.frame(), false)
		c.fetch()
	case editReturn:
		c.flush()
	case editSingle:
		c.canonical(valF32)
	case editDouble:
		c.canonical(valF64)
	case editBulk, editGrow:
		if e.kind == editBulk && f.inline() {
			c.payLength(uint64(e.open))
			return
		}
		c.flush()
		c.op(0x10, f.m.helper(e.kind))
		c.fetch()
	}
}

// blockType returns the block type that matches the function's result.
func (f *function) blockType() byte {
	switch {
	case results(f.sig) == 0:
		return 0x40
	case f.sig[len(f.sig)-1] == 'i':
		return valI32
	case f.sig[len(f.sig)-1] == 'f':
		return valF32
	case f.sig[len(f.sig)-1] == 'd':
		return valF64
	}
	return valI64
}
