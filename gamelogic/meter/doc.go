// Package meter checks a WebAssembly module against limits and instruments it so that
// no call can run or recurse without bound. It guarantees the following:
//
//   - While fuel and stack remain, the rewritten module computes the same results as
//     the original, except that NaNs are canonicalized (see Floats).
//   - If either runs out, the module traps at the same instruction, with the same
//     meter values, on every architecture and engine.
//   - The original code cannot refer to, read or refill the meter.
//
// The package does not run modules. It estimates and limits the cost of compiling one
// (Limits.Effort), but the estimate is not a guarantee, so untrusted binaries should
// first be checked in a separate process.
//
// # Instrumentation
//
// Rewrite appends two mutable i64 globals, exported as FuelExport and StackExport.
// Both start at zero, so nothing runs until the host sets them. The code is divided
// into scopes. Each scope is charged at one point, for the total weight of its
// instructions. Bulk memory instructions and memory.grow are also charged for their
// length before they run, inline or through an added helper function. Table
// instructions and data.drop are rejected.
//
// # Why the charges cover the work
//
// Within one function activation, control passes the charge for an instruction's scope
// before each execution of that instruction:
//
//   - A function's top-level scope is charged on entry, and a loop's scope at the loop
//     header. Control only moves forward within a scope, because every backward branch
//     targets a loop header, and a loop's body belongs to the loop's scope or to a
//     nested one.
//   - A new scope may begin after the end of a block, because the rest of the
//     enclosing block can be reached only through that point. An else belongs to the
//     scope in which its if began.
//   - A scope that is too small for its own charge is merged into the scope that it
//     continues, which has been charged on every path to it.
//   - The header of a counted loop (counted.go) is reached at most n - i + 1 times, so
//     that multiple of its scope is charged before the loop. This overcharges a loop
//     that exits early, so such a loop is charged in advance only if its count is
//     small and statically known.
//   - If a function has no charge of its own, its whole cost is added to the scope of
//     each call site. It cannot be reached in any other way, because it is not
//     exported or in the table, and function references are not supported.
//
// The charges are therefore an upper bound on the work, and the work between two
// charges is bounded by the code size. Each charge precedes its work, and traps if the
// fuel becomes negative.
//
// A function with short loops that are charged per iteration caches the fuel in an
// added local, which the original code cannot refer to either. It writes the global on
// return and before calls that may consume fuel. The global is exact after a normal
// return, and negative after exhaustion. If the module's own code traps, the global
// may omit the last charges, but it has the same value on every host.
//
// # Floats
//
// If the limits allow floats, every NaN that an instruction produces is replaced by
// the canonical NaN (float.go), so results do not depend on the CPU or the engine.
//
// # Stack
//
// A caller subtracts the maximum size of its own frame from the stack budget before a
// call, and adds it back afterwards. Only a trap can skip the refund, and the instance
// is discarded after a trap. Calls into a part of the call graph with no cycles and no
// indirect calls are not charged, because their stack use is known and bounded.
//
// After a trap, the globals show whether the meter caused it. Negative fuel means that
// the fuel ran out, whatever the stack budget is. Otherwise, a negative stack budget
// means that calls were nested too deeply.
//
// # Concurrency
//
// Rewrite is a pure function and is safe for concurrent use.
//
// # Errors
//
// A *RefusedError names the rule that a module violates.
package meter
