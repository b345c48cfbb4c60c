package dirty

import (
	"bytes"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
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
	replaced, err := Instrument(wasm, testLimitPages, Remainder)
	if err != nil {
		t.Fatal(err)
	}
	for _, body := range bodies {
		if pattern := body[len(body)-6:][:2]; bytes.Contains(replaced[:len(replaced)-pageBytes], pattern) {
			t.Errorf("the module still has % x", pattern)
		}
	}
	for e, engine := range engines {
		original, mod := start(t.Context(), t, engines[1](), wasm), start(t.Context(), t, engine(), replaced)
		for _, name := range []string{"a", "b", "c", "d"} {
			for _, a := range operands {
				for _, b := range operands {
					if got, want := result(t, mod, tableBytes, name, uint64(a), uint64(b)), result(t, original, 0, name, uint64(a), uint64(b)); got != want {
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
			tracked, err := Instrument(wasm, testLimitPages, FaultsOn(runtime.GOARCH))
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

// The replaced float instructions return the same bits as the originals, also for signed zeros,
// NaNs with a payload, and integers halfway between two floats.
func TestFloats_EdgeCases(t *testing.T) {
	const opI64Load, opF32Load, opF64Load, opF32Store, opF64Store = 0x29, 0x2a, 0x2b, 0x38, 0x39
	operands := []uint64{0, 1, 1 << 31, 0x3fc00000, 0x7f800001, 0xffc00123, 0x3ff8 << 48, 0x7ff0<<48 + 1, 0xfff8<<48 + 5, math.MaxInt64, math.MaxUint64}
	for _, halfway := range []uint64{0, 1 << 10, 3 << 10, 1 << 39, 3 << 39} {
		operands = append(operands, 1<<63+halfway-1, 1<<63+halfway, 1<<63+halfway+1)
	}
	var bodies [][]byte
	for _, ops := range [][4]byte{{opF32Load, opF32Store, opF32Copysign, opF32FromU64}, {opF64Load, opF64Store, opF64Copysign, opF64FromU64}} {
		both := slices.Concat(i32(0), []byte{ops[0], 0, 0}, i32(8), []byte{ops[0], 0, 0})
		for _, value := range [][]byte{
			slices.Concat(both, ops[2:3]),
			slices.Concat(both, i32(0), []byte{opSelect}),
			slices.Concat(both, i32(2), []byte{opSelect}),
			slices.Concat(i32(0), []byte{opI64Load, 0, 0, ops[3]}),
		} {
			bodies = append(bodies, slices.Concat(i32(16), value, []byte{ops[1], 0, 0}, i32(0)))
		}
	}
	wasm := assemble([]byte{0, 1}, bodies...)
	replaced, err := Instrument(wasm, testLimitPages, FloatSelect|Copysign|UnsignedToFloat)
	if err != nil {
		t.Fatal(err)
	}
	for e, engine := range engines {
		original, mod := start(t.Context(), t, engines[1](), wasm), start(t.Context(), t, engine(), replaced)
		for i := range bodies {
			name := string(rune('a' + i))
			for _, a := range operands {
				for _, b := range operands {
					if got, want := result(t, mod, tableBytes, name, a, b), result(t, original, 0, name, a, b); got != want {
						t.Errorf("engine %d, function %s of %#x and %#x: got %s, want %s", e, name, a, b, got, want)
					}
				}
			}
		}
	}
}

// A select of floats is replaced wherever its operands come from, and the module stays valid.
func TestSelect_OperandTypes(t *testing.T) {
	const opF64FromI32 = 0xb7
	float, zero := []byte{opF64Const, 8: 0}, i32(0)
	three := slices.Concat(zero, zero, zero) // the parameters of type 0
	for name, test := range map[string]struct {
		before, after []byte // around the condition and the select
		float         bool
	}{
		"integers above a float": {before: slices.Concat(float, zero, zero), after: []byte{opDrop}},
		"a block's result":       {before: slices.Concat(float, []byte{opBlock, typeF64}, zero, float, []byte{opBr, 0, opEnd}), float: true},
		"an if's result":         {before: slices.Concat(float, zero, []byte{opIf, typeF64}, float, []byte{opElse, opUnreachable, opEnd}), float: true},
		"below a call":           {before: slices.Concat(float, float, three, []byte{opCall, 0, opDrop}), float: true},
		"a call's result":        {before: slices.Concat(float, zero, three, []byte{opCall, 0}), after: []byte{opDrop}},
		"below parameters":       {before: slices.Concat(float, float, three, zero, []byte{opIf, 0, opSelect, opElse, opDrop, opDrop, opEnd, opDrop}), float: true},
		"below a br_if":          {before: slices.Concat(float, float, zero, zero, []byte{opBrIf, 0, opDrop}), float: true},
		"below writes":           {before: slices.Concat(float, float, zero, zero, []byte{opI32Store, 0, 0}, three, []byte{opPrefix, opMemoryFill, 0}), float: true},
		"a global":               {before: slices.Concat(float, zero, []byte{opGlobalGet, 0}), after: []byte{opDrop}},
		"a conversion":           {before: slices.Concat(float, []byte{opMemorySize, 0, opMemoryGrow, 0, opF64FromI32}), float: true},
		"a select":               {before: slices.Concat(float, float, float, zero, []byte{opSelect}), float: true},
		"unreachable code":       {before: slices.Concat(float, float, []byte{opBlock, typeEmpty, opUnreachable}), after: []byte{opDrop, opEnd, opDrop}},
	} {
		wasm := assemble([]byte{0, 1}, slices.Concat(test.before, i32(41), []byte{opSelect}, test.after, []byte{opDrop}, zero))
		replaced, err := Instrument(wasm, testLimitPages, FloatSelect)
		if err != nil {
			t.Fatal(err)
		}
		start(t.Context(), t, engines[1](), replaced)
		if kept := bytes.Contains(replaced[:len(replaced)-pageBytes], append(i32(41), opSelect)); kept == test.float {
			t.Errorf("%s: the select was kept: %t", name, kept)
		}
	}
}

// The engine accepts an instruction's result as an operand of just the type that resultType gives.
func TestResultType(t *testing.T) {
	engine := wazero.NewRuntimeWithConfig(t.Context(), wazero.NewRuntimeConfigInterpreter())
	zeros := [][]byte{{opI32Const, 0}, {opI64Const, 0}, {opF32Const, 4: 0}, {opF64Const, 8: 0}}
	for op := byte(opI32Load); op <= opLastNumeric; op++ {
		code := []byte{op}
		if op < opI32Store {
			code = append(code, 0, 0)
		} else if op < opI32Eqz {
			continue
		}
		if !slices.ContainsFunc(zeros, func(zero []byte) bool {
			body := slices.Concat([]byte{opBlock, resultType(op)}, bytes.Repeat(zero, operands(op)), code, []byte{opEnd, opDrop}, i32(0))
			_, err := engine.CompileModule(t.Context(), assemble([]byte{0, 1}, body))
			return err == nil
		}) {
			t.Errorf("opcode %#x has no result of type %#x", op, resultType(op))
		}
	}
}

// result calls a function with two operands in the memory, and returns what it stores behind them, or its trap.
func result(t *testing.T, mod api.Module, base uint32, name string, a, b uint64) string {
	t.Helper()
	mod.Memory().WriteUint64Le(base, a)
	mod.Memory().WriteUint64Le(base+8, b)
	if _, err := mod.ExportedFunction(name).Call(t.Context(), 0, 0, 0); err != nil {
		trap, _, _ := strings.Cut(err.Error(), "\n")
		return trap
	}
	value, _ := mod.Memory().ReadUint64Le(base + 16)
	return fmt.Sprint(value)
}
