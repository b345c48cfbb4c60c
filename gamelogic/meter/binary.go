package meter

import (
	"fmt"
	"strings"
)

const (
	magic  = "\x00asm\x01\x00\x00\x00"
	valI32 = 0x7f
	valI64 = 0x7e
	valF32 = 0x7d
	valF64 = 0x7c
)

const maxImports = 100

// order lists the section IDs in their required order. The data count section (12)
// comes between the element and code sections.
var order = []byte{1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 10, 11}

// module is a decoded binary.
type module struct {
	limits   Limits
	grain    grain
	sections [13][]byte // bodies by id; nil when absent
	types    []string   // signatures as "params>results", one letter per value type
	funcs    []uint32   // type of each function, imports first
	imports  int
	exports  map[string]Export
	tables   int
	elements []uint32 // functions in the table
	escapes  bool     // the table's contents are unknown, so it may hold any function
	data     []Segment
	attached bool     // the data segments must stay in the binary
	mutable  []uint32 // indexes of the mutable globals
	globals  int
	memories int
	bodies   []*function

	deepest   int   // deepest block nesting
	height    []int // maximum stack use of each function; see measure
	recursive bool  // some calls are charged stack slots
	differs   bool  // the output differs from that of meter version 2
}

// decode parses the sections, scans the code and enforces the limits. It leaves type
// checking to the engine.
func decode(wasm []byte, limits Limits, fine grain) (*module, error) {
	if len(wasm) > limits.Bytes {
		return nil, refuse(RuleBytes, "%d bytes, at most %d", len(wasm), limits.Bytes)
	}
	if len(wasm) < len(magic) || string(wasm[:len(magic)]) != magic {
		return nil, refuse(RuleFormat, "not a WebAssembly 1 binary")
	}
	m := &module{limits: limits, grain: fine, exports: map[string]Export{}}
	r := &reader{Data: wasm[len(magic):]}
	last := -1
	for r.More() {
		id := r.Byte()
		body := r.Bytes(int(r.U32()))
		if r.Err != nil {
			return nil, refuse(RuleFormat, "section: %v", r.Err)
		}
		if id == 0 {
			continue // drop custom sections, such as names and producers
		}
		rank := strings.IndexByte(string(order), id)
		if rank <= last {
			return nil, refuse(RuleSection, "section %d is unknown, repeated or out of order", id)
		}
		last = rank
		m.sections[id] = body
		if err := m.section(id, &reader{Data: body}); err != nil {
			return nil, err
		}
	}
	if len(m.bodies) != len(m.funcs)-m.imports {
		return nil, refuse(RuleFormat, "%d function bodies for %d functions", len(m.bodies), len(m.funcs)-m.imports)
	}
	for name, e := range m.exports {
		if e.Kind == 0 {
			e.Signature = m.signature(e.Index)
			m.exports[name] = e
		}
	}
	return m, nil
}

func (m *module) section(id byte, r *reader) error {
	var err error
	switch id {
	case 1:
		err = m.readTypes(r)
	case 2:
		err = m.readImports(r)
	case 3:
		err = m.readFunctions(r)
	case 4:
		err = m.readTable(r)
	case 5:
		err = m.readMemory(r)
	case 6:
		err = m.readGlobals(r)
	case 7:
		err = m.readExports(r)
	case 8:
		return refuse(RuleStart, "it has a start function")
	case 9:
		return m.readElements(r)
	case 10:
		err = m.readCode(r)
	case 11:
		m.readData(r)
		return nil
	default:
		return nil // the engine validates the data count section
	}
	if err != nil {
		return err
	}
	if r.Err != nil || r.More() {
		return refuse(RuleFormat, "section %d: %v", id, failureOf(r))
	}
	return nil
}

func (m *module) readTypes(r *reader) error {
	for range r.Count(m.limits.Functions) {
		if r.Byte() != 0x60 {
			return refuse(RuleType, "a type is not a function type")
		}
		var sig strings.Builder
		for part := range 2 {
			if part == 1 {
				sig.WriteString(">")
			}
			for range r.Count(100) {
				v := r.Byte()
				c := m.limits.letter(v)
				if c == 0 {
					return refuse(RuleType, "a function type uses value type %#x; %s", v, m.limits.allowed())
				}
				sig.WriteByte(c)
			}
		}
		m.types = append(m.types, sig.String())
	}
	return nil
}

func (m *module) typeOf(index uint32) string {
	if uint64(index) < uint64(len(m.types)) {
		return m.types[index]
	}
	return "?"
}

// signature returns the signature of the function with the given index, or "?" if
// there is none.
func (m *module) signature(index uint32) string {
	if uint64(index) < uint64(len(m.funcs)) {
		return m.typeOf(m.funcs[index])
	}
	return "?"
}

func (m *module) readImports(r *reader) error {
	for range r.Count(maxImports) {
		from, name, kind := readName(r), readName(r), r.Byte()
		sig, ok := m.limits.Imports[from+"."+name]
		if r.Err == nil && (!ok || kind != 0) {
			return refuse(RuleImport, "it imports %s.%s%s", from, name, importHint(from, name))
		}
		t := r.U32()
		if r.Err == nil && m.typeOf(t) != sig {
			return refuse(RuleImport, "import %s.%s has the wrong signature", from, name)
		}
		m.funcs = append(m.funcs, t)
		m.imports++
	}
	return nil
}

