package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/backup/predecessor"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// Defects that only a restore or a verification detects.
const (
	ErrMissingSegment backup.Defect = "missing_segment"
	ErrMissingModule  backup.Defect = "missing_module"
	ErrUnevenEnds     backup.Defect = "uneven_ends"
)

// ErrOutOfRange means that the backup does not cover the requested time.
var ErrOutOfRange = errors.New("the backup does not cover that time")

// Config selects a backup and a point in it.
type Config struct {
	backup.ReaderConfig

	// Target is the address of Store. OpenTarget opens another one, in which an earlier restore
	// left segments. The caller closes the results.
	Target     config.Target
	OpenTarget func(config.Target) (objectstore.Store, error)
	// Live is the target as it is now. If AsOfMS is set, Store is its state at that time.
	AsOfMS int64
	Live   objectstore.Store

	// Area is the area that [OpenArea] restores.
	Area string
	// AtMS is the ledger time up to which operations are restored, or backup.Latest.
	AtMS int64
	// AllowMissing restores as much as possible from a defective backup.
	AllowMissing bool
	// MayBeCopy accepts a target that lacks only the newest uploads, like a copy of a live backup.
	MayBeCopy bool
	// Segments, if not 0, limits each shard's journal to its newest sealed segments. The voters
	// read the older ones from the backup.
	Segments uint64
	// OnlyHistory skips other clusters, for a job that will not be run.
	OnlyHistory bool
	// Role says what the new cluster is for. Run needs a takeover or a copy.
	Role lineage.Role
	// KeepCredentials lets the brands use a takeover with their tokens and the old CA certificate.
	KeepCredentials bool
	// Wait, if set, replaces the time for which a takeover waits for the old cluster's last uploads.
	Wait *time.Duration
	// Notify, if set, receives a sentence when a takeover waits or starts again.
	Notify func(text string)
	// Rehearsal leaves no record in the lineage. The result must be a copy.
	Rehearsal bool
	// Progress, if set, receives the number of processed objects from several goroutines.
	Progress func(done, total uint64)
	Now      func() time.Time
	Rand     io.Reader
}

// source is one state of a cluster in the backup: a chain for each group, except for the
// added shards that had no snapshot yet.
type source struct {
	*backup.Reader

	atMS   int64
	chains map[uint32]backup.Chain
}

// Job is a restore that has been planned. It runs once.
type Job struct {
	cfg Config
	// given is cfg as the caller passed it.
	given Config
	// recorded is the new cluster's ID, if its takeover was recorded before this job was planned.
	recorded string
	// repeated is the job that Run has restored instead, because the backup had grown.
	repeated *Job
	// series has the cluster's series that the identities decrypt, newest first.
	series []*backup.Reader
	// wanted and newest are the same unless the restore stops at a time.
	wanted, newest *source
	// related has the other backups whose player protections apply too.
	related   []*source
	relatives relatives
	// credentials is set with KeepCredentials.
	credentials credentials
	// clusters lists all clusters in the target, of any signer.
	clusters []string

	// history has the cluster's own backup, followed by those that hold older segments for it.
	history []predecessor.Backup
	// boundaries has the end of each shard's pruned history.
	boundaries map[uint32]journal.Boundary
	// needsHistoryCommand is set if voters cannot decrypt some omitted segments.
	needsHistoryCommand bool
	// aheadMS says how far each shard's time was ahead of the clocks around the requested time.
	aheadMS map[uint32]int64
	// downloads is the directory that keeps the objects during Run.
	downloads string

	// short is set if a group ends before its head, which MayBeCopy allows.
	short atomic.Bool

	done, total atomic.Uint64
	mu          sync.Mutex // guards the fields below
	missing     []string
	// pointMS is the earliest restore point at which a defect ended a replay.
	pointMS int64
}

// Open plans a restore.
func Open(ctx context.Context, cfg Config) (*Job, error) { return open(ctx, cfg, "") }

func open(ctx context.Context, cfg Config, recorded string) (*Job, error) {
	j, beganMS := &Job{cfg: cfg, given: cfg, recorded: recorded, pointMS: backup.Latest}, cfg.Now().UnixMilli()
	j.cfg.Store = j.keepDownloads(cfg.Store)
	readers, err := backup.OpenAll(ctx, j.cfg.ReaderConfig)
	if err != nil {
		return nil, err
	}
	j.series = readers
	if j.newest, err = j.locate(ctx, readers[0], backup.Latest); err != nil {
		return nil, err
	}
	if err := j.tolerate(checkEnds(j.newest.chains, beganMS)); err != nil && !cfg.OnlyHistory {
		return nil, err
	}
	if j.wanted = j.newest; cfg.AtMS != backup.Latest {
		var errs []error
		for _, r := range readers {
			if j.wanted, err = j.locate(ctx, r, cfg.AtMS); err == nil {
				break
			}
			errs = append(errs, err)
		}
		if err != nil {
			return nil, errors.Join(errs...)
		}
	}
	// A running cluster may have rotated a key since the bundle was read.
	if j.newest.Reader, err = backup.OpenSeries(ctx, j.newest.Series, cfg.Identities); err != nil {
		return nil, err
	}
	if err := j.findHistory(ctx, cmp.Or(cfg.Live, cfg.Store)); err != nil {
		return nil, err
	}
	if err := j.findBoundaries(ctx); err != nil {
		return nil, err
	}
	if err := j.planOmission(ctx); err != nil {
		return nil, err
	}
	if err := j.findRelated(ctx); err != nil {
		return nil, err
	}
	if err := j.measureShardTime(ctx); err != nil {
		return nil, err
	}
	if err := j.findCredentials(ctx); err != nil {
		return nil, err
	}
	return j, j.findRelatedNow(ctx)
}

