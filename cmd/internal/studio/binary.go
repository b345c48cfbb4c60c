package studio

import (
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/gamelogic/wasmread"
)

var errBinary = errors.New("it ends too early or a number is too long")

// decoder is more lenient than a node, so that it can describe a module that a node refuses.
type decoder struct{ wasmread.Reader }

func newDecoder(b []byte) *decoder { return &decoder{wasmread.Reader{Data: b}} }

// u32 reads a LEB128 number. It accepts up to ten bytes, so it can also skip signed
// and 64-bit numbers.
func (d *decoder) u32() uint32 { return uint32(d.Unsigned(10)) }

// sized reads a length and that many bytes.
func (d *decoder) sized() []byte { return d.Bytes(int(d.u32())) }

func (d *decoder) name() string { return string(d.sized()) }

// vector reads the length of a WebAssembly vector and calls f to decode each element.
// It stops at the first decoding error.
func (d *decoder) vector(f func()) {
	for n := d.u32(); n > 0 && d.Err == nil; n-- {
		f()
	}
}

func (d *decoder) limits() uint32 {
	flags, low := d.Byte(), d.u32()
	if flags&1 != 0 {
		d.u32()
	}
	return low
}

// binary summarizes a WebAssembly file, whether or not a host would accept it.
type binary struct {
	Sections      []Section
	Imports       []Import
	Exports       []Export
	Functions     int
	Globals       int
	MemoryPages   uint32
	TableElements uint32
	Floats        int
	err           error
}

var sectionNames = []string{"custom", "type", "import", "function", "table", "memory", "global", "export", "start", "element", "code", "data", "data count"}

var kindNames = []string{"function", "table", "memory", "global"}

func kindName(kind byte) string {
	if int(kind) < len(kindNames) {
		return kindNames[kind]
	}
	return fmt.Sprintf("kind %d", kind)
}

// decode parses as much of a binary as possible.
func decode(wasm []byte) *binary {
	b := &binary{Sections: []Section{}, Imports: []Import{}, Exports: []Export{}}
	if len(wasm) < 8 || string(wasm[:8]) != "\x00asm\x01\x00\x00\x00" {
		b.err = errors.New("it is not a WebAssembly 1 binary")
		return b
	}
	d := newDecoder(wasm[8:])
	for d.More() && b.err == nil {
		id := d.Byte()
		body := d.sized()
		if d.Err != nil {
			b.err = fmt.Errorf("section %d: %w", id, errBinary)
			break
		}
		name := fmt.Sprintf("section %d", id)
		if int(id) < len(sectionNames) {
			name = sectionNames[id]
		}
		b.Sections = append(b.Sections, Section{name, len(body)})
		s := newDecoder(body)
		b.section(id, s)
		if s.Err != nil {
			b.err = fmt.Errorf("section %q: %w", name, errBinary)
		}
	}
	return b
}

func (b *binary) section(id byte, s *decoder) {
	switch id {
	case 1:
		s.vector(func() {
			s.Byte()
			s.vector(func() { b.value(s.Byte()) })
			s.vector(func() { b.value(s.Byte()) })
		})
	case 2:
		s.vector(func() { b.readImport(s) })
	case 3:
		s.vector(func() { s.u32(); b.Functions++ })
	case 4:
		s.vector(func() { s.Byte(); b.TableElements += s.limits() })
	case 5:
		s.vector(func() { b.MemoryPages += s.limits() })
	case 6:
		s.vector(func() {
			b.value(s.Byte())
			s.Byte()
			b.Globals++
			b.code(s, true)
		})
	case 7:
		s.vector(func() {
			name, kind := s.name(), s.Byte()
			s.u32()
			b.Exports = append(b.Exports, Export{name, kindName(kind)})
		})
	case 10:
		s.vector(func() {
			f := newDecoder(s.sized())
			f.vector(func() { f.u32(); b.value(f.Byte()) })
			b.code(f, false)
		})
	}
}

func (b *binary) readImport(s *decoder) {
	module, name, kind := s.name(), s.name(), s.Byte()
	switch kind {
	case 0:
		s.u32()
	case 1:
		s.Byte()
		s.limits()
	case 2:
		b.MemoryPages += s.limits()
	case 3:
		b.value(s.Byte())
		s.Byte()
	}
	if s.Err == nil {
		b.Imports = append(b.Imports, Import{module, name, kindName(kind)})
	}
}

// value increments b.Floats if t is a float or vector type.
func (b *binary) value(t byte) {
	if t >= 0x7b && t <= 0x7d {
		b.Floats++
	}
}

// code counts the float instructions in a function body or a constant expression. It
// stops at the first instruction that it does not know. It knows WebAssembly 1, bulk
// memory and the saturating conversions.
func (b *binary) code(d *decoder, constant bool) {
	for d.More() {
		op := d.Byte()
		switch {
		case op == 0x0b && constant:
			return
		case op >= 0x02 && op <= 0x04, op == 0x0c, op == 0x0d, op == 0x10, op >= 0x20 && op <= 0x24, op == 0x3f, op == 0x40, op == 0x41, op == 0x42:
			d.u32()
		case op == 0x0e:
			d.vector(func() { d.u32() })
			d.u32()
		case op == 0x11:
			d.u32()
			d.u32()
		case op == 0x2a, op == 0x2b, op == 0x38, op == 0x39:
			b.Floats++
			d.u32()
			d.u32()
		case op >= 0x28 && op <= 0x3e:
			d.u32()
			d.u32()
		case op == 0x43:
			b.Floats++
			d.Bytes(4)
		case op == 0x44:
			b.Floats++
			d.Bytes(8)
		case op >= 0x5b && op <= 0x66, op >= 0x8b && op <= 0xa6, op >= 0xa8 && op <= 0xab, op >= 0xae && op <= 0xbf:
			b.Floats++
		case op == 0xfc:
			b.prefixed(d)
		case op > 0xc4 || op >= 0x06 && op <= 0x0a || op >= 0x12 && op <= 0x19 || op >= 0x1c && op <= 0x1f || op >= 0x25 && op <= 0x27:
			d.At = len(d.Data) // stop at an unsupported opcode; the sandbox reports it when it rejects the module
		}
	}
}

func (b *binary) prefixed(d *decoder) {
	switch sub := d.u32(); {
	case sub < 8:
		b.Floats++ // saturating conversions
	case sub == 9 || sub == 11:
		d.u32()
	case sub == 8 || sub == 10:
		d.u32()
		d.u32()
	default:
		d.At = len(d.Data)
	}
}
