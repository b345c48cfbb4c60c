// Package peers implements both sides of the mesh calls that replicas need besides
// Raft. The calls read other nodes' clocks and ledger versions, download journal
// segments, exchange watermarks, confirm that a leader has exited, and find a voter
// that has a game module. The package also measures round-trip times and derives the
// Raft timeouts from them.
package peers
