// Package inject injects faults that cannot be caused from outside a node's process:
// clock jumps and drift; a slow, hanging, full or failing disk; loss of unsynced
// writes; and a snapshot at an awkward moment.
//
// The code is compiled only with the faults build tag, and is active only if
// faults.enabled is set. Injecting a fault requires a token with the chaos role (see
// package chaos/faults for the calls). A fault expires unless it is renewed. The package
// uses the same hooks in node.Options as the simulations do; the node has no others.
//
// # Concurrency
//
// A Set is safe for concurrent use.
package inject
