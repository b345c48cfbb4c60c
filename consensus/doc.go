// Package consensus replicates a wallet shard. It runs one hashicorp/raft group around
// the deterministic state machine of package wallet. A proposer batches many requests
// into one log entry, and a snapshot is complete only together with the journal
// segments that it references. DESIGN.md explains the request path and failover, and
// lists the files.
//
// The package guarantees that:
//   - an acknowledged operation has been committed by a quorum and applied;
//   - an operation is prepared on exactly the wallet state that it will be applied to;
//   - rejections and reads are linearizable;
//   - a replica leads ([Group.Leads]) only once it has applied the entries of earlier terms;
//   - every error states whether the operation can still take effect.
//
// It does not authenticate or route requests, or evaluate games. Callers pass their
// logic in as a [Task].
//
// # Concurrency
//
// Each replica has one proposer goroutine, which prepares and proposes operations.
// Several entries may be in flight, but only one operation per wallet. Raft's
// goroutines apply the entries. Readers copy from the state under a read lock, between
// two entries ([Group.View]).
//
// # Durability
//
// An entry is acknowledged after a majority of the voters has written and synced it.
// The journal is derived from the log. It is synced before a snapshot allows the log
// to be truncated, and after a crash any newer records are rewritten from the log.
//
// # Errors
//
// A *wallet.Refusal means that the ledger rejected the operation. An [*Error] reports
// a problem with the group, such as a lost leader.
package consensus
