// Package rebuild replaces the content of a stopped node's data directory with that of a
// new cluster, in which the node is the only voter (PROTOCOL 22). Each Raft group can come
// from a different [Source].
//
// [Recover] chooses the sources among the survivors of a permanent loss of the quorum, and
// holds [Lock] throughout. [Prepare] builds the new content in a subdirectory, starts each
// group there, and gives every shard the settings that only others kept. Its last step, which
// is the commit point, stores a plan. [Finish] executes that plan by renaming files, and can be
// repeated after a crash. A node does not start while the plan exists.
package rebuild

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/backup/clone"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// Source locates the surviving data of one Raft group. The new cluster gets the state
// that results from applying the whole Raft log, even if the journal is behind or
// ahead of that log.
type Source struct {
	Group uint32
	// Name describes the group and its origin in errors.
	Name        string
	Log         consensus.GroupStore
	SnapshotDir string
	// JournalDir is the directory of the shard's journal, which must have been closed
	// cleanly. The registry has no journal.
	JournalDir string
	// LocalJournalDir is the directory of this node's own journal of the shard. It is
	// set only if the source is another node. A segment that is identical in the two
	// journals is hard-linked from here instead of being copied.
	LocalJournalDir string
	// OtherJournalDirs are other survivors' journals, which supply missing segments.
	OtherJournalDirs []string
	// Archive is the shard's archive directory on this node, if it has one.
	Archive string
	// ArchiveStore is the shard's part of this node's archive target, if it has one.
	ArchiveStore journal.SegmentArchive
}

// Config describes the new content of a data directory.
type Config struct {
	// Node is the node's configuration in the old cluster. Cluster is the new cluster's ID.
	Node    config.Config
	Cluster string
	Sources []Source
	// Placement is the newest one that the survivors have cached, or nil.
	Placement *placement.Placement
	// OtherDirs are further data directories that supply blobs and rotated keys.
	OtherDirs []string
	// AllowMissing lets the rebuild succeed even if a game module or a rotated key
	// cannot be found.
	AllowMissing bool
	// AllowReplaced lets it succeed with disks that a restore has replaced, or that are behind the backup.
	AllowReplaced  bool
	LogKind        storage.LogKind
	SegmentRecords uint32
	// Report builds the caller's summary of the recovery. Prepare stores the summary
	// as JSON, so that Finish can return it even after a restart. lastSeq maps each
	// shard to the last sequence number recovered from the old cluster.
	Report func(lastSeq map[uint32]uint64, missing []string) any
	Now    func() time.Time
	Rand   io.Reader

	// Prepare sets these. epoch is that of the new shards, and lostKeyFiles describes what they lack.
	epoch        uint32
	backupEnds   lineage.Positions
	lostKeyFiles []string
}

// Prepare builds the new cluster's files in a staging directory, checks them, and
// stores the plan that Finish executes. If it fails, it removes the staged files, and
// the data directory still belongs to the old cluster.
func Prepare(ctx context.Context, cfg Config) (err error) {
	if err := CheckFinished(cfg.Node.Data); err != nil {
		return err
	}
	tree, unread := cfg.readLineage(ctx)
	if err := cfg.checkID(tree); err != nil {
		return err
	}
	dir := filepath.Join(cfg.Node.Data, stagingDir)
	if err := os.RemoveAll(dir); err != nil {
		return fmt.Errorf("remove the files of an earlier attempt: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, discard(dir))
		}
	}()
	kept := "of-" + cfg.Node.Cluster
	if err := checkMovable(cfg.Node.Data, kept); err != nil {
		return err
	}
	shards, releases, gaps, err := cfg.buildStore(ctx, dir, tree)
	if err != nil {
		return err
	}
	lastSeq := map[uint32]uint64{}
	for id, sh := range shards {
		lastSeq[id] = sh.Head().Seq
		if err := cfg.mergeRoots(id); err != nil {
			return fmt.Errorf("merge the Merkle roots of shard %d: %w", id, err)
		}
	}
	if err := cfg.keepPlacement(dir, releases.Placement(), lastSeq); err != nil {
		return err
	}
	missing, err := cfg.mergeBlobsAndKeys(ctx, dir, releases)
	if err != nil {
		return err
	}
	unchecked, err := cfg.shareSettings(ctx, dir, shards, releases.Trust())
	if err != nil {
		return err
	}
	err = clone.Tree(ctx, filepath.Join(cfg.Node.Data, datadir.PlacementFile), filepath.Join(dir, datadir.PlacementFile), clone.Copy)
	if err == nil {
		err = cfg.recordEpoch(tree, dir)
	}
	if err != nil {
		return err
	}
	return commit(cfg.Node.Data, plan{Cluster: cfg.Cluster, Kept: kept}, cfg.Report(lastSeq, slices.Concat(missing, unchecked, gaps, unread)))
}

