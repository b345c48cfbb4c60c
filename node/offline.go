package node

import (
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/internal/repair"
)

// GroupRemains is what a folder still knows of one group; Shard 0 is the
// registry of releases. LastIndex 0 says that it has nothing of a group in which
// the node votes.
type GroupRemains struct {
	Shard                     uint32
	LastIndex, LastTerm, Term uint64
	// Written is when the last entry was made, by its leader's clock.
	Written time.Time
	Voters  []string
	// ShardSeq is the last sequence that is applied and journaled here; the log
	// may hold more.
	ShardSeq uint64
	// Outvoted says that a majority was found to hold something else than this copy.
	Outvoted bool
}

// LastIndex is how far the longest log in a stopped node's data folder reaches.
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
