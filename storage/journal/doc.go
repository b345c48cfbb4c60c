// Package journal stores a shard's history: a hash chain of operations and their results, in
// segments that can be packed, archived, pruned and repaired from a peer.
//
// [Journal.Append] is durable after the next [Journal.Sync]. On open, a torn tail that was never
// synced is truncated and reported. Corruption before the tail causes an error that gives its
// location. The package does not interpret the input or result of a record, and never repairs
// data by guessing. [DivergenceError] reports that two replicas disagree.
//
// A [Journal] has one appender, any number of readers, and a goroutine that syncs sealed
// segments. A failed fsync is fatal, and the Journal rejects all later writes.
//
// The parent directory's DESIGN.md explains the design, and its FORMAT.md specifies the files.
package journal
