//go:build !mutants

package gateway

// This flag guards a deliberate bug, which a normal build compiles out. See package chaos/sim/mutants.
const mutantDroppedBlock = false
