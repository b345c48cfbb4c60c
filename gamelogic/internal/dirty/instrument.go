package dirty

import "fmt"

const (
	headerBytes = 8

	sectionType, sectionImport, sectionFunction = 1, 2, 3
	sectionMemory, sectionGlobal                = 5, 6
	sectionCode, sectionData                    = 10, 11
)

// Instrument returns the module with write tracking added, and its memory limited to
// limitPages. The module must come from meter.Rewrite, which has validated it, and must
// define a memory and a function. An unknown instruction is an error, because it might
// write to memory. The result avoids the given faults of the engine.
func Instrument(wasm []byte, limitPages uint32, avoid Faults) ([]byte, error) {
	if limitPages > maxPages {
		return nil, fmt.Errorf("track writes: a memory of %d pages, at most %d", limitPages, maxPages)
	}
	m, r, out := &module{limitPages: limitPages, avoid: avoid}, newReader(wasm), make(writer, 0, 2*len(wasm))
	out.bytes(r.Bytes(headerBytes)...)
	for r.More() {
		id, section := r.Byte(), newReader(r.sized())
		out.bytes(id)
		out.sized(m.section(id, &section))
		if section.Err != nil {
			r.Fail(fmt.Errorf("section %d: %w", id, section.failure()))
		}
	}
	if r.Err != nil {
		return nil, fmt.Errorf("track writes: %w", r.failure())
	}
	return out, nil
}

// module holds what the code section needs to know from the sections before it.
type module struct {
	limitPages uint32
	imports    uint32 // all imports are functions
	types      []signature
	functions  []signature // the imports come first
	globals    []byte      // the type of each
	avoid      Faults
}

// section returns a rewritten section. The type, function and code sections each gain
// an entry for the function markRange.
func (m *module) section(id byte, r *reader) (out writer) {
	original := r.Rest()
	count := r.unsigned()
	switch id {
	case sectionType:
		out.unsigned(count + 1)
		out.bytes(r.Rest()...)
		out.bytes(typeFunction, 2, typeI32, typeI32, 0)
		for range count {
			r.Byte()
			m.types = append(m.types, signature{params: r.sized(), results: r.sized()})
		}
	case sectionImport:
		m.imports = count
		for range count {
			_, _, _ = r.sized(), r.sized(), r.Byte() // the module, the name and the kind
			m.functions = append(m.functions, m.types[r.unsigned()])
		}
		return original
	case sectionFunction:
		out.unsigned(count + 1)
		out.bytes(r.Rest()...)
		out.unsigned(uint32(len(m.types)))
		for range count {
			m.functions = append(m.functions, m.types[r.unsigned()])
		}
	case sectionMemory:
		hasMaximum, minimum, maximum := r.Byte() == 1, r.unsigned(), m.limitPages
		if hasMaximum {
			maximum = min(maximum, r.unsigned())
		}
		out.bytes(1, 1) // one memory, with a maximum
		out.unsigned(minimum + TablePages)
		out.unsigned(maximum + TablePages)
	case sectionGlobal:
		for range count {
			m.globals = append(m.globals, globalType(r))
		}
		return original
	case sectionCode:
		out.unsigned(count + 1)
		f := &function{markRange: m.imports + count, types: operandTypes{module: m}, avoid: m.avoid}
		for _, s := range m.functions[m.imports:] {
			out.sized(f.rewrite(r.sized(), s))
			if f.in.Err != nil {
				r.Fail(f.in.Err)
			}
		}
		out.sized(markRange())
	case sectionData:
		out.unsigned(count)
		for range count {
			moveSegment(r, &out)
		}
	default:
		return original
	}
	return out
}

// globalType reads a global, whose initial value is a constant, and returns its type.
func globalType(r *reader) byte {
	valueType, _ := r.Byte(), r.Byte()
	switch r.Byte() {
	case opF32Const:
		r.Bytes(4)
	case opF64Const:
		r.Bytes(8)
	default:
		r.signed()
	}
	if r.Byte() != opEnd {
		r.Fail(errMalformed)
	}
	return valueType
}

// moveSegment copies a data segment and moves its address past the card table.
func moveSegment(r *reader, out *writer) {
	const active, passive, activeWithIndex = 0, 1, 2
	kind := r.unsigned()
	if kind == passive {
		out.bytes(passive)
		out.sized(r.sized())
		return
	}
	if kind == activeWithIndex {
		r.unsigned()
	}
	op, address, end := r.Byte(), r.signed(), r.Byte()
	if op != opI32Const || end != opEnd {
		r.Fail(errMalformed)
	}
	out.bytes(active)
	out.constant(min(address, outOfBounds) + tableBytes)
	out.bytes(opEnd)
	out.sized(r.sized())
}

// outOfBounds is beyond the end of every memory. A larger address or offset is reduced
// to it before tableBytes is added, so that the sum cannot wrap into the card table.
const outOfBounds = 1 << 30

// markRange returns the body of the added function that marks every card of a range. It
// is called after the range was written, so the range is within bounds.
func markRange() (w writer) {
	const at, length, end = 0, 1, 2
	w.bytes(1, 1, typeI32)
	w.bytes(opLocalGet, length, opI32Eqz, opBrIf, 0)
	w.bytes(opLocalGet, at, opLocalGet, length, opI32Add, opLocalSet, end)
	w.bytes(opLoop, typeEmpty, opLocalGet, at)
	w.mark()
	w.bytes(opLocalGet, at) // advance to the start of the next card
	w.constant(cardBytes)
	w.bytes(opI32Add)
	w.constant(outOfBounds - cardBytes)
	w.bytes(opI32And, opLocalTee, at, opLocalGet, end, opI32LtU, opBrIf, 0, opEnd, opEnd)
	return w
}

// mark writes code that pops an address and marks its card.
func (w *writer) mark() {
	w.bytes(opI32Const, cardShift, opI32ShrU, opI32Const, marked, opI32Store8, 0, 0)
}
