package meter

// Compile time grows faster than code size if many values are live at many
// control-flow merges. To estimate it, the scan tracks the height of the operand
// stack, which each instruction changes by a known amount. The height may be wrong in
// unreachable code, which is harmless because that code is not compiled.

// height adjusts the tracked height of the operand stack by the given amount.
func (f *function) height(by int) {
	f.high = max(f.high+by, f.bases[len(f.bases)-1])
}

// meet records a point at which control flow branches or merges.
func (f *function) meet() {
	f.blocks++
	f.crowd += int64(f.locals + params(f.sig) + f.high)
}

// enter updates the height of the operand stack at the start of a block. f.leave
// updates it at the block's "end" instruction, and f.turn at an "else".
func (f *function) enter(op byte, sig string) {
	if op == 0x04 {
		f.height(-1)
	}
	base := max(f.high-params(sig), f.bases[len(f.bases)-1])
	f.high = base + params(sig)
	f.bases, f.ends = append(f.bases, base), append(f.ends, base+results(sig))
}

func (f *function) leave() {
	top := len(f.bases) - 1
	f.high = f.ends[top]
	f.bases, f.ends = f.bases[:top], f.ends[:top]
}

func (f *function) turn() { f.high = f.bases[len(f.bases)-1] }

// move applies an instruction's effect on the stack height. Blocks and calls are
// handled separately.
func (f *function) move(op byte) {
	switch {
	case op == 0x20, op == 0x23, op == 0x3f, op >= 0x41 && op <= 0x44:
		f.height(1)
	case op == 0x1a, op == 0x21, op == 0x24, op == 0x0d, op == 0x0e:
		f.height(-1)
	case op == 0x1b, op >= 0x36 && op <= 0x3e:
		f.height(-2)
	case op >= 0x46 && op <= 0x4f, op >= 0x51 && op <= 0x66, op >= 0x6a && op <= 0x78, op >= 0x7c && op <= 0x8a:
		f.height(-1)
	case op >= 0x92 && op <= 0x98, op >= 0xa0 && op <= 0xa6:
		f.height(-1)
	}
}

// effort estimates how many microseconds one CPU needs to compile the rewritten
// module. For each function, it adds up:
//
//   - 0.5 per byte of code
//   - 1 per live value at each branch or merge
//   - (blocks + exits)² / effortShare
//   - extra time for expensive instructions
//
// The constants come from BenchmarkCompile_Bombs. The estimate is three times too low
// for a function with ten thousand branches. It must not be raised, though, because a
// module that is already stored could then be rejected.
func (m *module) effort() (sum int64) {
	for _, f := range m.bodies {
		added := int64(f.payments())
		blocks := int64(f.blocks+f.exits) + 2*added
		sum += int64(len(f.r.Data))/2 + f.extra + f.crowd + 2*added*int64(f.locals+params(f.sig)+1) + blocks*blocks/effortShare
	}
	return sum
}

const (
	effortShare    = 48
	effortTarget   = 10 // per br_table target
	effortMoves    = 5  // values moved to br_table targets per microsecond
	movesAllowed   = 50_000
	effortCall     = 10
	effortOperand  = 4 // per parameter or result of a call
	effortFloat    = 10
	effortIndirect = 30
	effortDivide   = 10
	effortBulk     = 50
)
