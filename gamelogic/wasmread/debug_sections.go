package wasmread

import (
	"regexp"
	"strconv"
	"strings"
)

// This file reads and removes the debug sections of a WebAssembly binary. It accepts any
// input, and ignores what is malformed.

const headerBytes = 8

func sized(r *Reader) []byte { return r.Bytes(int(r.U32())) }

// customSections calls visit with the name, content and byte range of each custom section.
func customSections(wasm []byte, visit func(name string, content *Reader, from, to int)) {
	for r := (&Reader{Data: wasm, At: headerBytes}); r.More(); {
		from := r.At
		id := r.Byte()
		if content := (&Reader{Data: sized(r)}); id == 0 && r.Err == nil {
			visit(string(sized(content)), content, from, r.At)
		}
	}
}

// WithoutDWARF returns a copy of the binary without its DWARF sections. Function names remain.
func WithoutDWARF(wasm []byte) (out []byte) {
	at := 0
	customSections(wasm, func(name string, _ *Reader, from, to int) {
		if strings.HasPrefix(name, ".debug_") {
			out, at = append(out, wasm[at:from]...), to
		}
	})
	return append(out, wasm[at:]...)
}

// FunctionNames returns the names of the functions by index. They can contain any bytes.
func FunctionNames(wasm []byte) map[uint32]string {
	const functionsSubsection = 1
	names := map[uint32]string{}
	customSections(wasm, func(section string, content *Reader, _, _ int) {
		for section == "name" && content.More() {
			id := content.Byte()
			list := &Reader{Data: sized(content)}
			for n := list.U32(); id == functionsSubsection && n > 0 && list.More(); n-- {
				if index, name := list.U32(), sized(list); len(name) > 0 {
					names[index] = string(name)
				}
			}
		}
	})
	return names
}

var (
	rustHash    = regexp.MustCompile(`::h[0-9a-f]{16}$`)
	rustEscapes = strings.NewReplacer("_$LT$", "<", "$LT$", "<", "$GT$", ">", "$RF$", "&", "$BP$", "*", "$LP$", "(", "$RP$", ")", "$C$", ",",
		"$u20$", " ", "$u5b$", "[", "$u5d$", "]", "_$u7b$", "{", "$u7b$", "{", "$u7d$", "}", "$u3b$", ";", "..", "::")
)

// Demangle turns a symbol in Rust's legacy mangling into its path, and returns others unchanged.
func Demangle(symbol string) string {
	path := symbol // some linkers have already split it
	if rest, ok := strings.CutPrefix(symbol, "_ZN"); ok {
		var parts []string
		for !strings.HasPrefix(rest, "E") {
			after := strings.TrimLeft(rest, "0123456789")
			n, err := strconv.Atoi(rest[:len(rest)-len(after)])
			if err != nil || n > len(after) {
				return symbol
			}
			parts, rest = append(parts, after[:n]), after[n:]
		}
		path = strings.Join(parts, "::")
	}
	if !rustHash.MatchString(path) {
		return symbol
	}
	return rustEscapes.Replace(rustHash.ReplaceAllString(path, ""))
}
