package meter

import (
	"encoding/binary"
	"fmt"
)

// Rewrite checks a module against the limits, validates it with the engine, and
// returns it with metering added. Custom sections are dropped. If the module is
// rejected, the error is a *RefusedError.
func Rewrite(wasm []byte, limits Limits) (instrumented []byte, report Report, err error) {
	return rewrite(wasm, limits, grainOf(&limits))
}

func rewrite(wasm []byte, limits Limits, fine grain) (instrumented []byte, report Report, err error) {
	if v := limits.Version; v != 0 && (v < Oldest || v > Version) {
		return nil, Report{}, fmt.Errorf("unsupported meter version %d", v)
	}
	m, err := decode(wasm, limits, fine)
	if err != nil {
		return nil, Report{}, err
	}
	// Validate the module before instrumenting it. The meter's globals and locals do
	// not exist yet, so code that tries to access them is rejected.
	if err := validate(wasm, limits); err != nil {
		return nil, Report{}, err
	}
	m.measure()
	m.fold()
	if n := m.effort(); n > limits.Effort {
		return nil, Report{}, refuse(RuleEffort, "estimated compile effort is %d, at most %d", n, limits.Effort)
	}
	return m.encode(), m.report(), nil
}

func (m *module) report() Report {
	rep := Report{
		Version: Oldest, Effort: m.effort(), Profile: m.limits.Profile, Exports: m.exports, Memories: m.memories,
		Functions: len(m.bodies), Nesting: m.deepest, Recursive: m.recursive,
	}
	if m.differs {
		rep.Version = Version
	}
	rep.Data = m.detached()
	for _, g := range m.mutable {
		rep.Globals = append(rep.Globals, globalName(g))
	}
	for _, f := range m.bodies {
		rep.LargestBody = max(rep.LargestBody, len(f.r.Data))
		rep.MostLocals = max(rep.MostLocals, f.locals)
		rep.LocalsXBlocks = max(rep.LocalsXBlocks, f.merges())
		rep.LargestFrame = max(rep.LargestFrame, f.frame())
	}
	return rep
}

// globalName returns the export name through which the host accesses a mutable global.
func globalName(index uint32) string { return fmt.Sprintf("%sglobal.%d", ReservedPrefix, index) }

// encode returns the rewritten binary, with the fuel and stack globals, the added
// exports and the metered code.
func (m *module) encode() []byte {
	out := []byte(magic)
	for _, id := range order {
		body := m.sections[id]
		switch id {
		case 1:
			body = m.typeSection(body)
		case 3:
			body = m.functionSection(body)
		case 6:
			const zero = "\x7e\x01\x42\x00\x0b" // mutable i64 = 0
			body = extend(body, 2, []byte(zero+zero))
		case 7:
			body = m.exportSection(body)
		case 10:
			if body != nil {
				body = m.codeSection()
			}
		}
		if body == nil || (id == 11 || id == 12) && m.detached() != nil {
			continue
		}
		out = append(out, id)
		out = binary.AppendUvarint(out, uint64(len(body)))
		out = append(out, body...)
	}
	return out
}

// extend appends n encoded elements to a vector section. It creates the section if it
// is nil.
func extend(section []byte, n int, elements []byte) []byte {
	r := &reader{Data: section}
	count := uint64(0)
	if section != nil {
		count = uint64(r.U32())
	}
	out := binary.AppendUvarint(nil, count+uint64(n))
	out = append(out, section[r.At:]...)
	return append(out, elements...)
}

func (m *module) exportSection(body []byte) []byte {
	var added []byte
	add := func(name string, global int) {
		added = binary.AppendUvarint(added, uint64(len(name)))
		added = append(added, name...)
		added = append(added, 3)
		added = binary.AppendUvarint(added, uint64(global))
	}
	for _, g := range m.mutable {
		add(globalName(g), int(g))
	}
	add(FuelExport, m.globals)
	add(StackExport, m.globals+1)
	return extend(body, len(m.mutable)+2, added)
}

func (m *module) codeSection() []byte {
	bodies := make([][]byte, 0, len(m.bodies)+2)
	for _, f := range m.bodies {
		bodies = append(bodies, f.body())
	}
	bodies = append(bodies, m.helpers()...)
	out := binary.AppendUvarint(nil, uint64(len(bodies)))
	for _, body := range bodies {
		out = binary.AppendUvarint(out, uint64(len(body)))
		out = append(out, body...)
	}
	return out
}

// coder emits metering instructions. Each complete sequence leaves the operand stack
// unchanged.
type coder struct {
	m              *module
	fuel, length   uint64 // indexes of the added locals
	single, double uint64
	// cached is set if the function keeps the fuel in a local, and writes it to the
	// global only before calls and on exit.
	cached bool
	out    []byte
}

func (c *coder) op(op byte, index uint64) {
	c.out = append(c.out, op)
	c.out = binary.AppendUvarint(c.out, index)
}

func (c *coder) i32(v int) { c.signed(0x41, int64(v)) }

