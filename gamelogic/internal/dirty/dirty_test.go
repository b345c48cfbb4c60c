package dirty

import (
	"bytes"
	"context"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"github.com/edgereel/edgereel/testkit/tier"
)

const testLimitPages = 3

var engines = []func() wazero.RuntimeConfig{wazero.NewRuntimeConfig, wazero.NewRuntimeConfigInterpreter}

func start(ctx context.Context, t *testing.T, cfg wazero.RuntimeConfig, wasm []byte) api.Module {
	t.Helper()
	mod, err := wazero.NewRuntimeWithConfig(t.Context(), cfg).Instantiate(ctx, wasm)
	if err != nil {
		t.Fatal(err)
	}
	return mod
}

func startTracked(t *testing.T, cfg wazero.RuntimeConfig, wasm []byte) (api.Module, *Memory) {
	t.Helper()
	tracked, err := Instrument(wasm, testLimitPages, FaultsOn(runtime.GOARCH))
	if err != nil {
		t.Fatal(err)
	}
	mem := &Memory{}
	return start(mem.Attach(t.Context(), 0), t, cfg, tracked), mem
}

// Random code has the same results, traps and memory with and without tracking, and
// Restore undoes everything that it and the host wrote.
func TestLong_RestoreUndoesEveryWrite(t *testing.T) {
	ends := map[string]int{}
	for seed := range tier.Size[uint64](24, 600) {
		g, engine := generator{rand.New(rand.NewPCG(seed, 0))}, engines[seed%2]
		wasm := g.module()
		plain := start(t.Context(), t, wazero.NewRuntimeConfigInterpreter().WithMemoryLimitPages(testLimitPages), wasm)
		tracked, mem := startTracked(t, engine(), wasm)
		snapshot := mem.Snapshot()
		for call := range 10 * testFunctions {
			name := string(rune('a' + call%testFunctions))
			args := []uint64{uint64(uint32(g.position())), uint64(uint32(g.position())), uint64(uint32(g.position()))}
			at, input := uint32(g.position()), make([]byte, g.distance())
			if mem.Write(at, input) != plain.Memory().Write(at, input) {
				t.Fatalf("seed %d: the bounds of %d bytes at %d differ", seed, len(input), at)
			}
			want, wantErr := plain.ExportedFunction(name).Call(t.Context(), args...)
			got, err := tracked.ExportedFunction(name).Call(t.Context(), args...)
			wantData, _ := plain.Memory().Read(0, plain.Memory().Size())
			data, _ := mem.Read(0, mem.Size())
			if (err == nil) != (wantErr == nil) || err == nil && uint32(got[0]) != uint32(want[0]) || !bytes.Equal(data, wantData) {
				t.Fatalf("seed %d, call %d: got %v, %v; want %v, %v and the same memory", seed, call, got, err, want, wantErr)
			}
			switch restored := mem.Restore(snapshot); {
			case !restored && len(data) > len(snapshot):
				ends["growth"]++
				snapshot = mem.Snapshot()
			case !restored || !bytes.Equal(data, snapshot) || bytes.IndexByte(mem.cards, marked) >= 0:
				t.Fatalf("seed %d, call %d: the memory was not restored", seed, call)
			case err != nil:
				ends["trap"]++
			default:
				ends["result"]++
			}
			copy(wantData, snapshot)
		}
	}
	if ends["growth"] < 5 || ends["trap"] < 200 || ends["result"] < 2000 {
		t.Errorf("too few calls of some kind: %v", ends)
	}
}

