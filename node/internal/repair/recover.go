package repair

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/keystore"
	"github.com/edgereel/edgereel/internal/replica"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/internal/datadir"
	"github.com/edgereel/edgereel/storage"
)

// recoveredMark is the metadata key that names the cluster from which a data directory
// was recovered.
const recoveredMark = "recovered"

// recoveredVersion is the format version of recoveredFrom.
const recoveredVersion = 1

type recoveredFrom struct {
	Version int    `json:"v"`
	Cluster string `json:"cluster"`
}

// ReadRecovered returns the ID of the cluster from which the store was recovered, or
// "".
func ReadRecovered(store *storage.Store) (string, error) {
	stored, ok := store.Mark(recoveredMark)
	if !ok {
		return "", nil
	}
	var from recoveredFrom
	if err := json.Unmarshal(stored, &from); err != nil {
		return "", fmt.Errorf("read the recovery record: %w", err)
	}
	if from.Version != recoveredVersion {
		return "", fmt.Errorf("read the recovery record: version %d needs a newer build", from.Version)
	}
	return from.Cluster, nil
}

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

// Remains inspects the data directory of a stopped node. segmentRecords is the
// journal's segment size, or 0 for the default.
func Remains(cfg config.Config, segmentRecords uint32) ([]GroupRemains, error) {
	store, err := openExisting(cfg)
	if err != nil {
		return nil, err
	}
	remains, err := remainsOf(cfg, store, segmentRecords)
	return remains, errors.Join(err, store.Close())
}

// errNoDataDir is returned for a wrong path, where opening a store would create an
// empty one.
var errNoDataDir = errors.New("no such data directory")

func openExisting(cfg config.Config) (*storage.Store, error) {
	if info, err := os.Stat(cfg.Data); err != nil || !info.IsDir() {
		return nil, fmt.Errorf("open data directory %s: %w", cfg.Data, errNoDataDir)
	}
	return openStopped(cfg, cfg.Data, cfg.Cluster)
}

func openStopped(cfg config.Config, dir, cluster string) (*storage.Store, error) {
	kind, err := storage.ParseLogKind(cmp.Or(cfg.Storage.Log, config.DefaultLog))
	if err != nil {
		return nil, fmt.Errorf("open data directory: %w", err)
	}
	store, err := storage.Open(storage.Config{Dir: dir, Cluster: cluster, Node: cfg.Node, Log: kind})
	if err != nil {
		return nil, fmt.Errorf("open data directory: %w", err)
	}
	return store, nil
}

