package meter

import (
	"errors"

	"github.com/edgereel/edgereel/gamelogic/wasmread"
)

var errExtra = errors.New("bytes are left over")

type reader = wasmread.Reader

// failureOf returns the reason why a section was not read to its end.
func failureOf(r *reader) error {
	if r.Err != nil {
		return r.Err
	}
	return errExtra
}

// readZero reads a reserved byte that must be zero in WebAssembly 1.
func readZero(r *reader) {
	if r.Byte() != 0 {
		r.Fail(errors.New("a reserved byte is set"))
	}
}

func readName(r *reader) string { return string(r.Bytes(r.Count(1024))) }

// readLimits reads the size limits of a memory or table and returns the minimum. It skips
// the optional maximum, because the engine clamps that value.
func readLimits(r *reader) (low uint32, flags byte) {
	flags = r.Byte()
	low = r.U32()
	if flags&1 != 0 {
		r.U32()
	}
	return low, flags
}

// skipConstant skips the initializer of a global, which must be one integer constant.
func skipConstant(r *reader) error {
	switch op := r.Byte(); op {
	case 0x41:
		r.Signed(5)
	case 0x42:
		r.Signed(10)
	default:
		return refuse(RuleGlobals, "a global starts with opcode %#x, want an integer constant", op)
	}
	if r.Byte() != 0x0b {
		return refuse(RuleGlobals, "a global's initial value is not a single constant")
	}
	return nil
}