// An address that would wrap into the card table traps, however it was computed.
func TestTableIsUnreachable(t *testing.T) {
	for _, address := range [][]byte{
		i32(-pageBytes),
		{opLocalGet, 0},
		{opGlobalGet, 0},
		append(integer(opI64Const, -pageBytes), opWrap),
		append(i32(0x8000), 0xc1), // i32.extend16_s
		slices.Concat(i32(0), i32(-128), []byte{opI32Store8, 0, 0}, i32(0), []byte{0x2c, 0, 0}), // i32.load8_s
		slices.Concat(i32(-pageBytes), i32(1), []byte{0x75}),                                    // i32.shr_s
		slices.Concat(i32(-pageBytes), i32(2), []byte{0x6d}),                                    // i32.div_s
		slices.Concat(i32(-100), i32(256), []byte{0x6f}),                                        // i32.rem_s
		slices.Concat(i32(-100), []byte{0xb7, 0xaa}),                                            // to f64 and back
		slices.Concat(i32(-100), []byte{0xb2, opPrefix, 0}),                                     // to f32 and back, saturating
		slices.Concat(i32(0), i32(100), []byte{opI32Sub}),
		append(i32(100), opMemoryGrow, 0),
	} {
		bodies := [][]byte{
			slices.Concat(address, []byte{0x2d, 0, 0}), // i32.load8_u
			slices.Concat(address, i32(7), []byte{opI32Store8, 0, 0}, i32(0)),
			slices.Concat(address, i32(7), i32(1), []byte{opPrefix, opMemoryFill, 0}, i32(0)),
			slices.Concat(address, i32(0), i32(1), []byte{opPrefix, opMemoryInit, 2, 0}, i32(0)),
			slices.Concat(address, i32(0), i32(1), []byte{opPrefix, opMemoryCopy, 0, 0}, i32(0)),
			slices.Concat(i32(0), address, i32(1), []byte{opPrefix, opMemoryCopy, 0, 0}, i32(0)),
		}
		for e, engine := range engines {
			mod, _ := startTracked(t, engine(), assemble([]byte{0, 1}, bodies...))
			for i, body := range bodies {
				_, err := mod.ExportedFunction(string(rune('a'+i))).Call(t.Context(), 1<<32-pageBytes, 0, 0)
				if table, _ := mod.Memory().Read(1, tableBytes-1); err == nil || bytes.Count(table, []byte{0}) != len(table) {
					t.Errorf("engine %d: % x reached the card table: %v", e, body, err)
				}
			}
		}
	}
}

// Restore leaves cards alone that nothing marked, so it does not scan the memory.
func TestRestore_OnlyMarkedCards(t *testing.T) {
	mod, mem := startTracked(t, engines[0](), assemble([]byte{0, 1}, slices.Concat(i32(5000), i32(7), []byte{opI32Store, 0, 0}, i32(0))))
	if _, err := mod.ExportedFunction("a").Call(t.Context(), 0, 0, 0); err != nil {
		t.Fatal(err)
	}
	clear(mem.data)
	mem.Restore(bytes.Repeat([]byte{9}, pageBytes))
	if n := bytes.Count(mem.data, []byte{9}); n != cardBytes+2*marginBytes {
		t.Errorf("restored %d bytes after one store", n)
	}
}

// A wrong operand count would attribute a store to the wrong address. The engine accepts
// a numeric instruction only with the right count.
func TestOperands(t *testing.T) {
	engine := wazero.NewRuntimeWithConfig(t.Context(), wazero.NewRuntimeConfigInterpreter())
	zeros := [][]byte{{opI32Const, 0}, {opI64Const, 0}, {opF32Const, 4: 0}, {opF64Const, 8: 0}}
	for op := byte(opI32Eqz); op <= opLastNumeric; op++ {
		if !slices.ContainsFunc(zeros, func(zero []byte) bool {
			_, err := engine.CompileModule(t.Context(), assemble([]byte{0, 1}, append(bytes.Repeat(zero, operands(op)), op, opDrop, opI32Const, 0)))
			return err == nil
		}) {
			t.Errorf("opcode %#x does not take %d operands", op, operands(op))
		}
	}
}

func TestInstrument_RejectsUnknownInstructions(t *testing.T) {
	for name, code := range map[string][]byte{
		"typed select": {0x1c, 1, typeF64}, "table.set": {0x26, 0}, "data.drop": {opPrefix, 9, 0}, "table.copy": {opPrefix, 14, 0, 0}, "v128.store": {0xfd, 11, 0, 0}, "atomic store": {0xfe, 0x17, 2, 0},
	} {
		if _, err := Instrument(assemble([]byte{0, 1}, code), testLimitPages, 0); err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
}
