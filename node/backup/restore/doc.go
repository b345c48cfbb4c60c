// Package restore turns a backup into the files of a new cluster, and verifies backups.
//
// [Open] reads only manifests and determines what a restore would do. [Job.Run] then
// replays each shard up to the requested time, starts a new epoch, and applies what must
// not go back in time: the player directory, blocks, operator profiles and releases.
// These are ordinary ledger operations, so they appear in the journal. Every voter gets
// the same snapshot of the result. The new cluster therefore has no moment in which it
// serves the old state, and needs no membership change.
//
// [OpenArea] restores one area's shards into a running cluster instead.
//
// A restore writes only its lineage record to the target.
package restore
