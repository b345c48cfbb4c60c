// Package mutants tests the simulations by mutation. It builds the product with
// realistic bugs, enables one at a time, and checks that a simulation detects it.
//
// A mutant counts as found only if one of its expected invariants is violated within
// its CPU time budget. Each simulation that finds a mutant is repeated without it as a
// control and must pass. This shows that the mutant caused the violation.
//
// Each bug is one if statement in the product's own code. Without the build tag
// "mutants", its condition is a false constant and the compiler removes it.
//
// # Real processes
//
// A node that is built with the same tag enables the mutant that $CHAOS_MUTANT names.
// TestLong_Mutants in package experiment uses that to test `edgereel-chaos run`.
// Only that test finds the mutant false-refusal, so All does not list it. Nor does it list
// reused-epoch and dropped-block, which TestLong_RecoveryTestsFindMutants covers, or
// unreserved-payout and forgotten-unblock, which TestLong_DisastersModelFindsMutants covers.
//
// # Adding a mutant
//
// In the affected package, add a constant to mutants_off.go, a variable to
// mutants_on.go, and the if statement. Then add a line to list.go with the invariants
// that should detect the bug. If none does, improve the simulations.
//
// # Concurrency
//
// Hunt runs up to Config.Parallel simulations at once, each in its own process, and
// waits for all of them.
package mutants
