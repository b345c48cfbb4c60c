// Package repair detects and handles problems with a node's stored data.
//
//   - [Comparer] takes a diverged replica out of service and has the node restart.
//     Package node/shards/replica then replaces the replica. If no majority agrees, an
//     administrator chooses one with [KeepCopy].
//   - [Scrubber] looks for corrupt journal segments.
//   - [OpenStore] replaces a corrupt Raft log or node.db.
//   - [Disk] rejects new work before the disk is full, and [Housekeeper] packs
//     journal segments and moves old ones off it.
package repair
