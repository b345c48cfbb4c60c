// Package storage holds a node's durable state: the Raft log and stable store of each
// group, metadata about its peers, and snapshots. Package journal has the shards' history.
//
// A write that returns nil is durable, except that a write to a [GroupLog] is
// durable once Await returns for a ticket taken after the write.
//
// On open, a torn tail that was never acknowledged is truncated and reported.
// Corruption before the tail causes an error that gives its location. The package
// never repairs data by guessing.
//
// # Concurrency
//
// [Store], [GroupLog] and [Snapshots] are safe for concurrent use. Each Store has one
// writer goroutine, which commits all pending changes to the node file (node.db) in
// one transaction. A segment log has its own writer.
//
// # Durability
//
// A failed commit or fsync is fatal and is never retried, because the disk's contents
// are unknown afterwards. The Store calls Config.OnFatal once and rejects all later
// writes.
//
// # Errors
//
// [ErrForeignCluster], [ErrForeignNode], [ErrNewerFormat], [ErrLocked] and
// [ErrMissing] mean that a data directory cannot be opened. [DamageError] reports
// corruption. After [ErrFailed] or [ErrClosed], no write will succeed.
//
// DESIGN.md explains the design, and FORMAT.md specifies the file formats.
package storage
