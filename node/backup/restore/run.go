package restore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync/atomic"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/wallet"
)

// run is the state of Job.Run.
type run struct {
	*Job

	plan provision.Plan
	// folder receives the new cluster's files, and workDir everything else. Both are empty
	// during a verification.
	folder  provision.Folder
	workDir string
	// placement is nil if every voter gets every shard.
	placement *placement.Placement
	blobs     []backup.Manifest

	registry         *registry.Machine
	directory        *seeds.Directory
	shards           []*shard
	result           Result
	checkedManifests atomic.Int64
	// read says up to where the protections of each cluster were read.
	read map[string]lineage.Positions
	// relatedLimits holds the wallets' limits in the related clusters.
	relatedLimits map[wallet.ID][]wallet.LimitState
	// lostClaims holds the entries that each shard's directory lacks.
	lostClaims map[uint32][]wallet.Claim
	// relatedErasures holds the wallets that each related cluster has erased.
	relatedErasures map[string][]wallet.ID

	// area is nil unless one area is restored. shards then has only that area's, and healthy the others.
	area    *AreaJob
	healthy []*shard
	owed    shardsettings.OwedBlocks
	// trustRecords holds the trust record after each of the area's joins.
	trustRecords [][]byte
}

// Run writes the new cluster's files to dir, in the layout of package provision. plan comes from
// Fit. After a failure, dir holds at most the downloads, which the next restore into it uses.
func (j *Job) Run(ctx context.Context, plan provision.Plan, dir string) (_ *Result, err error) {
	if j.cfg.Role != lineage.Takeover && j.cfg.Role != lineage.Copy {
		return nil, errors.New("nothing was restored, because a restore must be a takeover or a copy")
	}
	staging, err := openStaging(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = staging.close(err) }()
	build := j.build
	if j.cfg.Role == lineage.Takeover {
		build = j.takeOver
	}
	result, err := build(ctx, plan, staging)
	if err != nil {
		return nil, err
	}
	return result, staging.publish()
}

// build writes the new cluster's files to the staging directory, and records it in the lineage.
func (j *Job) build(ctx context.Context, plan provision.Plan, staging staging) (_ *Result, err error) {
	r := &run{Job: j, plan: plan, folder: provision.Folder(filepath.Join(staging.dir, clusterDir)), workDir: staging.dir}
	if !j.cfg.Rehearsal {
		j.downloads = filepath.Join(staging.dir, downloadsDir)
	}
	defer func() { j.downloads, err = "", errors.Join(err, r.closeShards()) }()
	for _, phase := range []func(context.Context) error{
		r.load, r.spreadShards, r.referToHistory, r.carryHolds, r.provision, r.loadBlobs, r.loadRoots, r.carryForward,
		r.writeSnapshots, r.fillVoters, r.recordLineage,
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
	return &result, nil
}

func (r *run) eachShard(ctx context.Context, task func(context.Context, *shard) error) error {
	return eachOf(ctx, r.shards, task)
}

func eachOf(ctx context.Context, shards []*shard, task func(context.Context, *shard) error) error {
	return parallel(ctx, len(shards), func(ctx context.Context, i int) error {
		if err := task(ctx, shards[i]); err != nil {
			return fmt.Errorf("shard %d: %w", shards[i].Shard, err)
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

func (r *run) openJournal(kind string, shard uint32) (*journal.Journal, error) {
	cfg := journal.Config{
		Dir: r.groupDir(kind, shard), Shard: shard, SegmentRecords: r.newest.Keys.SegmentRecords, VerifySegments: 1, Logger: slog.New(slog.DiscardHandler),
	}
	if !r.needsJournals() {
		return nil, nil
	}
	if r.workDir == "" {
		cfg.FS = memfs.New()
	}
	return journal.Open(cfg)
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
