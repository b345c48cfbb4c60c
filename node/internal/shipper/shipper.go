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
	"github.com/edgereel/edgereel/internal/wait"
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
	// Groups lists all groups of the cluster. Sources has those with a local replica.
	Groups  []uint32
	Sources map[uint32]Source
	Keys    Keys
	// Interval is the time between two uploads of a group.
	Interval time.Duration
	Metrics  Metrics
	Now      func() time.Time
	Log      *slog.Logger
}

// Shipper runs one node's part of the backup. It is safe for concurrent use.
type Shipper struct {
	cfg    Config
	groups []*group
	drills atomic.Pointer[drills]
}

type drills struct{ last, passed backup.Drill }

// New returns a shipper. It does not contact the target.
func New(cfg Config) *Shipper {
	cfg.Interval = cmp.Or(cfg.Interval, defaultInterval)
	s := &Shipper{cfg: cfg}
	s.setDrills(drills{})
	for _, id := range cfg.Groups {
		g := &group{Config: &s.cfg, id: id, source: cfg.Sources[id]}
		g.publish(nil)
		s.groups = append(s.groups, g)
	}
	return s
}

// Run uploads until ctx is done.
func (s *Shipper) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	for _, g := range s.groups {
		running.Go(func() { g.run(ctx) })
	}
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
