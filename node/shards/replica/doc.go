// Package replica opens a node's replicas of the shards and of the registry. Nodes and
// the shard simulation share it.
//
// A replica that has diverged from the majority or has lost its snapshots is never
// repaired in place. The [Manager] leaves its files on disk and opens a new replica
// under the next copy number. A [Rejoiner] then removes the node from the Raft group
// and adds it again, so that the group no longer relies on the old replica's votes and
// acknowledgements. The progress is stored in a [State] and survives restarts.
package replica
