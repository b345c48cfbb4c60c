// Package seglog stores the Raft logs of all of a node's groups in one sequence of
// preallocated segment files.
//
// A successful write is ordered in the log and visible to readers. It is durable once
// Await returns for a ticket taken after the write. One fsync covers the queued writes
// of all groups.
//
// On open, a torn tail that was never acknowledged is truncated and reported, and its
// entries never reappear. Corruption before the tail causes an error with the file and
// offset, and is never repaired by guessing.
//
// Terms, votes and snapshots are stored by package storage. The caller, normally
// storage.Store, must hold the data directory's lock.
//
// # Concurrency
//
// [Log] and [Group] are safe for concurrent use. A Log runs three goroutines. The
// writer appends and syncs batches. The preparer preallocates the next segment and
// removes obsolete ones. The carrier copies the remaining live entries out of an old
// segment so that it can be removed.
//
// # Durability
//
// Each batch takes one pwrite and one fdatasync, which complete before the next batch
// starts. A failure of either is fatal, because the disk's contents are unknown
// afterwards. Config.OnFatal is called once, later writes are rejected, and Await
// fails for queued writes, although they stay visible to readers in this process.
// Never acknowledge a write before Await succeeds, because a crash could lose it.
//
// # Errors
//
// The errors are shared with package storage. [disk.DamageError] reports corruption.
// [disk.ErrForeignNode], [disk.ErrNewerFormat] and [disk.ErrMissing] mean that the
// directory cannot be opened. After [disk.ErrFailed] or [disk.ErrClosed], no write
// will succeed. [disk.ErrMiddle] rejects a DeleteRange that would leave a gap.
package seglog
