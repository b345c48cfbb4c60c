package restore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/edgereel/edgereel/internal/backup/lineage"
	"github.com/edgereel/edgereel/internal/cluster/provision"
	"github.com/edgereel/edgereel/internal/util/durable"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// stagingDir holds all files until the restore is complete.
const stagingDir = "restoring"

// run is the state of Job.Run.
type run struct {
	*Job

	plan provision.Plan
	// folder receives the new cluster's files, and workDir everything else.
	folder  provision.Folder
	workDir string

	registry         Registry
	directory        *seeds.Directory
	shards           []*shard
	result           Result
	checkedManifests atomic.Int64
	// read says up to where the protections of each cluster were read.
	read map[string]lineage.Positions
	// relatedLimits holds the wallets' limits in the related clusters.
	relatedLimits map[wallet.ID][]wallet.LimitState
}

// CheckOutput returns an error unless dir is empty or does not exist.
func CheckOutput(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if _, err := os.Stat(filepath.Join(dir, stagingDir)); err == nil {
		return fmt.Errorf("%s holds an unfinished restore: if that is no longer running, remove the directory and try again", dir)
	}
	if len(entries) > 0 {
		return fmt.Errorf("%s is not empty (it contains %s): choose a new directory", dir, entries[0].Name())
	}
	return err
}

// Run writes the new cluster's files to dir, in the layout of package provision. plan
// comes from Fit. After a failure, dir is empty.
func (j *Job) Run(ctx context.Context, plan provision.Plan, dir string) (_ *Result, err error) {
	staging := filepath.Join(dir, stagingDir)
	if err := CheckOutput(dir); err != nil {
		return nil, err
	}
	if err := durable.MakeDirs(dir); err != nil {
		return nil, err
	}
	if err := os.Mkdir(staging, 0o700); err != nil { // also excludes a concurrent restore
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(staging)) }()
	r := &run{Job: j, plan: plan, folder: provision.Folder(filepath.Join(staging, "cluster")), workDir: staging}
	for _, id := range j.newest.Keys.Shards {
		r.shards = append(r.shards, &shard{ShardResult: ShardResult{Shard: id, OmittedSeq: j.omittedSeq(id)}})
	}
	defer func() {
		for _, s := range r.shards {
			err = errors.Join(err, s.close())
		}
	}()
	for _, phase := range []func(context.Context) error{
		r.loadRegistry, r.reconcilePlacement, r.provision, r.loadShards, r.findAncestors, r.loadBlobs, r.carryForward, r.writeSnapshots, r.fillVoters,
		r.recordLineage,
	} {
		if err := phase(ctx); err != nil {
			return nil, err
		}
	}
	r.result.CheckedManifests = r.checkedManifests.Load()
	for _, s := range r.shards {
		r.result.Shards = append(r.result.Shards, s.ShardResult)
		r.result.CheckedPlayers += s.checkedPlayers
	}
	result := r.result // a copy, so that the caller does not keep the states in memory
	return &result, publish(string(r.folder), dir)
}

// publish moves the content of one directory into another, which may be a mount point.
func publish(from, to string) error {
	entries, err := os.ReadDir(from)
	for _, e := range entries {
		err = errors.Join(err, os.Rename(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())))
	}
	if err = errors.Join(err, durable.SyncDir(to)); err != nil {
		for _, e := range entries {
			err = errors.Join(err, os.RemoveAll(filepath.Join(to, e.Name())))
		}
	}
	return err
}

func (r *run) eachShard(ctx context.Context, task func(context.Context, *shard) error) error {
	return parallel(ctx, len(r.shards), func(ctx context.Context, i int) error {
		if err := task(ctx, r.shards[i]); err != nil {
			return fmt.Errorf("shard %d: %w", r.shards[i].Shard, err)
		}
		return nil
	})
}

// Kinds of a group's directories in workDir.
const (
	workJournal       = "journal"
	workNewestJournal = "newest-journal"
	workSnapshots     = "snapshots"
)

func (r *run) groupDir(kind string, group uint32) string {
	return filepath.Join(r.workDir, fmt.Sprintf("%s-%d", kind, group))
}

func (r *run) openJournal(kind string, shard uint32) (*storage.Journal, error) {
	return storage.OpenJournal(storage.JournalConfig{
		Dir: r.groupDir(kind, shard), Shard: shard, SegmentRecords: r.newest.Keys.SegmentRecords, VerifySegments: 1, Logger: slog.New(slog.DiscardHandler),
	})
}

// loadShards loads the wanted and the newest state of every shard.
func (r *run) loadShards(ctx context.Context) error {
	return r.eachShard(ctx, func(ctx context.Context, s *shard) (err error) {
		if s.journal, err = r.openJournal(workJournal, s.Shard); err != nil {
			return err
		}
		if s.state, err = r.loadShard(ctx, r.wanted, s.Shard, s.journal, s.OmittedSeq+1); err != nil {
			return err
		}
		head := s.state.Shard.Head()
		if head.Epoch == 0 {
			return fmt.Errorf("%w: the shard had not started yet", ErrOutOfRange)
		}
		s.ShardSeq, s.Hash, s.TimeMS = head.Seq, head.Hash.String(), head.TimeMS
		if s.newest, s.newestJournal = s.state.Shard, s.journal; r.wanted == r.newest {
			return nil
		}
		return r.loadNewest(ctx, s)
	})
}

// loadNewest loads the end of the backup, and the records after the stop. It starts
// from the newest snapshot, so it works across gaps and skips most entries.
func (r *run) loadNewest(ctx context.Context, s *shard) (err error) {
	if s.newestJournal, err = r.openJournal(workNewestJournal, s.Shard); err != nil {
		return err
	}
	newest, err := r.loadShard(ctx, r.newest, s.Shard, s.newestJournal, s.ShardSeq+1)
	if err != nil {
		return fmt.Errorf("read the newest state: %w", err)
	}
	if newest.Shard.Head().Seq < s.ShardSeq {
		return errors.New("the newest readable state is older than the requested one: omit --time")
	}
	s.newest, s.Undone = newest.Shard, newest.Shard.Head().Seq-s.ShardSeq
	if _, found := r.wanted.chains[s.Shard]; !found {
		return r.checkUnused(s)
	}
	return s.checkStop()
}