// Reader returns the series with the newest state.
func (j *Job) Reader() *backup.Reader { return j.newest.Reader }

func (j *Job) locate(ctx context.Context, r *backup.Reader, atMS int64) (*source, error) {
	groups := r.Keys.Groups()
	if atMS != backup.Latest {
		groups = r.Keys.Shards
	}
	return j.locateGroups(ctx, r, atMS, groups)
}

func (j *Job) locateGroups(ctx context.Context, r *backup.Reader, atMS int64, groups []uint32) (*source, error) {
	chains := make([]backup.Chain, len(groups))
	err := parallel(ctx, len(groups), func(ctx context.Context, i int) error {
		c, err := j.chainOf(ctx, r, groups[i], atMS)
		if groups[i] == backup.Registry {
			err = j.guardRevocations(err)
		}
		if r.Keys.IsAdded(groups[i]) && errors.Is(err, backup.ErrNoBackup) {
			return nil // see emptyShard
		}
		if atMS != backup.Latest && (errors.Is(err, backup.ErrNoBackup) || errors.Is(err, backup.ErrGap)) {
			return fmt.Errorf("%w (%w); `edgereel backup list` shows the restorable ranges", ErrOutOfRange, err)
		}
		if c.Snapshot.Name == "" && j.tolerate(err) == nil {
			c, err = j.earlierChain(ctx, r, groups[i], atMS, "", err)
		} else {
			err = j.tolerate(err)
		}
		if endMS := max(c.End.RestorePointMS, c.End.ToMS-1); err == nil && atMS != backup.Latest && endMS < atMS {
			return fmt.Errorf("%w: shard %d ends at %s; choose an earlier time, or omit --time", ErrOutOfRange, groups[i], TimeText(endMS))
		}
		chains[i] = c
		return err
	})
	s := &source{Reader: r, atMS: atMS, chains: map[uint32]backup.Chain{}}
	for i, group := range groups {
		if chains[i].Snapshot.Name != "" {
			s.chains[group] = chains[i]
		}
	}
	return s, err
}

// chainOf is strict about other clusters, because the restore point does not show what they lack.
func (j *Job) chainOf(ctx context.Context, r *backup.Reader, group uint32, atMS int64) (backup.Chain, error) {
	if !j.cfg.MayBeCopy || r.Cluster != j.cfg.Cluster {
		return r.Chain(ctx, group, atMS)
	}
	c, short, err := r.CopiedChain(ctx, group, atMS)
	if short {
		j.short.Store(true)
	}
	return c, err
}

// earlierChain returns the chain from the newest snapshot that has a valid manifest and,
// if before is set, an earlier name. It returns cause if there is none.
func (j *Job) earlierChain(ctx context.Context, r *backup.Reader, group uint32, atMS int64, before string, cause error) (backup.Chain, error) {
	var best backup.Manifest
	for m, err := range r.Manifests(ctx, backup.KindSnapshot, group) {
		if err != nil && backup.DefectOf(err) == "" {
			return backup.Chain{}, err
		}
		if err == nil && m.ToMS <= atMS && (before == "" || m.Name < before) {
			best = m
		}
	}
	if best.Name == "" {
		return backup.Chain{}, cause
	}
	head, err := r.Head(ctx, group)
	if err := j.tolerate(err); err != nil {
		return backup.Chain{}, err
	}
	c, err := r.ChainFrom(ctx, best, head, atMS)
	return c, j.tolerate(err)
}

// tolerate records a defect and returns nil if AllowMissing is set. An outage of the
// target and an outdated binary are never tolerated, because the data still exists.
func (j *Job) tolerate(err error) error {
	if defect := backup.DefectOf(err); !j.cfg.AllowMissing || defect == "" || defect == backup.ErrNewerFormat {
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if !slices.Contains(j.missing, err.Error()) {
		j.missing = append(j.missing, err.Error())
	}
	return nil
}

// lowerRestorePoint records that a replay ended earlier than its manifests promised.
func (j *Job) lowerRestorePoint(from *source, end backup.Position) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if from == j.wanted || from == j.newest {
		j.pointMS = min(j.pointMS, end.RestorePointMS)
	}
}

func (j *Job) step() {
	if done := j.done.Add(1); j.cfg.Progress != nil {
		j.cfg.Progress(done, j.total.Load())
	}
}

// TimeText formats Unix milliseconds as RFC 3339 in UTC.
func TimeText(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") }
