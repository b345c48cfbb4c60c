// Package wallet implements the ledger of one wallet shard: money, accounts, rounds,
// game sessions and idempotency keys.
//
// A [Shard] is a deterministic state machine. [Shard.Apply] takes the bytes of one
// committed log [Entry] and returns one [Result] per operation and one [Record] per
// operation that changed the ledger. Replicas that apply the same entries have the
// same state, chain hash and results, on any machine and from any snapshot.
//
// The package guarantees double entry (the postings of every operation sum to zero),
// exactly-once execution (a retry with the same idempotency key returns the first
// result), checked 64-bit arithmetic, and a hash chain of salted commitments over all
// operations.
//
// It does not run games, read a clock or do I/O. The node that proposes an operation
// does that work and writes the outcome into the operation. Apply then checks that the
// outcome was computed from the current state. That state includes which build of a
// game each wallet plays, canaries included, and statistics on each build's rounds
// ([Tally]).
//
// In this package, "version" means the ledger [Version] unless stated otherwise.
//
// # Concurrency
//
// A Shard is owned by one goroutine and does no locking. Views are copies and may be
// retained. Another goroutine may read a [Frozen] state while the owner applies
// entries.
//
// # Errors
//
// A refusal is a [Result] whose Effect is not Applied. An error from Apply means that
// the replica must stop, because it could diverge if it continued.
package wallet
