package gamelogic

import (
	"fmt"

	"github.com/edgereel/edgereel/gamelogic/meter"
)

// Limits of a module, ABI v1.
const (
	MaxModule       = 512 << 10 // bytes of a .wasm file in ProfilePure
	MaxMemoryPages  = 64        // 64 KiB pages in ProfilePure
	MaxState        = 4 << 10   // bytes of round state
	MaxPresentation = 16 << 10  // bytes of presentation
	MaxDraws        = 4096      // draws per step
)

// metered validates a WebAssembly binary and returns it with fuel metering added.
// version selects the meter version; 0 means the newest. The binary must have the
// imports and exports that ABI v1 specifies, stay within its profile's limits, and
// have no start function.
func metered(wasm []byte, version int) ([]byte, meter.Report, error) {
	limits := profileOf(wasm).limits()
	limits.Version = version
	code, report, err := meter.Rewrite(wasm, limits)
	if err != nil {
		return nil, meter.Report{}, fmt.Errorf("%w: %w", ErrRefusedModule, err)
	}
	return code, report, checkExports(report)
}

func checkExports(r meter.Report) error {
	if r.Memories != 1 {
		return refuse("it defines %d memories, want exactly one", r.Memories)
	}
	if e, ok := r.Exports["memory"]; !ok || e.Kind != 2 {
		return refuse("it does not export its memory as %q", "memory")
	}
	for _, want := range []struct{ name, signature string }{
		{"edgereel_abi_1", ">i"}, {"edgereel_io", ">i"}, {"edgereel_manifest", ">i"}, {"edgereel_play", "i>i"},
	} {
		e, ok := r.Exports[want.name]
		if !ok || e.Kind != 0 {
			return refuse("it does not export the function %q", want.name)
		}
		if e.Signature != want.signature {
			return refuse("export %q has the wrong signature", want.name)
		}
	}
	if e, ok := r.Exports["edgereel_advise"]; ok && (e.Kind != 0 || e.Signature != "i>i") {
		return refuse("export %q has the wrong signature", "edgereel_advise")
	}
	if Profile(r.Profile) != ProfileWASI {
		return nil
	}
	_, program := r.Exports["_start"]
	start, ok := r.Exports["_initialize"]
	switch {
	case ok && (start.Kind != 0 || start.Signature != ">"):
		return refuse("export %q has the wrong signature", "_initialize")
	case !ok && program:
		return refuse("it is a program (_start) rather than a library (_initialize): build it with -buildmode=c-shared")
	}
	return nil
}
