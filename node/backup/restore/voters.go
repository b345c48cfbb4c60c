package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/clone"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/blobs"
)

const blobsDir = "blobs"

// loadBlob streams one blob into the store, which keeps it only if it is complete and authentic.
func (r *run) loadBlob(ctx context.Context, store *blobs.Store, digest blobs.Digest, m backup.Manifest) error {
	from, to := io.Pipe()
	var download sync.WaitGroup
	defer download.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer func() { _ = from.Close() }() // always nil
	download.Go(func() { to.CloseWithError(r.newest.Copy(ctx, to, m)) })
	return r.tolerate(store.Put(digest, m.Object.PlainBytes, from))
}

// loadBlobs downloads all blobs.
func (r *run) loadBlobs(ctx context.Context) (err error) {
	all, largest := r.blobs, int64(0)
	for _, m := range all {
		largest = max(largest, m.Object.PlainBytes)
	}
	store, err := blobs.Open(blobs.Config{Dir: filepath.Join(r.workDir, blobsDir), MaxBytes: largest, Now: r.cfg.Now, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	r.total.Add(uint64(len(all)))
	return parallel(ctx, len(all), func(ctx context.Context, i int) error {
		defer r.step()
		digest, err := blobs.ParseDigest(all[i].Digest)
		if err != nil {
			return err
		}
		return r.loadBlob(ctx, store, digest, all[i])
	})
}

// writeSnapshots writes the first snapshot of each group, and closes the journals.
func (r *run) writeSnapshots(ctx context.Context) error {
	err := r.writeSnapshot(replica.RegistryGroup, func(w io.Writer) error {
		state, err := r.registry.Snapshot()
		if err == nil {
			_, err = w.Write(plain.EncodeSnapshot(registryName, state))
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("write the registry: %w", err)
	}
	for _, s := range r.shards {
		r.result.HeldOperators = append(r.result.HeldOperators, s.state.Shard.SeamlessOperators()...)
	}
	for _, profile := range r.shards[0].state.Shard.OperatorProfiles() { // startEpoch gave every shard the same
		if len(profile.Jackpots()) != 0 {
			r.result.HeldJackpots = append(r.result.HeldJackpots, profile.Operator)
		}
	}
	slices.Sort(r.result.HeldOperators)
	r.result.HeldOperators = slices.Compact(r.result.HeldOperators)
	return r.eachShard(ctx, func(ctx context.Context, s *shard) error {
		head := s.state.Shard.Head()
		s.Wallets, s.FrozenRounds = head.Wallets, head.OpenRounds
		err := r.writeSnapshot(s.Shard, func(w io.Writer) error { return s.state.WriteSnapshot(ctx, w) })
		return errors.Join(err, s.close())
	})
}

func (r *run) writeSnapshot(group uint32, write func(io.Writer) error) error {
	snapshots, err := storage.OpenSnapshots(storage.SnapshotConfig{Dir: r.groupDir(workSnapshots, group), Keep: replica.KeptSnapshots, Now: r.cfg.Now})
	if err != nil {
		return err
	}
	voters, nonVoters := r.membersOf(group)
	return consensus.SeedSnapshotAt(withNonVoters{snapshots, nonVoters}, r.seedOf(group), voters, write)
}

// fillVoters creates each voter's data directory. Immutable files are hard links, so the
// history takes disk space only once.
func (r *run) fillVoters(ctx context.Context) error {
	voters := r.plan.AllVoters()
	return parallel(ctx, len(voters), func(ctx context.Context, i int) error {
		if err := r.fillVoter(ctx, voters[i]); err != nil {
			return fmt.Errorf("write the data directory of %s: %w", voters[i], err)
		}
		return nil
	})
}

func (r *run) fillVoter(ctx context.Context, node string) (err error) {
	cfg, err := r.folder.Load(node)
	if err != nil {
		return err
	}
	kind, err := storage.ParseLogKind(cmp.Or(cfg.Storage.Log, config.DefaultLog))
	if err != nil {
		return err
	}
	store, err := storage.Open(storage.Config{Dir: cfg.Data, Cluster: cfg.Cluster, Node: node, Log: kind})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	for _, group := range append([]uint32{replica.RegistryGroup}, r.newest.Keys.Shards...) {
		if voters, nonVoters := r.membersOf(group); !slices.Contains(voters, node) && !slices.Contains(nonVoters, node) {
			continue
		}
		err := errors.Join(
			consensus.SeedTermAt(store.Group(group), r.seedOf(group)),
			clone.Tree(ctx, r.groupDir(workSnapshots, group), store.SnapshotDir(group), clone.LinkOrCopy),
			clone.Journal(ctx, r.groupDir(workJournal, group), store.JournalDir(group), clone.LinkOrCopy),
			clone.Tree(ctx, string(keyfiles.DirOf(r.workDir, group)), string(keyfiles.DirOf(cfg.Data, group)), clone.LinkOrCopy),
			durable.MakeDirs(filepath.Join(cfg.Data, rootsDir)),
			clone.Tree(ctx, rootsFile(r.workDir, group), rootsFile(cfg.Data, group), clone.Copy),
			durable.SyncDir(filepath.Join(cfg.Data, rootsDir)),
		)
		if err != nil {
			return err
		}
	}
	if recorded := r.registry.State().Placement(); recorded != nil {
		if err := placement.WriteCache(cfg.Data, recorded); err != nil {
			return err
		}
	}
	return clone.Tree(ctx, filepath.Join(r.workDir, blobsDir), filepath.Join(cfg.Data, blobsDir), clone.LinkOrCopy)
}
