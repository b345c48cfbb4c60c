package meter

import "fmt"

// Version is the current meter version. Fuel affects a step's outcome, so any change
// to the weights or the instrumentation requires a new version.
//
// Version 1, which was never released, charged for a whole loop at its header and for
// every function on entry. Version 2 fails to charge for small scopes inside loops
// that are charged in advance.
const (
	Version = 3
	// Oldest is the oldest meter version that Limits.Version accepts. It remains
	// supported because a game round must be finished and replayed with the meter
	// version that it began with.
	Oldest = 2
)

// Export names through which the host accesses the meter.
const (
	// ReservedPrefix is a prefix that a module's own export names must not have.
	ReservedPrefix = "edgereel."
	// FuelExport is a mutable i64 that holds the remaining fuel. If it is negative
	// after a trap, the call ran out of fuel.
	FuelExport = ReservedPrefix + "fuel"
	// StackExport is a mutable i64 that holds the remaining stack slots. If it is
	// negative after a trap, calls were nested too deeply.
	StackExport = ReservedPrefix + "stack"
)

// StackSlots is the stack budget that the host assigns to StackExport before a call. A
// slot is at most eight bytes of native stack, and a frame is at least 1,024 slots, so
// the budget allows at most 8 MiB and 1,024 metered frames. That is below the engine's
// own limits, which differ between the compiler (50,000,000 bytes) and the interpreter
// (2,000 frames).
const StackSlots = 1 << 20

const (
	minFrame   = 1 << 10 // in slots; limits the depth of charged calls to 1,024
	freeSlots  = 1 << 17 // maximum stack use of a call that is not charged
	freeFrames = 512
)

// Limits restricts the size, complexity and features of a module. All numeric limits
// must be set.
type Limits struct {
	Profile       string // name of these limits, copied to the Report
	Version       int    // meter version; 0 means the newest
	Bytes         int    // size of the binary
	Functions     int
	BodyBytes     int // size of one function
	Locals        int // declared in one function
	LocalsXBlocks int // per function: (locals + parameters) × blocks
	Nesting       int // block nesting depth in one function
	BranchTable   int // targets of one br_table
	Globals       int
	TableElements int
	MemoryPages   int // memory size in 64 KiB pages
	// Effort limits the estimated compile time of the rewritten module, in
	// microseconds.
	Effort int64
	// Floats allows floating-point types and instructions. Their results are made
	// deterministic, as the package documentation describes.
	Floats bool
	// DetachData moves the active data segments from the module to Report.Data, unless
	// the code refers to them. It suits a host that initializes one instance and
	// copies its memory to the others.
	DetachData bool
	// Imports maps each allowed import, as "module.name", to its signature. A
	// signature has the form "parameters>results", with 'i' for i32, 'l' for i64, 'f'
	// for f32 and 'd' for f64. For example, "ii>l" takes two i32s and returns an i64.
	Imports map[string]string
}

// letter returns the signature letter for a value type, or 0 if the type is not
// allowed.
func (l *Limits) letter(valueType byte) byte {
	switch {
	case valueType == valI32:
		return 'i'
	case valueType == valI64:
		return 'l'
	case valueType == valF32 && l.Floats:
		return 'f'
	case valueType == valF64 && l.Floats:
		return 'd'
	}
	return 0
}

// allowed describes the allowed value types for an error message.
func (l *Limits) allowed() string {
	if l.Floats {
		return "only numbers are allowed"
	}
	return "only integers are allowed"
}

// DefaultLimits returns the limits for an integer-only module without a language
// runtime. They allow no imports.
func DefaultLimits() Limits {
	return Limits{
		Profile: "pure", Bytes: 512 << 10, Functions: 10_000, BodyBytes: 32 << 10, Locals: 256, LocalsXBlocks: 100_000,
		Nesting: 256, BranchTable: 1024, Globals: 256, TableElements: 4096, MemoryPages: 64,
		Effort: 3_000_000,
	}
}

// RuntimeLimits returns the limits for a module that includes a language runtime. They
// allow no imports.
func RuntimeLimits() Limits {
	return Limits{
		Profile: "wasi", Bytes: 4 << 20, Functions: 10_000, BodyBytes: 64 << 10, Locals: 256, LocalsXBlocks: 100_000,
		Nesting: 1024, BranchTable: 4096, Globals: 256, TableElements: 16_384, MemoryPages: 256, Floats: true,
		Effort: 6_000_000,
	}
}

// Rule identifies why a module was rejected. The values are stable.
type Rule string

// The rules of a RefusedError.
const (
	RuleFormat      Rule = "format"      // malformed binary
	RuleBytes       Rule = "bytes"       // size of the binary
	RuleSection     Rule = "section"     // unknown, repeated or out of order
	RuleType        Rule = "type"        // forbidden value type
	RuleImport      Rule = "import"      // import that is not in Limits.Imports
	RuleReserved    Rule = "reserved"    // export name with ReservedPrefix
	RuleStart       Rule = "start"       // a start function
	RuleInstruction Rule = "instruction" // forbidden instruction
	RuleFunctions   Rule = "functions"
	RuleBody        Rule = "body"
	RuleLocals      Rule = "locals"
	RuleBlocks      Rule = "blocks" // locals × blocks
	RuleEffort      Rule = "effort" // estimated compile time
	RuleNesting     Rule = "nesting"
	RuleBranchTable Rule = "branch_table"
	RuleGlobals     Rule = "globals"
	RuleTable       Rule = "table"
	RuleMemory      Rule = "memory"
	RuleInvalid     Rule = "invalid" // the engine's validation
)

// RefusedError reports which rule a module violates, and how.
type RefusedError struct {
	Rule   Rule
	Detail string
	Err    error // the engine's error, for RuleInvalid
}

func (e *RefusedError) Error() string {
	s := string(e.Rule) + ": " + e.Detail
	if e.Err != nil {
		s += ": " + e.Err.Error()
	}
	return s
}

// Unwrap returns the engine's error, if there is one.
func (e *RefusedError) Unwrap() error { return e.Err }

func refuse(rule Rule, format string, args ...any) error {
	return &RefusedError{Rule: rule, Detail: fmt.Sprintf(format, args...)}
}

// Report describes a rewritten module to the host.
type Report struct {
	// Version is the oldest meter version that rewrites this module to exactly this
	// code. Most modules are rewritten identically by all versions.
	Version  int
	Profile  string // copied from Limits.Profile
	Exports  map[string]Export
	Globals  []string // reserved export names of the module's mutable globals
	Memories int      // 0 or 1

	// Data holds the detached data segments. After instantiating the module, the host
	// must write them in order, and reject the module if one is out of bounds.
	Data []Segment

	Functions     int // excluding imports
	LargestBody   int // bytes
	MostLocals    int
	LocalsXBlocks int // maximum over all functions
	Nesting       int
	LargestFrame  int // slots
	Effort        int64
	Recursive     bool // some calls are charged stack slots
}

// Segment is an active data segment.
type Segment struct {
	Offset uint32
	Bytes  []byte
}

// Export describes an export of the original module.
type Export struct {
	Kind      byte // 0 function, 1 table, 2 memory, 3 global
	Index     uint32
	Signature string // function signature as in Limits.Imports, or "?" if unknown
}
