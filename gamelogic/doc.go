// Package gamelogic runs slot games as WebAssembly modules and supplies all of their
// random draws. It guarantees the following:
//
//   - A step is a pure function. The same module, step and draws produce the same
//     outcome on every node, in a pooled or a fresh instance.
//   - Every call into a module terminates. Package meter limits its fuel and stack,
//     and running out of either causes the same incident on every node.
//   - A module has no other source of entropy, no clock and no I/O. Nothing that a
//     step leaves in an instance is visible to the next step.
//   - A module's output is checked against its manifest before it is returned.
//
// The package knows nothing about wallets, balances or Raft. The caller passes in
// the stake and the state of an open round, and gets back the win of one step and the
// next state. The package also does not decide whether an untrusted module is safe to
// compile or pays what its studio declares (see package gate), so a Host only loads
// modules whose digests are on its allow-list.
//
// # Concurrency
//
// Host and Module are safe for concurrent use; each instance is used by one goroutine
// at a time. Draws, Stream and Simulator are not safe for concurrent use. Host.Close
// waits for all steps in flight, and Host.Unload waits for the steps of one module.
//
// # Errors
//
// An error that wraps ErrUnknownMode, ErrUnknownAction, ErrBadStake, ErrBadInput,
// ErrBadState or ErrBadDraws is the caller's fault: the step was not played and
// consumed no draws. A *TrapError is the module's fault and is called an incident. Its
// draws are spent, and the Outcome returned with the error records them. ErrClosed,
// ErrUnloaded and context errors mean that nothing ran.
package gamelogic
