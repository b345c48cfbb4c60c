package dirty

// Faults is a set of faults in the compiler of wazero 1.12.0. Instrument writes the affected
// instructions in ways that it compiles correctly, with the same results and traps.
type Faults uint

const (
	// Remainder is a fault on arm64. A remainder loses its quotient if that register is spilled
	// during the check for a zero divisor (wazero's pull request 2508). Divisions are right.
	Remainder Faults = 1 << iota
	// Popcount is a fault on arm64. i32.popcnt counts all 64 bits of its operand's register,
	// whose upper half i32.load8_s and i32.load16_s fill with the sign.
	Popcount
	// ZeroBeforeAnd is a fault on both architectures. A branch that compares a & b with 0 uses
	// the flags of the "and" itself, and ignores the order of the operands, which is wrong for
	// 0 < a & b. Tests for equality are right.
	ZeroBeforeAnd
	// UnsignedAnd is the same fault on arm64, where the carry flag differs too. That is wrong
	// for every unsigned order, such as a & b > 0.
	UnsignedAnd
	// FloatSelect is a fault on amd64. The conditional move of a float declares its destination
	// as written but not as read, so reloading the first operand can overwrite the second.
	FloatSelect
	// Copysign is a fault on amd64. The sign is computed in the register of its mask. If that
	// register is spilled, the mask is reloaded instead, and the result is negative.
	Copysign
	// UnsignedToFloat is a fault on amd64. The conversion of an unsigned i64 has a branch that
	// the register allocator does not see, and halves a copy of the operand in place. A spill
	// loses the halving, or reloads the operand on only one side of the branch.
	UnsignedToFloat
	// BitScan is a fault on amd64 CPUs without LZCNT or BMI1. There, clz and ctz have such a
	// branch for 0, which skips the reloading of a spilled operand.
	BitScan
)

// Ignored has the faults that FaultsOn leaves out. Only the programs in gamelogic/testdata set
// it, to show that the self-test and the release check notice real faults.
var Ignored Faults

// FaultsOn returns the faults on an architecture, which is named as in GOARCH.
func FaultsOn(architecture string) Faults {
	return map[string]Faults{
		"amd64": ZeroBeforeAnd | FloatSelect | Copysign | UnsignedToFloat | BitScan,
		"arm64": Remainder | Popcount | ZeroBeforeAnd | UnsignedAnd,
	}[architecture] &^ Ignored
}

func (s Faults) has(fault Faults) bool { return s&fault != 0 }
