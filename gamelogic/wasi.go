package gamelogic

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
)

// Error numbers returned by the WASI stubs.
const (
	wasiOK      = 0
	wasiBadFile = 8  // EBADF
	wasiInvalid = 28 // EINVAL
)

const (
	// wasiClock is the time that every clock returns, 2026-01-01T00:00:00Z. An
	// advancing clock would carry state between steps.
	wasiClock = 1_767_225_600_000_000_000
	// maxWASIRandom limits the bytes per random_get call, and maxWASIVectors limits
	// the buffers per fd_write call. Calling a host function costs a fixed amount of
	// fuel, so the function's work must be bounded.
	maxWASIRandom  = 1024
	maxWASIVectors = 16
)

// wasiFunction is a deterministic WASI stub. Its result depends only on its arguments
// and the module's digest.
type wasiFunction struct {
	name, signature string // signature as in meter.Limits
	call            func(in *instance, args []uint64) uint32
}

// wasiFunctions returns the stubs that a Go or TinyGo program needs to start and to
// print. Functions that open or read files are not provided.
func wasiFunctions() []wasiFunction {
	answer := func(errno uint32) func(*instance, []uint64) uint32 {
		return func(*instance, []uint64) uint32 { return errno }
	}
	return []wasiFunction{
		{"args_get", "ii>i", answer(wasiOK)},
		{"args_sizes_get", "ii>i", wasiEmpty},
		{"clock_res_get", "ii>i", wasiResolution},
		{"clock_time_get", "ili>i", wasiTime},
		{"environ_get", "ii>i", answer(wasiOK)},
		{"environ_sizes_get", "ii>i", wasiEmpty},
		{"fd_close", "i>i", answer(wasiBadFile)},
		{"fd_fdstat_get", "ii>i", answer(wasiBadFile)},
		{"fd_fdstat_set_flags", "ii>i", answer(wasiBadFile)},
		{"fd_prestat_dir_name", "iii>i", answer(wasiBadFile)},
		{"fd_prestat_get", "ii>i", answer(wasiBadFile)},
		{"fd_seek", "ilii>i", answer(wasiBadFile)},
		{"fd_write", "iiii>i", wasiWrite},
		{"poll_oneoff", "iiii>i", wasiPoll},
		{"proc_exit", "i>", wasiExit},
		{"random_get", "ii>i", wasiRandom},
		{"sched_yield", ">i", answer(wasiOK)},
	}
}

// wasiEmpty reports an empty list of arguments or environment variables.
func wasiEmpty(in *instance, args []uint64) uint32 {
	return written(in.writeUint32(uint32(args[0]), 0) && in.writeUint32(uint32(args[1]), 0))
}

func wasiTime(in *instance, args []uint64) uint32 {
	return written(in.writeUint64(uint32(args[2]), wasiClock))
}

func wasiResolution(in *instance, args []uint64) uint32 {
	return written(in.writeUint64(uint32(args[1]), 1))
}

// wasiWrite implements fd_write by discarding the output.
func wasiWrite(in *instance, args []uint64) uint32 {
	n := uint32(args[2])
	if n > maxWASIVectors {
		return wasiInvalid
	}
	vectors, ok := in.mem.Read(uint32(args[1]), 8*n)
	if !ok {
		return wasiInvalid
	}
	total := uint32(0)
	for ; len(vectors) > 0; vectors = vectors[8:] {
		total += binary.LittleEndian.Uint32(vectors[4:])
	}
	return written(in.writeUint32(uint32(args[3]), total))
}

// wasiRandom returns the same bytes on every call, so that it carries no state between
// calls. Games get their randomness from edgereel.draw.
func wasiRandom(in *instance, args []uint64) uint32 {
	n := uint32(args[1])
	if n > maxWASIRandom {
		return wasiInvalid
	}
	return written(in.mem.Write(uint32(args[0]), in.random[:n]))
}

// wasiPoll implements poll_oneoff by reporting the first subscription as ready
// immediately.
func wasiPoll(in *instance, args []uint64) uint32 {
	if uint32(args[2]) == 0 {
		return wasiInvalid
	}
	user, ok := in.mem.Read(uint32(args[0]), 8)
	if !ok {
		return wasiInvalid
	}
	var event [32]byte // all zeros means a clock event with no error
	copy(event[:], user)
	return written(in.mem.Write(uint32(args[1]), event[:]) && in.writeUint32(uint32(args[3]), 1))
}

func wasiExit(in *instance, args []uint64) uint32 {
	in.stop(KindTrap, fmt.Sprintf("the program exited with code %d", uint32(args[0])), nil)
	return 0
}

func (in *instance) writeUint32(at, v uint32) bool {
	return in.mem.Write(at, binary.LittleEndian.AppendUint32(make([]byte, 0, 4), v))
}

func (in *instance) writeUint64(at uint32, v uint64) bool {
	return in.mem.Write(at, binary.LittleEndian.AppendUint64(make([]byte, 0, 8), v))
}

func written(ok bool) uint32 {
	if !ok {
		return wasiInvalid
	}
	return wasiOK
}

// wasiStream derives the bytes that random_get returns by hashing the module's digest
// and a counter with SHA-256.
func wasiStream(digest [32]byte) []byte {
	b := make([]byte, 0, maxWASIRandom)
	for i := uint32(0); len(b) < maxWASIRandom; i++ {
		block := field(nil, []byte("edgereel/wasi-random/1"))
		block = append(block, digest[:]...)
		block = binary.BigEndian.AppendUint32(block, i)
		sum := sha256.Sum256(block)
		b = append(b, sum[:]...)
	}
	return b
}

// exportWASI registers the WASI stubs with the engine.
func exportWASI(ctx context.Context, engine wazero.Runtime) error {
	b := engine.NewHostModuleBuilder(wasiModule)
	for _, f := range wasiFunctions() {
		params, results := valueTypes(f.signature)
		b = b.NewFunctionBuilder().WithGoFunction(api.GoFunc(func(ctx context.Context, stack []uint64) {
			errno := f.call(instanceOf(ctx), stack)
			if len(results) > 0 {
				stack[0] = uint64(errno)
			}
		}), params, results).Export(f.name)
	}
	if _, err := b.Instantiate(ctx); err != nil {
		return fmt.Errorf("gamelogic: build the WASI stubs: %w", err)
	}
	return nil
}

// valueTypes parses a signature that contains only integer types.
func valueTypes(signature string) (params, results []api.ValueType) {
	into := &params
	for _, c := range signature {
		switch c {
		case '>':
			into = &results
		case 'i':
			*into = append(*into, api.ValueTypeI32)
		case 'l':
			*into = append(*into, api.ValueTypeI64)
		}
	}
	return params, results
}
