package wasmread

import "testing"

func TestSections(t *testing.T) {
	const header, dwarf, names = "\x00asm\x01\x00\x00\x00", "\x00\x0c\x0a.debug_str!", "\x00\x0e\x04name\x01\x07\x01\x05\x04pays"
	wasm := []byte(header + dwarf + names + dwarf)
	if got := string(WithoutDWARF(wasm)); got != header+names {
		t.Errorf("without DWARF: %q", got)
	}
	for n := range len(wasm) + 1 {
		if got := FunctionNames(wasm[:n]); (got[5] == "pays") != (n >= len(header+dwarf+names)) {
			t.Errorf("the first %d bytes have the names %v", n, got)
		}
	}
}

func TestDemangle(t *testing.T) {
	for symbol, want := range map[string]string{
		"_ZN4game4pays17h0123456789abcdefE":                                             "game::pays",
		"_ZN47_$LT$game..Shells$u20$as$u20$edgereel..Game$GT$4play17h0123456789abcdefE": "<game::Shells as edgereel::Game>::play",
		"game::pays::h0123456789abcdef":                                                 "game::pays", "share_of": "share_of", "_ZN99x": "_ZN99x", "_ZN": "_ZN",
	} {
		if got := Demangle(symbol); got != want {
			t.Errorf("%s is %q, want %q", symbol, got, want)
		}
	}
}
