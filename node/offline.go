package node

import (
	"context"
	"os"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/recovery/repair"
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
	// ShardSeq is the last sequence number in the journal. The Raft log may have later
	// entries.
	ShardSeq uint64
	// Outvoted is set if the replica has diverged from a majority of the voters.
	Outvoted bool
	// Node is the name of the surviving node that holds this replica.
	Node string
	// LostFromSeq is the sequence number of the first operation that the recovered
	// shard lacks. If LostFromSeq <= ShardSeq, the operations in that range are known
	// to be lost. The field is set only in the result of a recovery.
	LostFromSeq uint64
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
	return RemainsFrom(cfg, RecoverOptions{SegmentRecords: segmentRecords})
}

// RecoverOptions holds the optional settings of a recovery.
type RecoverOptions struct {
	// From lists the data directories of other surviving nodes, which must be stopped.
	From []string
	// AllowMissing lets the recovery succeed even if no surviving node has a required
	// game module or rotated key, which it always does if From is empty. It also accepts
	// disks that a restore has replaced, or that are behind the backup.
	AllowMissing bool
	// SegmentRecords is the journal's segment size, or 0 for the default.
	SegmentRecords uint32
}

// Recovery is the result of a recovery.
type Recovery struct {
	Groups []GroupRemains
	// Kept is the directory that holds the data from before the recovery. A failed
	// recovery also sets it if the data directory no longer belongs to the old
	// cluster.
	Kept string
	// Missing describes the modules and keys that the new cluster lacks.
	Missing []string
}

// ErrRecoveryInterrupted means that the data directory is unusable until the recovery is
// repeated with the same cluster ID.
var ErrRecoveryInterrupted = rebuild.ErrInterrupted

// RemainsFrom returns the replica of each group that RecoverFrom would use.
func RemainsFrom(cfg config.Config, opts RecoverOptions) ([]GroupRemains, error) {
	groups, err := rebuild.Remains(cfg, rebuild.RecoverOptions(opts))
	return publicRemains(groups), err
}

// RecoverFrom makes a stopped node the only voter of a new cluster after the old
// cluster has permanently lost its quorum (PROTOCOL 22). For each Raft group, it uses
// the surviving replica with the most recent log and checks that this replica starts.
// The old data is kept inside the node's data directory. An interrupted call can be
// repeated.
func RecoverFrom(ctx context.Context, cfg config.Config, cluster string, opts RecoverOptions) (Recovery, error) {
	r, err := rebuild.Recover(ctx, cfg, cluster, rebuild.RecoverOptions(opts), os.Rename)
	return Recovery{Groups: publicRemains(r.Groups), Kept: r.Kept, Missing: r.Missing}, err
}

// KeepCopy lets a diverged replica of a shard take part in Raft again (PROTOCOL 31).
// It clears the divergence recorded in a stopped node's data directory, and returns
// that divergence. If a majority of the voters disagreed with the replica, the caller
// must confirm by passing outvoted = true.
func KeepCopy(cfg config.Config, shard uint32, outvoted bool) (consensus.Difference, error) {
	return repair.KeepCopy(cfg, shard, outvoted)
}

func publicRemains(groups []rebuild.GroupRemains) (all []GroupRemains) {
	for _, g := range groups {
		all = append(all, GroupRemains(g))
	}
	return all
}
