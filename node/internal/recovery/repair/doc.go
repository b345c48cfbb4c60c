// Package repair detects and handles problems with a node's stored data.
//
//   - [Comparer] takes a diverged replica out of service and has the node restart.
//     Package internal/cluster/replica then replaces the replica. If no majority agrees, an
//     administrator chooses one with [KeepCopy].
//   - [Scrub] looks for corrupt journal segments.
//   - [OpenStore] replaces a corrupt Raft log or node.db.
//   - [Disk] rejects new work before the disk is full, and [Archiver] moves old
//     journal segments off it.
package repair
