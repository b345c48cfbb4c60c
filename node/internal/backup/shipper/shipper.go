// Package shipper uploads a voter's Raft groups to the backup target, in the format of
// package backup.
//
// Voters coordinate only through the target. Each one polls a group's head. The node
// that wrote it last continues, and another takes over when it stops changing, followers
// first. Two nodes may upload at once, because they upload only committed entries.
//
// The shipper reads from the Raft log and never delays its compaction. Nothing else in
// the node waits for the target.
package shipper

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/backup"
	"github.com/edgereel/edgereel/internal/util/wait"
)

const defaultInterval = 2 * time.Second

// drillPollIntervals is the number of intervals between two reads of the drill results.
const drillPollIntervals = 5

// Source is this node's replica of a group.
type Source interface {
	Leader() string
	Voters() []string
	// Checkpoint returns the current committed position. It fails if the replica is not
	// fit to be backed up.
	Checkpoint(ctx context.Context) (backup.Position, error)
	// Contradicts reports whether an earlier position is known not to be in this
	// replica's history.
	Contradicts(earlier backup.Position) bool
	Entry(index uint64, into *raft.Log) error
	// Snapshot passes a new snapshot to upload, with Position and SealedSeq set.
	Snapshot(ctx context.Context, upload func(backup.Manifest, func(io.Writer) error) error) error
	// UploadHistory uploads segments or blobs while more returns true, and updates h.
	UploadHistory(ctx context.Context, w *backup.Writer, h *History, more func() bool) error
}

// Keys supplies the key bundle.
type Keys interface {
	// Bundle returns the same pointer until the keys change.
	Bundle() (*backup.Keys, error)
}

// Metrics receives the state of the backup.
type Metrics interface {
	BackupGroup(group uint32, restorePointMS, snapshotMS int64, historyComplete, uploading, failing bool)
	BackupUploaded(group uint32, bytes int64)
	BackupGap(group uint32)
	BackupDrills(lastMS, lastPassedMS int64)
}

// Config configures a Shipper. Only Interval is optional.
type Config struct {
	Node       string
	Writer     *backup.Writer
	Recipients []string
	Retention  time.Duration
	// Groups lists all groups of the cluster. The list can grow.
	Groups func() []uint32
	Keys   Keys
	// Interval is the time between two uploads of a group.
	Interval time.Duration
	Metrics  Metrics
	Now      func() time.Time
	Log      *slog.Logger
}

// Shipper runs one node's part of the backup. It is safe for concurrent use.
type Shipper struct {
	cfg    Config
	drills atomic.Pointer[drills]

	mu   sync.Mutex
	byID map[uint32]*group
}

type drills struct{ last, passed backup.Drill }

// New returns a shipper. It does not contact the target.
func New(cfg Config) *Shipper {
	cfg.Interval = cmp.Or(cfg.Interval, defaultInterval)
	s := &Shipper{cfg: cfg, byID: map[uint32]*group{}}
	s.setDrills(drills{})
	return s
}

func (s *Shipper) group(id uint32) *group {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byID[id] == nil {
		s.byID[id] = &group{Config: &s.cfg, id: id, sources: make(chan attachment)}
		s.byID[id].status.Store(&status{})
	}
	return s.byID[id]
}

// Offer lets Run upload from a local replica until ctx is done. When it returns, the
// source is no longer in use.
func (s *Shipper) Offer(ctx context.Context, group uint32, source Source) {
	a := attachment{source: source, withdrawn: ctx, released: make(chan struct{})}
	select {
	case s.group(group).sources <- a:
		<-a.released
	case <-ctx.Done():
	}
}

// Run watches all groups, and uploads those that are offered, until ctx is done.
func (s *Shipper) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { s.watchDrills(ctx) })
	for started := map[uint32]bool{}; ctx.Err() == nil; wait.For(ctx, s.cfg.Interval/2) {
		for _, id := range s.cfg.Groups() {
			if !started[id] {
				started[id] = true
				running.Go(func() { s.group(id).run(ctx) })
			}
		}
	}
}

func (s *Shipper) watchDrills(ctx context.Context) {
	for {
		// The groups report an unavailable target.
		if last, passed, err := s.cfg.Writer.Drills(ctx); err == nil {
			s.setDrills(drills{last, passed})
		}
		if !wait.For(ctx, drillPollIntervals*s.cfg.Interval) {
			return
		}
	}
}

func (s *Shipper) setDrills(d drills) {
	s.drills.Store(&d)
	s.cfg.Metrics.BackupDrills(d.last.FinishedMS, d.passed.FinishedMS)
}
