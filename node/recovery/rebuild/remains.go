package rebuild

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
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
	// ShardSeq is the last sequence number in the journal. The Raft log may contain
	// later operations.
	ShardSeq uint64
	// Outvoted is set if the replica has diverged from a majority of the voters.
	Outvoted bool
	// Node is the name of the surviving node that holds this replica.
	Node string
	// LostFromSeq is the sequence number after the last recovered operation. Any
	// operations that the old cluster had from there on are lost. If LostFromSeq <=
	// ShardSeq, the journal proves that there were some. Recover sets this field, and
	// Remains leaves it 0.
	LostFromSeq uint64
}

// Remains describes, for each Raft group, the surviving replica that Recover would
// choose.
func Remains(cfg config.Config, opts RecoverOptions) (remains []GroupRemains, err error) {
	store, err := OpenExisting(cfg)
	if err != nil {
		return nil, err
	}
	err = withBest(cfg, store, opts, func(_ *placement.Placement, _, best []candidate) error {
		remains = remainsOf(best)
		return nil
	})
	return remains, err
}

// LastIndex returns the highest Raft log index in a stopped node's data directory.
func LastIndex(cfg config.Config) (last uint64, err error) {
	remains, err := Remains(cfg, RecoverOptions{})
	for _, r := range remains {
		last = max(last, r.LastIndex)
	}
	return last, err
}

// errNoDataDir is returned if the data directory does not exist. Without this check, a
// mistyped path would create an empty store.
var errNoDataDir = errors.New("no such data directory")

// OpenExisting opens the store in a stopped node's data directory.
func OpenExisting(cfg config.Config) (*storage.Store, error) {
	unlock, err := Lock(cfg.Data, false)
	if err != nil {
		return nil, err
	}
	defer unlock()
	return openLocked(cfg)
}

// openLocked is like OpenExisting, but the caller must already hold the directory's
// lock.
func openLocked(cfg config.Config) (*storage.Store, error) {
	if info, err := os.Stat(cfg.Data); err != nil || !info.IsDir() {
		return nil, fmt.Errorf("open data directory %s: %w", cfg.Data, errNoDataDir)
	}
	if err := CheckFinished(cfg.Data); err != nil {
		return nil, err
	}
	kind, err := logKind(cfg)
	if err != nil {
		return nil, fmt.Errorf("open data directory: %w", err)
	}
	store, err := storage.Open(storage.Config{Dir: cfg.Data, Cluster: cfg.Cluster, Node: cfg.Node, Log: kind})
	if err != nil {
		return nil, fmt.Errorf("open data directory: %w", explainDamage(err))
	}
	return store, nil
}

func logKind(cfg config.Config) (storage.LogKind, error) {
	return storage.ParseLogKind(cmp.Or(cfg.Storage.Log, config.DefaultLog))
}

func explainDamage(err error) error {
	if storage.IsDamage(err) {
		return fmt.Errorf("%w; the files are corrupt, or were copied while the node was writing them: use another survivor or copy", err)
	}
	return err
}

// groupIDs returns the IDs of the node's Raft groups. ids[:votes] are the groups in
// which the node is configured to vote. The rest are other groups found in the store.
func groupIDs(cfg config.Config, recorded *placement.Placement, store *storage.Store) (ids []uint32, votes int, err error) {
	if ids, err = shardsAfterRecovery(cfg, recorded); err != nil {
		return nil, 0, err
	}
	if recorded != nil || cfg.Registry.Join || slices.Contains(cfg.Registry.Voters, cfg.Node) {
		ids = append(ids, replica.RegistryGroup)
	}
	votes = len(ids)
	known, err := store.Groups()
	for _, id := range known {
		id = replica.GroupOf(id)
		if recorded == nil && !slices.Contains(ids, id) { // otherwise its creation was not finished
			ids = append(ids, id)
		}
	}
	return ids, votes, err
}

func candidatesOf(cfg config.Config, recorded *placement.Placement, store *storage.Store, segmentRecords uint32) (all []candidate, err error) {
	ids, votes, err := groupIDs(cfg, recorded, store)
	if err != nil {
		return nil, fmt.Errorf("list groups: %w", err)
	}
	for i, id := range ids {
		one, err := inspectGroup(store, id, segmentRecords)
		if err != nil {
			return nil, fmt.Errorf("inspect %s: %w", placement.GroupName(id), explainDamage(err))
		}
		if one.LastIndex > 0 || i < votes {
			all = append(all, one)
		}
	}
	return all, nil
}

func inspectGroup(store *storage.Store, id, segmentRecords uint32) (one candidate, err error) {
	st, err := replica.ReadState(store, id)
	if err != nil {
		return one, err
	}
	kept := st.StoreID(id)
	snaps, err := snapshotsOf(store, kept)
	if err != nil {
		return one, err
	}
	r, err := consensus.LookAt(store.Group(kept), snaps)
	if err != nil {
		return one, err
	}
	one.store, one.state = store, st
	one.GroupRemains = GroupRemains{Node: store.Node(), Shard: id, LastIndex: r.LastIndex, LastTerm: r.LastTerm, Term: r.Term, Written: r.Written, Voters: r.Voters, Outvoted: st.Outvoted()}
	if id == replica.RegistryGroup {
		one.Shard = 0
		return one, nil
	}
	one.ShardSeq, err = lastSequence(store, id, kept, segmentRecords)
	if err == nil && one.LastIndex == 0 && one.ShardSeq > 0 {
		err = fmt.Errorf("its journal reaches %d, but it has neither log nor snapshot: recover another node", one.ShardSeq)
	}
	return one, err
}

// snapshotsOf opens the snapshots of a group as the node does.
func snapshotsOf(store *storage.Store, id uint32) (raft.SnapshotStore, error) {
	snaps, err := storage.OpenSnapshots(storage.SnapshotConfig{Dir: store.SnapshotDir(id), Keep: replica.KeptSnapshots})
	if err != nil {
		return nil, fmt.Errorf("open snapshots of group %d: %w", id, err)
	}
	return snaps, nil
}

func lastSequence(store *storage.Store, shard, kept, segmentRecords uint32) (uint64, error) {
	// Verify only recent segments, as a node does. Corruption in old history must not
	// prevent the recovery of balances.
	cfg := journal.Config{
		Dir: store.JournalDir(kept), Shard: shard, SegmentRecords: segmentRecords, VerifySegments: replica.VerifiedSegments, OnFatal: func(error) {},
	}
	j, err := journal.Open(cfg)
	if storage.IsDamage(err) { // the recovery sets the damage aside in its copy of the journal
		return journal.Peek(cfg)
	}
	if err != nil {
		return 0, fmt.Errorf("open the journal of shard %d: %w", shard, err)
	}
	seq, _ := j.Last()
	return seq, j.Close()
}