// keepPlacement caches the placement, from which the new cluster learns of added shards.
func (cfg *Config) keepPlacement(dir string, newest *placement.Placement, lastSeq map[uint32]uint64) error {
	if newest == nil || cfg.Placement != nil && cfg.Placement.Seq > newest.Seq {
		newest = cfg.Placement
	}
	if newest == nil {
		return nil
	}
	for _, s := range newest.Serving() {
		if _, recovered := lastSeq[s.ID]; s.Added() && !recovered {
			return fmt.Errorf("the registry lists shard %d, which was not recovered: add one of its voters %v with --from; if that is done, remove the outdated %s from the data directories", s.ID, s.Voters, placement.CacheFile)
		}
	}
	return placement.WriteCache(dir, newest)
}

func (cfg *Config) openStore(dir string) (*storage.Store, error) {
	return storage.Open(storage.Config{Dir: dir, Cluster: cfg.Cluster, Node: cfg.Node.Node, Log: cfg.LogKind})
}

func (cfg *Config) buildStore(ctx context.Context, dir string, tree lineage.Tree) (shards map[uint32]*wallet.Shard, releases *registry.State, gaps []string, err error) {
	store, err := cfg.openStore(dir)
	if err != nil {
		return nil, nil, nil, fmt.Errorf("create the new store: %w", err)
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	shards, releases = map[uint32]*wallet.Shard{}, registry.NewState()
	for _, s := range cfg.Sources {
		if err := cfg.copyGroup(ctx, s, store); err != nil {
			return nil, nil, nil, fmt.Errorf("copy %s: %w", s.Name, err)
		}
		t, err := newTrial(cfg, store, dir, func(log storage.GroupLog) storage.GroupLog { return noCommands{log} })
		if err != nil {
			return nil, nil, nil, err
		}
		if s.Group == replica.RegistryGroup {
			releases, err = t.startRegistry()
		} else {
			shards[s.Group], err = t.startShard(ctx, s)
			gaps = append(gaps, t.gaps...)
		}
		if err != nil {
			return nil, nil, nil, fmt.Errorf("%s does not start: %w", s.Name, err)
		}
	}
	later, err := cfg.chooseEpoch(tree, shards)
	if err != nil {
		return nil, nil, nil, err
	}
	return shards, releases, append(gaps, later...), writeRecovered(store, Recovered{recoveredVersion, cfg.Node.Cluster, cfg.epoch})
}

func (cfg *Config) copyGroup(ctx context.Context, s Source, store *storage.Store) error {
	snapshots, err := storage.OpenSnapshots(storage.SnapshotConfig{Dir: s.SnapshotDir, Keep: replica.KeptSnapshots})
	if err != nil {
		return err
	}
	if _, err := consensus.Alone(cfg.Node.Node, s.Log, store.Group(s.Group), snapshots); err != nil {
		return err
	}
	if err := clone.Tree(ctx, s.SnapshotDir, store.SnapshotDir(s.Group), clone.LinkOrCopy); err != nil {
		return err
	}
	return cloneJournal(ctx, s, store.JournalDir(s.Group))
}
