package node

import (
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/internal/repair"
)

// GroupRemains describes what a data directory contains of one Raft group. Shard 0 is
// the registry. LastIndex is 0 if the node is a voter of the group but has no data for
// it.
type GroupRemains struct {
	Shard                     uint32
	LastIndex, LastTerm, Term uint64
	// Written is the time of the last entry, by the clock of the leader that wrote it.
	Written time.Time
	Voters  []string
	// ShardSeq is the last sequence number in the journal. The log may have later
	// entries.
	ShardSeq uint64
	// Outvoted is set if the replica has diverged from a majority of the voters.
	Outvoted bool
}

// LastIndex returns the highest Raft log index in a stopped node's data directory.
func LastIndex(cfg config.Config) (last uint64, err error) {
	remains, err := Remains(cfg, 0)
	for _, r := range remains {
		last = max(last, r.LastIndex)
	}
	return last, err
}

// Remains inspects the data directory of a stopped node. segmentRecords must match
// Options.SegmentRecords.
func Remains(cfg config.Config, segmentRecords uint32) ([]GroupRemains, error) {
	groups, err := repair.Remains(cfg, segmentRecords)
	return publicRemains(groups), err
}

// Recover creates a new cluster from a stopped node's data after the old cluster has
// permanently lost its quorum (PROTOCOL 22). It builds a new data directory with the new
// cluster ID, in which this node is the only voter. It returns the recovered groups and
// the path to which the old directory was moved. The old data is not changed before the
// last step, so an interrupted call can be repeated.
func Recover(cfg config.Config, cluster string, segmentRecords uint32) (taken []GroupRemains, kept string, err error) {
	groups, kept, err := repair.Recover(cfg, cluster, segmentRecords)
	return publicRemains(groups), kept, err
}

// KeepCopy clears the divergence recorded for a stopped node's replica of a shard, so that
// the replica takes part again, and returns that divergence (PROTOCOL 31). If a majority
// disagreed with the replica, KeepCopy fails unless outvoted is set.
func KeepCopy(cfg config.Config, shard uint32, outvoted bool) (consensus.Difference, error) {
	return repair.KeepCopy(cfg, shard, outvoted)
}

func publicRemains(groups []repair.GroupRemains) (all []GroupRemains) {
	for _, g := range groups {
		all = append(all, GroupRemains(g))
	}
	return all
}
