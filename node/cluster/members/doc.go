// Package members tracks which nodes lead and vote in each Raft group, and serves the
// administrative calls that change this. [Roster] combines the local replicas, gossip
// and the configuration into one view. [Service] implements ClusterService, and
// [UpgradeService] holds back new ledger versions during a rolling upgrade.
//
// As in the cluster API, shard 0 stands for the registry.
package members
