package bench

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// This file builds two synthetic modules: an infinite loop and a large module.

const loopManifest = `{"manifest":1,"id":"endless","version":"1.0.0","name":"Endless","max_draws":0,"max_state":0,"stake_multiple_minor":1,` +
	`"modes":[{"id":0,"name":"base","cost_x100":100,"rtp":"0.5","hit_frequency":"0.5","max_win_x":1}],"actions":[{"id":1,"name":"spin"}]}`

// endless returns a module whose step loops forever. If wasi is true, it imports a
// WASI function, which selects the WASI profile.
func endless(wasi bool) []byte {
	imports, first := []byte{}, byte(0)
	if wasi {
		imports = section(2, slices.Concat([]byte{1}, name("wasi_snapshot_preview1"), name("sched_yield"), []byte{0, 0}))
		first = 1
	}
	function := func(code ...byte) []byte { // no locals
		return slices.Concat(binary.AppendUvarint(nil, uint64(len(code)+2)), []byte{0}, code, []byte{0x0b})
	}
	export := func(s string, kind, index byte) []byte { return slices.Concat(name(s), []byte{kind, index}) }
	length := appendSigned([]byte{0x41}, int64(len(loopManifest)))
	return slices.Concat([]byte("\x00asm\x01\x00\x00\x00"),
		section(1, []byte{2, 0x60, 0, 1, 0x7f, 0x60, 1, 0x7f, 1, 0x7f}), // () -> i32, i32 -> i32
		imports,
		section(3, []byte{3, 0, 0, 1}),
		section(5, []byte{1, 0, 2}), // two pages
		section(7, slices.Concat([]byte{5}, export("memory", 2, 0), export("edgereel_abi_1", 0, first), export("edgereel_io", 0, first),
			export("edgereel_manifest", 0, first+1), export("edgereel_play", 0, first+2))),
		section(10, slices.Concat([]byte{3},
			function(0x41, 0), // i32.const 0: serves as the ABI minor version and as the I/O block's address
			function(length...),
			function(0x03, 0x40, 0x0c, 0, 0x0b, 0x00))), // loop, br 0, end, unreachable
		section(11, slices.Concat([]byte{1, 0}, appendSigned([]byte{0x41}, 16384), []byte{0x0b}, name(loopManifest))),
	)
}

func section(id byte, body []byte) []byte {
	return slices.Concat([]byte{id}, binary.AppendUvarint(nil, uint64(len(body))), body)
}

func name(s string) []byte { return append(binary.AppendUvarint(nil, uint64(len(s))), s...) }

// appendSigned writes a signed LEB128 number.
func appendSigned(b []byte, v int64) []byte {
	for ; v < -64 || v > 63; v >>= 7 {
		b = append(b, byte(v)|0x80)
	}
	return append(b, byte(v)&0x7f)
}

var errSections = errors.New("bench: cannot parse the module")

// enlarge duplicates a module's functions until it is at least size bytes long. The
// copies are never called. They are valid because they refer to the same types,
// globals and functions as the originals.
func enlarge(wasm []byte, size int) ([]byte, error) {
	sections, err := split(wasm)
	if err != nil {
		return nil, err
	}
	types, bodies, err := functions(sections)
	if err != nil {
		return nil, err
	}
	per := len(slices.Concat(bodies...)) + len(types)
	copies := max(1, 1+(size-len(wasm)+per-1)/per)
	allTypes, allBodies := []byte{}, []byte{}
	for range copies {
		allTypes, allBodies = append(allTypes, types...), append(allBodies, slices.Concat(bodies...)...)
	}
	count := binary.AppendUvarint(nil, uint64(copies*len(bodies)))
	out := wasm[:8:8]
	for _, s := range sections {
		switch s.id {
		case 3:
			s.body = slices.Concat(count, allTypes)
		case 10:
			s.body = slices.Concat(count, allBodies)
		}
		out = append(out, section(s.id, s.body)...)
	}
	return out, nil
}

type part struct {
	id   byte
	body []byte
}

func split(wasm []byte) (sections []part, err error) {
	for at := 8; at < len(wasm); {
		id := wasm[at]
		size, n := binary.Uvarint(wasm[at+1:])
		if n <= 0 || size > uint64(len(wasm)-at-1-n) {
			return nil, fmt.Errorf("%w: section at %d", errSections, at)
		}
		at += 1 + n
		sections = append(sections, part{id, wasm[at : at+int(size)]})
		at += int(size)
	}
	return sections, nil
}

// functions returns the encoded type indexes and the length-prefixed bodies of a
// module's functions.
func functions(sections []part) (types []byte, bodies [][]byte, err error) {
	for _, s := range sections {
		count, n := binary.Uvarint(s.body)
		switch {
		case n <= 0:
			return nil, nil, fmt.Errorf("%w: section %d", errSections, s.id)
		case s.id == 3:
			types = s.body[n:]
		case s.id == 10:
			rest := s.body[n:]
			for range count {
				size, n := binary.Uvarint(rest)
				if n <= 0 || size > uint64(len(rest)-n) {
					return nil, nil, fmt.Errorf("%w: a function", errSections)
				}
				end := n + int(size)
				bodies, rest = append(bodies, rest[:end]), rest[end:]
			}
		}
	}
	if len(bodies) == 0 {
		return nil, nil, fmt.Errorf("%w: no functions", errSections)
	}
	return types, bodies, nil
}
