package meter

import "encoding/binary"

// A bulk memory instruction costs fuel in proportion to its length operand. If a
// function has few such instructions, the code that charges this fuel is inlined.
// Otherwise it is in a helper function, appended to the module, that takes the length
// and returns it unchanged. Inlining every charge would make a long run of bulk
// instructions extremely expensive to compile.

func (f *function) inline() bool { return f.bulks > 0 && f.bulks <= f.m.grain.bulks }

// payLength emits inline code that charges fuel for a bulk memory instruction, in
// proportion to the byte count on top of the stack.
func (c *coder) payLength(trap uint64) {
	c.op(0x21, c.length)
	c.left()
	c.op(0x20, c.length)
	c.weigh()
	c.settle(trap)
	c.op(0x20, c.length)
}

// weigh emits code that converts a length in bytes to units of fuel.
func (c *coder) weigh() {
	c.out = append(c.out, 0xad) // i64.extend_i32_u
	c.i64(bulkShift)
	c.out = append(c.out, 0x88) // i64.shr_u
}

// One unit of fuel pays for moving 1<<bulkShift bytes.
const bulkShift = 4

// helper returns the index of the added function that charges fuel for bulk memory
// instructions (editBulk) or for memory.grow (editGrow).
func (m *module) helper(kind editKind) uint64 {
	if kind == editGrow {
		return uint64(len(m.funcs)) + 1
	}
	return uint64(len(m.funcs))
}

// helped reports whether the module needs the added functions that charge fuel for
// bulk memory instructions and memory.grow.
func (m *module) helped() bool {
	for _, f := range m.bodies {
		if f.lengths {
			return true
		}
	}
	return false
}

const helperSignature = "i>i"

// helperType returns the type index of the helper functions, and whether that type
// must be added to the module.
func (m *module) helperType() (index int, added bool) {
	for i, sig := range m.types {
		if sig == helperSignature {
			return i, false
		}
	}
	return len(m.types), true
}

func (m *module) typeSection(body []byte) []byte {
	if _, added := m.helperType(); added && m.helped() {
		return extend(body, 1, []byte{0x60, 1, valI32, 1, valI32})
	}
	return body
}

func (m *module) functionSection(body []byte) []byte {
	if !m.helped() {
		return body
	}
	index, _ := m.helperType()
	one := binary.AppendUvarint(nil, uint64(index))
	return extend(body, 2, append(one, one...))
}

// helpers returns the bodies of the two added functions that charge fuel for bulk
// memory instructions and for memory.grow. In each, parameter 0 is the instruction's
// length operand and local 1 holds the remaining fuel.
func (m *module) helpers() [][]byte {
	if !m.helped() {
		return nil
	}
	begin := func() coder { return coder{m: m, fuel: 1, out: []byte{1, 1, valI64}} }
	bulk := begin()
	bulk.left()
	bulk.op(0x20, 0)
	bulk.weigh()
	bulk.settle(0)
	bulk.op(0x20, 0)
	// memory.grow copies the existing pages and clears the new ones, so charge for
	// both. A request above the page limit always fails, and is charged as if it asked
	// for the limit.
	grow, most := begin(), m.limits.MemoryPages
	grow.left()
	grow.op(0x20, 0)
	grow.i32(most)
	grow.op(0x20, 0)
	grow.i32(most)
	grow.out = append(grow.out, 0x49, 0x1b, 0x3f, 0x00, 0x6a, 0xad) // i32.lt_u select memory.size i32.add extend
	grow.i64(16 - bulkShift)
	grow.out = append(grow.out, 0x86) // i64.shl
	grow.settle(0)
	grow.op(0x20, 0)
	return [][]byte{append(bulk.out, 0x0b), append(grow.out, 0x0b)}
}