// groupIDs returns the groups in which the node is configured to vote, followed by any
// others in the store. votes is the number of the former.
func groupIDs(cfg config.Config, store *storage.Store) (ids []uint32, votes int, err error) {
	for _, s := range cfg.Votes() {
		ids = append(ids, s.ID)
	}
	if cfg.Registry.Join || slices.Contains(cfg.Registry.Voters, cfg.Node) {
		ids = append(ids, replica.RegistryGroup)
	}
	votes = len(ids)
	known, err := store.Groups()
	for _, id := range known {
		id = replica.GroupOf(id)
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids, votes, err
}

func remainsOf(cfg config.Config, store *storage.Store, segmentRecords uint32) (all []GroupRemains, err error) {
	ids, votes, err := groupIDs(cfg, store)
	if err != nil {
		return nil, fmt.Errorf("list groups: %w", err)
	}
	for i, id := range ids {
		one, err := groupRemains(store, id, segmentRecords)
		if err != nil {
			return nil, fmt.Errorf("inspect %s: %w", groupName(id), err)
		}
		if one.LastIndex > 0 || i < votes {
			all = append(all, one)
		}
	}
	return all, nil
}

func groupRemains(store *storage.Store, id, segmentRecords uint32) (one GroupRemains, err error) {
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
	one = GroupRemains{Shard: id, LastIndex: r.LastIndex, LastTerm: r.LastTerm, Term: r.Term, Written: r.Written, Voters: r.Voters, Outvoted: st.Outvoted()}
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

func groupName(id uint32) string {
	if id == replica.RegistryGroup {
		return "the release registry"
	}
	return fmt.Sprintf("shard %d", id)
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
	journal, err := storage.OpenJournal(storage.JournalConfig{
		Dir: store.JournalDir(kept), Shard: shard, SegmentRecords: segmentRecords, VerifySegments: replica.VerifiedSegments, OnFatal: func(error) {},
	})
	if err != nil {
		return 0, fmt.Errorf("open the journal of shard %d: %w", shard, err)
	}
	seq, _ := journal.Last()
	return seq, journal.Close()
}

// Recover replaces a stopped node's data directory with one for a new cluster in which
// the node is the only voter (PROTOCOL 22). It returns the recovered groups and the
// new path of the old directory. The directories are swapped last, so an interrupted
// call can be repeated.
func Recover(cfg config.Config, cluster string, segmentRecords uint32) (taken []GroupRemains, kept string, err error) {
	if cluster == "" || cluster == cfg.Cluster {
		return nil, "", errors.New("a recovered cluster needs an id of its own")
	}
	old, err := openExisting(cfg)
	if err != nil {
		return nil, "", err
	}
	fresh := cfg.Data + ".recovering"
	if err := os.RemoveAll(fresh); err != nil {
		return nil, "", errors.Join(fmt.Errorf("remove the files of an earlier attempt: %w", err), old.Close())
	}
	taken, err = rebuild(cfg, old, fresh, cluster, segmentRecords)
	if err = errors.Join(err, old.Close()); err != nil {
		return nil, "", err
	}
	kept = fmt.Sprintf("%s.of-%s", cfg.Data, cfg.Cluster)
	if _, err := os.Stat(kept); err == nil {
		return nil, "", fmt.Errorf("%s already exists: move it away", kept)
	}
	if err := os.Rename(cfg.Data, kept); err != nil {
		return nil, "", fmt.Errorf("rename the old data directory: %w", err)
	}
	if err := os.Rename(fresh, cfg.Data); err != nil {
		return nil, "", fmt.Errorf("the new data directory %s is complete; rename it to %s (the old one is %s): %w", fresh, cfg.Data, kept, err)
	}
	return taken, kept, storage.SyncDir(filepath.Dir(cfg.Data))
}

// rebuild writes and syncs the new data directory.
func rebuild(cfg config.Config, old *storage.Store, dir, cluster string, segmentRecords uint32) ([]GroupRemains, error) {
	taken, err := remainsOf(cfg, old, segmentRecords)
	if err != nil {
		return nil, err
	}
	for _, r := range taken {
		if r.Outvoted {
			return nil, fmt.Errorf("this node's replica of shard %d has diverged from the majority: recover another node. If no other node is left, run `edgereel cluster keep-copy --config FILE --shard %[1]d --outvoted` first", r.Shard)
		}
		if r.LastIndex == 0 && r.Shard != 0 {
			return nil, fmt.Errorf("the data directory has no data for shard %d: recover a node that does. If there is none, remove the shard from \"shards\" in the configuration for this step only; the shard then starts empty and all its wallets are lost", r.Shard)
		}
	}
	taken = slices.DeleteFunc(taken, func(r GroupRemains) bool { return r.LastIndex == 0 })
	if len(taken) == 0 {
		return nil, errors.New("the data directory holds no shard: recover the node with the most data")
	}
	next, err := openStopped(cfg, dir, cluster)
	if err != nil {
		return nil, err
	}
	err = copyGroups(cfg, old, next, taken)
	mark, merr := json.Marshal(recoveredFrom{recoveredVersion, cfg.Cluster})
	if err = errors.Join(err, merr); err == nil {
		err = next.SetMark(recoveredMark, mark)
	}
	if err = errors.Join(err, next.Close()); err != nil {
		return nil, err
	}
	for _, name := range []string{datadir.BlobsDir, datadir.CompiledDir, keystore.Folder, datadir.PlacementFile} {
		if err := copyTree(filepath.Join(cfg.Data, name), filepath.Join(dir, name)); err != nil {
			return nil, err
		}
	}
	return taken, storage.SyncDir(dir)
}

// copyGroups copies each group's log, snapshots and journal, and makes this node its
// only voter.
func copyGroups(cfg config.Config, old, next *storage.Store, taken []GroupRemains) error {
	for _, r := range taken {
		id := r.Shard
		if id == 0 {
			id = replica.RegistryGroup
		}
		st, err := replica.ReadState(old, id)
		if err != nil {
			return err
		}
		kept := st.StoreID(id)
		snaps, err := snapshotsOf(old, kept)
		if err != nil {
			return err
		}
		if _, err := consensus.Alone(cfg.Node, old.Group(kept), next.Group(id), snaps); err != nil {
			return fmt.Errorf("recover group %d: %w", id, err)
		}
		if err := copyTree(old.SnapshotDir(kept), next.SnapshotDir(id)); err != nil {
			return err
		}
		if err := copyTree(old.JournalDir(kept), next.JournalDir(id)); err != nil {
			return err
		}
	}
	return nil
}

// copyTree copies and syncs a file or directory. It does nothing if the source does
// not exist.
func copyTree(from, to string) error {
	if _, err := os.Stat(from); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	err := filepath.WalkDir(from, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		target := filepath.Join(to, rel)
		switch {
		case entry.IsDir():
			return os.MkdirAll(target, 0o700)
		case entry.Type().IsRegular():
			return copyFile(path, target)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("copy %s: %w", from, err)
	}
	return filepath.WalkDir(to, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			err = storage.SyncDir(path)
		}
		return err
	})
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	if err == nil {
		err = out.Sync()
	}
	return errors.Join(err, out.Close())
}