func (c *coder) i64(v int64) { c.signed(0x42, v) }

// signed emits an opcode followed by v as a signed LEB128 number.
func (c *coder) signed(op byte, v int64) {
	c.out = append(c.out, op)
	for {
		b := byte(v & 0x7f)
		v >>= 7
		if v == 0 && b&0x40 == 0 || v == -1 && b&0x40 != 0 {
			c.out = append(c.out, b)
			return
		}
		c.out = append(c.out, b|0x80)
	}
}

func (c *coder) fuelGlobal() uint64  { return uint64(c.m.globals) }
func (c *coder) stackGlobal() uint64 { return uint64(c.m.globals) + 1 }

// enter emits code that charges fuel at function entry and traps if the fuel runs out.
// If the module's stack is metered, the code also traps if the stack budget is
// negative. The calling function has already subtracted its own frame from that
// budget.
func (c *coder) enter(weight int64) {
	c.op(0x23, c.fuelGlobal())
	c.i64(weight)
	c.out = append(c.out, 0x7d) // i64.sub
	c.op(0x22, c.fuel)
	c.op(0x24, c.fuelGlobal())
	c.op(0x20, c.fuel)
	if c.m.recursive {
		c.op(0x23, c.stackGlobal())
		c.out = append(c.out, 0x84) // i64.or: negative if the fuel or the stack budget is negative
	}
	c.i64(0)
	c.out = append(c.out, 0x53, 0x04, 0x40, 0x00, 0x0b) // i64.lt_s if unreachable end
}

// pay emits code that charges a fixed amount of fuel.
func (c *coder) pay(weight int64, trap uint64) {
	c.left()
	c.i64(weight)
	c.settle(trap)
}

// left emits code that pushes the remaining fuel.
func (c *coder) left() {
	if c.cached {
		c.op(0x20, c.fuel)
	} else {
		c.op(0x23, c.fuelGlobal())
	}
}

// settle emits code that pops a cost and the remaining fuel, stores fuel - cost, and
// traps if that is negative. If the function caches its fuel in a local, the code
// instead branches to the given label, where one shared trap instruction sits outside
// the hot path.
func (c *coder) settle(trap uint64) {
	c.out = append(c.out, 0x7d) // i64.sub
	c.op(0x22, c.fuel)
	if !c.cached {
		c.op(0x24, c.fuelGlobal())
		c.op(0x20, c.fuel)
	}
	c.i64(0)
	c.out = append(c.out, 0x53) // i64.lt_s
	if c.cached {
		c.op(0x0d, trap)
		return
	}
	c.out = append(c.out, 0x04, 0x40, 0x00, 0x0b) // if unreachable end
}

// open wraps a function's body in two blocks. It is used if the function keeps its
// fuel in a local, which must be written back to the global on exit. A branch that
// would have left the function now leaves only the inner block, and so reaches the
// code that does the write.
func (c *coder) open(blockType byte) {
	c.out = append(c.out, 0x02, 0x40, 0x02, blockType)
}

// close ends the two blocks that coder.open wrapped around the function body. It emits
// the normal exit, followed by the shared out-of-fuel trap.
func (c *coder) close() {
	c.out = append(c.out, 0x0b)
	c.flush()
	c.out = append(c.out, 0x0f, 0x0b)       // return end
	c.out = append(c.out, 0x42, 0x7f, 0x24) // i64.const -1 global.set
	c.out = binary.AppendUvarint(c.out, c.fuelGlobal())
	c.out = append(c.out, 0x00)
}

// flush emits code that writes the cached fuel to the global. fetch reads it back.
func (c *coder) flush() {
	if c.cached {
		c.op(0x20, c.fuel)
		c.op(0x24, c.fuelGlobal())
	}
}

func (c *coder) fetch() {
	if c.cached {
		c.op(0x23, c.fuelGlobal())
		c.op(0x21, c.fuel)
	}
}

// frame emits code that subtracts the caller's frame size from the stack budget before
// a call, or adds it back afterwards. The callee checks the budget on entry.
func (c *coder) frame(slots int, before bool) {
	c.op(0x23, c.stackGlobal())
	c.i64(int64(slots))
	if before {
		c.out = append(c.out, 0x7d)
	} else {
		c.out = append(c.out, 0x7c)
	}
	c.op(0x24, c.stackGlobal())
}

// ImportsFrom reports whether a binary imports anything from the named module. It is
// used to choose the limits for a binary, and does not validate it.
func ImportsFrom(wasm []byte, name string) bool {
	if len(wasm) < len(magic) {
		return false
	}
	for r := (&reader{Data: wasm[len(magic):]}); r.More(); {
		id := r.Byte()
		body := reader{Data: r.Bytes(int(r.U32()))}
		if id != 2 {
			continue
		}
		for range body.Count(maxImports) {
			from := readName(&body)
			if readName(&body); from == name {
				return true
			}
			if body.Byte() != 0 {
				return false // only function imports are allowed, so Rewrite will reject the binary
			}
			body.U32()
		}
		return false
	}
	return false
}
