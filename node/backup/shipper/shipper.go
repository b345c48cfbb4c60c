// Package shipper uploads a voter's Raft groups to the backup target, in the format of
// package backup.
//
// Voters coordinate only through the target. A group's first voter, by region and name,
// uploads it in one round with its other groups. The other voters know from their own
// replicas when an upload is due, read the target only then, and take over if it is late.
// Two nodes may upload at once, because they upload only committed entries.
//
// The shipper reads from the Raft log and never delays its compaction. Nothing else in
// the node waits for the target.
package shipper

import (
	"context"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
)

// parallelSnapshots limits the CPU time and memory that snapshots take from play.
const parallelSnapshots = 4

// Source is this node's replica of a group.
type Source interface {
	Voters() []string
	// Applied returns the index of the last applied entry. It only tells when to upload.
	Applied() uint64
	// CanWait reports whether a command has no effect that a client could miss.
	CanWait(command []byte) bool
	// Requires returns the files without which the current state cannot be restored, except for
	// those that are known to be in the target.
	Requires(known func(backup.Manifest) bool) []backup.Manifest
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
	// ReplaceHistory continues a search for the parts of h that have vanished, and uploads them.
	ReplaceHistory(ctx context.Context, w *backup.Writer, h History, search *Search, more func() bool) (done bool, err error)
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

// Config configures a Shipper. All fields are required.
type Config struct {
	Node       string
	Writer     *backup.Writer
	Recipients []string
	Retention  time.Duration
	// Groups lists all groups of the cluster. The list can grow.
	Groups func() []uint32
	// VotersOf returns a group's voters in the placement.
	VotersOf func(group uint32) []string
	RegionOf func(node string) string
	Keys     Keys
	// Announcer, if not nil, is like Writer, but does not wait for the comparison with the backup.
	Announcer *backup.Writer
	// Suspect receives the end of a backup that the local replica does not continue. It returns an
	// error if the whole cluster is behind.
	Suspect func(context.Context, backup.End) error
	// Interval is the time between two uploads while there is work.
	Interval time.Duration
	Metrics  Metrics
	// Now is cluster time. The shipper dates and deletes nothing until AwaitTime has returned nil.
	Now       func() time.Time
	AwaitTime func(context.Context) error
	Log       *slog.Logger
}

// Shipper runs one node's part of the backup. It is safe for concurrent use.
type Shipper struct {
	cfg    Config
	drills atomic.Pointer[drills]
	// asked and drillsAsked cause a new read of the target, as when someone asks for the status.
	asked, drillsAsked atomic.Bool
	// snapshots has an element for each snapshot that is being uploaded.
	snapshots chan struct{}

	mu   sync.Mutex
	byID map[uint32]*group
}

type drills struct{ last, passed backup.Drill }

// New returns a shipper. It does not contact the target.
func New(cfg Config) *Shipper {
	s := &Shipper{cfg: cfg, byID: map[uint32]*group{}, snapshots: make(chan struct{}, parallelSnapshots)}
	s.setDrills(drills{})
	return s
}

func (s *Shipper) group(id uint32) *group {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byID[id] == nil {
		s.byID[id] = &group{Config: &s.cfg, id: id, rank: -1, changed: time.Now()}
		s.byID[id].status.Store(&status{})
	}
	return s.byID[id]
}

// Run watches all groups, and uploads those that are offered, until ctx is done.
func (s *Shipper) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { s.watchDrills(ctx) })
	running.Go(func() { s.pruneBatches(ctx) })
	for _, id := range s.cfg.Groups() {
		s.group(id).publish(request{}, nil) // the first read of the target may hang
	}
	u := &uploader{view: view{Config: &s.cfg, heads: map[string]backup.Heads{}}, shipper: s}
	for ctx.Err() == nil {
		began := time.Now()
		u.step(ctx)
		wait.For(ctx, s.cfg.tick()-time.Since(began)%s.cfg.tick())
	}
	for _, g := range u.groups {
		g.stop()
	}
}

// pruneBatches runs on every uploading node, because batches belong to no group.
func (s *Shipper) pruneBatches(ctx context.Context) {
	uploads := func(id uint32) bool { return s.group(id).status.Load().head.Node == s.cfg.Node }
	for s.cfg.AwaitTime(ctx) == nil && wait.For(ctx, s.cfg.pruneEvery()) {
		if !slices.ContainsFunc(s.cfg.Groups(), uploads) {
			continue
		}
		// The horizon leaves room for the batches that are written during the call.
		cutoff, horizon := s.cfg.Now().Add(-min(batchesKept, s.cfg.Retention)), s.cfg.Now().Add(time.Hour)
		if err := s.cfg.Writer.PruneBatches(ctx, cutoff.UnixMilli(), horizon.UnixMilli()); err != nil && ctx.Err() == nil {
			s.cfg.Log.Warn("old batches could not be deleted from the backup", "error", err)
		}
	}
}

func (s *Shipper) watchDrills(ctx context.Context) {
	for read := (time.Time{}); ctx.Err() == nil; wait.For(ctx, s.cfg.requestEvery()) {
		if !s.drillsAsked.Swap(false) && !s.cfg.elapsed(read, s.cfg.keysEvery()) {
			continue
		}
		read = time.Now()
		// The groups report an unavailable target.
		if last, passed, err := s.cfg.Writer.Drills(ctx); err == nil {
			s.setDrills(drills{last, passed})
		}
	}
}

func (s *Shipper) setDrills(d drills) {
	s.drills.Store(&d)
	s.cfg.Metrics.BackupDrills(d.last.FinishedMS, d.passed.FinishedMS)
}
