package dirty

import (
	"bytes"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero/api"
)

// A replaced remainder has the result or the trap of the original.
func TestRemainder_EdgeCases(t *testing.T) {
	const opI64Load, opI64Store = 0x29, 0x37
	operands := []int64{0, 1, -1, 2, -2, 7, -7, math.MaxInt32, math.MinInt32, math.MaxUint32, 1 << 32, math.MaxInt64, math.MinInt64}
	var bodies [][]byte
	for _, ops := range [][3]byte{
		{opI32Load, opI32RemS, opI32Store},
		{opI32Load, opI32RemU, opI32Store},
		{opI64Load, opI64RemS, opI64Store},
		{opI64Load, opI64RemU, opI64Store},
	} {
		bodies = append(bodies, slices.Concat(i32(16), i32(0), []byte{ops[0], 0, 0}, i32(8), []byte{ops[0], 0, 0, ops[1], ops[2], 0, 0}, i32(0)))
	}
	wasm := assemble([]byte{0, 1}, bodies...)
	replaced, err := Instrument(wasm, testLimitPages, true)
	if err != nil {
		t.Fatal(err)
	}
	for _, body := range bodies {
		if pattern := body[len(body)-6:][:2]; bytes.Contains(replaced[:len(replaced)-pageBytes], pattern) {
			t.Errorf("the module still has % x", pattern)
		}
	}
	result := func(mod api.Module, base uint32, name string, a, b int64) string {
		mod.Memory().WriteUint64Le(base, uint64(a))
		mod.Memory().WriteUint64Le(base+8, uint64(b))
		if _, err := mod.ExportedFunction(name).Call(t.Context(), 0, 0, 0); err != nil {
			trap, _, _ := strings.Cut(err.Error(), "\n")
			return trap
		}
		value, _ := mod.Memory().ReadUint64Le(base + 16)
		return fmt.Sprint(value)
	}
	for e, engine := range engines {
		original, mod := start(t.Context(), t, engines[1](), wasm), start(t.Context(), t, engine(), replaced)
		for _, name := range []string{"a", "b", "c", "d"} {
			for _, a := range operands {
				for _, b := range operands {
					if got, want := result(mod, tableBytes, name, a, b), result(original, 0, name, a, b); got != want {
						t.Errorf("engine %d, function %s: %d %% %d is %s, want %s", e, name, a, b, got, want)
					}
				}
			}
		}
	}
}

// A branch on the order of a & b and 0 is right, however the two reach the comparison.
func TestComparison_AndWithZero(t *testing.T) {
	and, zero, spare := []byte{opLocalGet, 0, opLocalGet, 1, opI32And}, i32(0), []byte{opLocalGet, 3}
	for name, operands := range map[string][]byte{
		"and first":         slices.Concat(and, zero),
		"zero first":        slices.Concat(zero, and),
		"unset local":       slices.Concat(spare, and),
		"zero from a block": slices.Concat(zero, []byte{opLocalSet, 2, opBlock, typeEmpty, opEnd, opLocalGet, 2}, and),
		"zero in a global":  slices.Concat(zero, []byte{opGlobalSet, 0, opGlobalGet, 0}, and),
		"and in a local":    slices.Concat(and, []byte{opLocalSet, 3}, zero, spare),
		"shifts by nothing": slices.Concat(zero, i32(32), []byte{opI32Shl}, and, spare, []byte{opI32ShrU}),
	} {
		for op := byte(opI32LtS); op <= opI32GeU; op++ {
			wasm := assemble([]byte{0, 1}, slices.Concat(operands, []byte{op, opIf, typeI32}, i32(1), []byte{opElse}, i32(2), []byte{opEnd}))
			tracked, err := Instrument(wasm, testLimitPages, runtime.GOARCH == "arm64")
			if err != nil {
				t.Fatal(err)
			}
			compiled, interpreted := start(t.Context(), t, engines[0](), tracked), start(t.Context(), t, engines[1](), wasm)
			for _, a := range []uint64{0, 5, 1 << 31} {
				got, err := compiled.ExportedFunction("a").Call(t.Context(), a, math.MaxUint32, 0)
				want, _ := interpreted.ExportedFunction("a").Call(t.Context(), a, math.MaxUint32, 0)
				if !slices.Equal(got, want) || err != nil {
					t.Errorf("%s, opcode %#x, a & b = %d: got %v, %v; want %v", name, op, a, got, err, want)
				}
			}
		}
	}
}
