package rebuild

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/history/archive"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/storage"
)

// recoveredMark is the metadata key that names the cluster from which a data directory
// was recovered.
const recoveredMark = "recovered"

// recoveredVersion is the format version of Recovered.
const recoveredVersion = 1

// Recovered says where a recovered data directory comes from.
type Recovered struct {
	Version int    `json:"v"`
	Cluster string `json:"cluster"`
	// Epoch is the one in which the shards start. Releases up to v0.8.0 did not store it.
	Epoch uint32 `json:"epoch"`
}

// ReadRecovered returns the zero value unless the store was recovered.
func ReadRecovered(store *storage.Store) (from Recovered, _ error) {
	stored, ok := store.Mark(recoveredMark)
	if !ok {
		return from, nil
	}
	if err := json.Unmarshal(stored, &from); err != nil {
		return from, fmt.Errorf("read the recovery record: %w", err)
	}
	if from.Version != recoveredVersion {
		return from, fmt.Errorf("read the recovery record: version %d needs a newer build", from.Version)
	}
	return from, nil
}

func writeRecovered(store *storage.Store, from Recovered) error {
	mark, _ := json.Marshal(from) // these types always encode
	return store.SetMarks(map[string][]byte{recoveredMark: mark})
}

// RecoverOptions holds the optional settings of a recovery.
type RecoverOptions struct {
	// From lists the data directories of other surviving nodes, which must be stopped.
	From []string
	// AllowMissing lets the recovery succeed even if a game module or a rotated key
	// cannot be found, which it always does if From is empty. It also accepts disks that a
	// restore has replaced, or that are behind the backup.
	AllowMissing bool
	// SegmentRecords is the journal's segment size, or 0 for the default.
	SegmentRecords uint32
	// Rename replaces [os.Rename] if it is set.
	Rename func(from, to string) error
}

// Recovery is the result of a recovery.
type Recovery struct {
	Groups []GroupRemains
	// Kept is the directory to which the old cluster's files are moved. It is set even
	// if Recover fails while moving them.
	Kept string
	// Missing describes the modules, keys and journal segments that the new cluster lacks.
	Missing []string
}

// Recover converts a stopped node's data directory for use in a new cluster, in which
// the node is the only voter (PROTOCOL 22). If an earlier recovery was interrupted
// after it had stored its plan, Recover completes that plan and ignores the options that
// led to it.
func Recover(ctx context.Context, cfg config.Config, cluster string, opts RecoverOptions) (Recovery, error) {
	var result Recovery
	unlock, err := Lock(cfg.Data, true)
	if err != nil {
		return result, err
	}
	defer unlock()
	if err = CheckFinished(cfg.Data); err == nil {
		err = prepare(ctx, cfg, cluster, opts)
	}
	// If the recovery plan is on disk, execute it despite an error. For example,
	// prepare may have stored the plan and then failed to close the old stores.
	if err != nil && !errors.Is(CheckFinished(cfg.Data), ErrInterrupted) {
		return result, err
	}
	if opts.Rename == nil {
		opts.Rename = os.Rename
	}
	result.Kept, err = Finish(cfg.Data, cluster, &result, opts.Rename)
	return result, err
}

func prepare(ctx context.Context, cfg config.Config, cluster string, opts RecoverOptions) error {
	if cluster == "" || cluster == cfg.Cluster {
		return errors.New("a recovered cluster needs an id of its own")
	}
	kind, err := logKind(cfg)
	if err != nil {
		return err
	}
	archived, err := archive.Open(&cfg, time.Now)
	if err != nil {
		return err
	}
	defer func() { _ = archived.Close() }() // it only releases idle connections
	store, err := openLocked(cfg)
	if err != nil {
		return err
	}
	return withBest(cfg, store, opts, func(recorded *placement.Placement, own, best []candidate) error {
		for _, c := range best {
			if recorded != nil && c.Shard != 0 && c.LastIndex == 0 {
				return fmt.Errorf("no given data directory has shard %d, whose voters were %s: add one of theirs with --from, or use `edgereel backup restore`", c.Shard, votersOf(recorded, c.Shard))
			}
		}
		sources, taken, err := sourcesOf(cfg, archived, own, best)
		if err != nil {
			return err
		}
		return Prepare(ctx, Config{
			Node: cfg, Cluster: cluster, Sources: sources, Placement: recorded, OtherDirs: opts.From,
			// Earlier Edgereel versions recovered from a single node even if modules
			// or keys were missing, and that must keep working.
			AllowMissing: opts.AllowMissing || len(opts.From) == 0, AllowReplaced: opts.AllowMissing,
			LogKind: kind, SegmentRecords: opts.SegmentRecords, Now: time.Now, Rand: rand.Reader,
			Report: func(lastSeq map[uint32]uint64, missing []string) any {
				for i, g := range taken {
					if g.Shard != 0 {
						taken[i].LostFromSeq = lastSeq[g.Shard] + 1
					}
				}
				return Recovery{Groups: taken, Missing: missing}
			},
		})
	})
}

func sourcesOf(cfg config.Config, archived *archive.Archive, own, best []candidate) (sources []Source, taken []GroupRemains, err error) {
	for i, r := range best {
		if r.Outvoted {
			return nil, nil, fmt.Errorf("this node's replica of shard %d has diverged from the majority: recover another node. If no other node is left, run `edgereel cluster keep-copy --config FILE --shard %[1]d --outvoted` first", r.Shard)
		}
		if r.LastIndex == 0 && r.Shard != 0 {
			return nil, nil, fmt.Errorf("the data directory has no data for shard %d: recover a node that does. If there is none, remove the shard from \"shards\" in the configuration for this step only; the shard then starts empty and all its wallets are lost", r.Shard)
		}
		if r.LastIndex == 0 {
			continue
		}
		source := Source{
			Group: r.group(), Name: placement.GroupName(r.group()) + " from " + r.Node, Log: r.store.Group(r.storeID()),
			SnapshotDir: r.store.SnapshotDir(r.storeID()), JournalDir: r.store.JournalDir(r.storeID()), OtherJournalDirs: r.otherJournals,
			Archive: datadir.ArchiveDir(cfg.Storage.Archive.Folder, r.Shard), ArchiveStore: archived.Shard(r.Shard),
		}
		if r.store != own[i].store {
			source.LocalJournalDir = own[i].store.JournalDir(own[i].storeID())
		}
		sources, taken = append(sources, source), append(taken, r.GroupRemains)
	}
	if len(sources) == 0 {
		return nil, nil, errors.New("the data directory holds no shard: recover the node with the most data")
	}
	return sources, taken, nil
}
