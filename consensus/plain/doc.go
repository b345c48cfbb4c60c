// Package plain replicates a small state machine with one hashicorp/raft group. Each
// command is one log entry, with no batching and no preparation step. It suits data
// that changes a few times an hour and must be consistent, such as the module
// registry. Wallet shards use consensus.Group instead.
//
// An acknowledged command has been committed by a quorum and applied on the responding
// replica. A command that the machine rejects is logged like any other. Every error
// states whether the command can still take effect. Reads are not linearizable. To
// read its own write, a caller waits for the index in the response. A new leader commits
// one barrier, and leads ([Group.Leads]) only once it has applied the log up to there.
//
// # Concurrency
//
// Submit is safe for concurrent use. Raft calls the machine from a single goroutine.
// A machine with a method Freeze() func() ([]byte, error) is encoded on another one, so that
// commands do not wait for its snapshots.
//
// # Durability
//
// As in package consensus, an entry is acknowledged after a majority of the voters has
// written and synced it. Snapshots contain a checksum and the name of their group.
//
// # Errors
//
// Submit returns a *consensus.Error. If the machine fails to apply a command, the
// replica stops permanently and calls OnFatal, because it could diverge if it
// continued.
package plain