// importHint returns advice on avoiding a forbidden import that a compiler adds by
// default, or "" if there is none.
func importHint(from, name string) string {
	if from == "env" && name == "abort" {
		return ": build AssemblyScript with --use abort="
	}
	return ""
}

func (m *module) readFunctions(r *reader) error {
	n := r.U32()
	if uint64(n) > uint64(m.limits.Functions) {
		return refuse(RuleFunctions, "%d functions, at most %d", n, m.limits.Functions)
	}
	for range n {
		t := r.U32()
		if r.Err == nil && m.typeOf(t) == "?" {
			return refuse(RuleType, "a function has type index %d, but there are only %d types", t, len(m.types))
		}
		m.funcs = append(m.funcs, t)
	}
	return nil
}

func (m *module) readTable(r *reader) error {
	for range r.Count(1) {
		m.tables++
		if k := r.Byte(); k != 0x70 {
			return refuse(RuleTable, "a table of type %#x", k)
		}
		if low, _ := readLimits(r); uint64(low) > uint64(m.limits.TableElements) {
			return refuse(RuleTable, "a table of %d elements, at most %d", low, m.limits.TableElements)
		}
	}
	return nil
}

func (m *module) readMemory(r *reader) error {
	for range r.Count(1) {
		low, flags := readLimits(r)
		if flags > 1 {
			return refuse(RuleMemory, "memory flags %#x", flags)
		}
		if uint64(low) > uint64(m.limits.MemoryPages) {
			return refuse(RuleMemory, "%d pages of memory, at most %d", low, m.limits.MemoryPages)
		}
		m.memories++
	}
	return nil
}

func (m *module) readGlobals(r *reader) error {
	n := r.U32()
	if uint64(n) > uint64(m.limits.Globals) {
		return refuse(RuleGlobals, "%d globals, at most %d", n, m.limits.Globals)
	}
	for i := range n {
		if t := r.Byte(); t != valI32 && t != valI64 {
			return refuse(RuleType, "a global of type %#x; only integers are allowed", t)
		}
		if r.Byte() == 1 {
			m.mutable = append(m.mutable, i)
		}
		if err := skipConstant(r); err != nil {
			return err
		}
		m.globals++
	}
	return nil
}

func (m *module) readExports(r *reader) error {
	for range r.Count(m.limits.Functions) {
		name := readName(r)
		if strings.HasPrefix(name, ReservedPrefix) {
			return refuse(RuleReserved, "it exports the reserved name %q", name)
		}
		m.exports[name] = Export{Kind: r.Byte(), Index: r.U32()}
	}
	return nil
}

// readElements records which functions are in the table, and can therefore be called
// indirectly. It understands only active segments with a constant offset. For any
// other segment, it sets m.escapes to show that the list is incomplete, and leaves
// validation to the engine.
func (m *module) readElements(r *reader) error {
	if m.tables == 0 && r.More() && r.Data[r.At] != 0 {
		return refuse(RuleTable, "element segments without a table")
	}
	for range r.Count(len(m.funcs) + 1) {
		if r.U32() != 0 || r.Byte() != 0x41 {
			m.escapes = true
			return nil
		}
		r.Signed(5)
		if r.Byte() != 0x0b {
			m.escapes = true
			return nil
		}
		for range r.Count(m.limits.TableElements) {
			m.elements = append(m.elements, r.U32())
		}
	}
	m.escapes = m.escapes || r.Err != nil || r.More()
	return nil //nolint:nilerr // the engine reports invalid segments
}

// readData records the active data segments. It understands only active segments with
// a constant offset. If it finds any other kind, all segments stay in the module for
// the engine to handle.
func (m *module) readData(r *reader) {
	m.attached = m.attached || !m.limits.DetachData
	for range r.Count(m.limits.Bytes) {
		if m.attached || r.U32() != 0 || r.Byte() != 0x41 {
			m.attached = true
			return
		}
		offset := uint32(r.Signed(5))
		if r.Byte() != 0x0b {
			m.attached = true
			return
		}
		m.data = append(m.data, Segment{offset, r.Bytes(int(r.U32()))})
	}
	m.attached = m.attached || r.Err != nil || r.More()
}

// detached returns the data segments that are removed from the rewritten module.
func (m *module) detached() []Segment {
	if m.attached {
		return nil
	}
	return m.data
}

func (m *module) readCode(r *reader) error {
	for i := range r.Count(len(m.funcs) - m.imports) {
		body := r.Bytes(int(r.U32()))
		if len(body) > m.limits.BodyBytes {
			return refuse(RuleBody, "function %d has %d bytes, at most %d", i, len(body), m.limits.BodyBytes)
		}
		f := &function{m: m, sig: m.typeOf(m.funcs[m.imports+i]), r: reader{Data: body}}
		if err := f.scan(); err != nil {
			return fmt.Errorf("function %d: %w", i, err)
		}
		m.bodies = append(m.bodies, f)
	}
	return nil
}
