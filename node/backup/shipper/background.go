package shipper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/node/backup"
)

// A new snapshot is due after replayObjects uploads of entries, after snapshotEvery,
// or once the entries exceed both replayBytes and the size of the last snapshot.
const (
	replayObjects = 600
	replayBytes   = 64 << 20
	snapshotEvery = 24 * time.Hour
)

const (
	// historyTime and pruneTime limit the uploads and deletions of one task, so that a
	// backlog does not delay a snapshot.
	historyTime = 5 * time.Second
	pruneTime   = 30 * time.Second
	pruneEvery  = time.Hour
	// retryTicks is the number of ticks to wait after a failed snapshot or upload of history.
	retryTicks = 10
)

// stepSnapshot is the Head.Failing of a node that cannot upload a snapshot.
const stepSnapshot = "snapshot"

// background runs a group's slow work, one task at a time, so that it does not delay
// the entries.
type background struct {
	// startedMS is the Head.StartedMS of the backup to which the results belong.
	startedMS int64
	done      progress
	// result is nil unless a task is running.
	result chan progress
	cancel context.CancelFunc
	// began is when the last task began, and checked is when the last check did.
	began, checked time.Time
	// replacing is true while history is known to have vanished.
	replacing atomic.Bool
}

// progress is handed from each task to the next.
type progress struct {
	history  History
	snapshot *backup.Manifest
	repair   repair
	// reported is true once a task has run.
	reported bool
	// prunedSeq is the boundary that the backup is known to follow. It is forgotten hourly and on
	// request, because roots can vanish and a lagging voter can upload a segment again.
	prunedSeq uint64
	// misdated is true from the discovery of a snapshot with a future date until it has been replaced.
	misdated bool

	historyAfter, snapshotAfter, pruneAfter time.Time
	historyErr, snapshotErr, pruneErr       error
	// err is the current failure, and failing names its step.
	err     error
	failing string
}

func (b *background) collect() {
	select {
	case b.done = <-b.result:
		b.cancel()
		b.result = nil
	default:
	}
}

func (b *background) stop() {
	if b.result != nil {
		b.cancel()
		<-b.result
		b.result = nil
	}
}

// applyTo adds the results of the tasks to a head.
func (b *background) applyTo(head *backup.Head, r request, horizonMS int64) {
	if head.StartedMS != b.startedMS {
		return
	}
	p := &b.done
	if s := p.snapshot; s != nil && s.Index >= head.Since && supersedes(s, head.Snapshot, horizonMS) {
		head.Snapshot, head.EarlierPointMS, head.ReplayBytes, head.ReplayObjects = s, 0, 0, 0
	}
	if head.Snapshot != nil && head.Snapshot.Name == p.repair.broken {
		head.Snapshot, head.EarlierPointMS = nil, 0
	}
	if p.history.Seq >= head.HistorySeq {
		head.HistorySeq, head.WrittenOff = p.history.Seq, p.history.WrittenOff
	}
	if p.repair.search.Found != nil { // this node has searched
		head.CheckedSeq, head.CheckedMS = p.repair.search.Seq, max(head.CheckedMS, p.repair.checkedMS)
	}
	head.Failing = p.failing
	// Only a task of this node can tell that what another node lacked has been uploaded.
	hasKeyFiles := !p.history.lacksKeyFiles && (head.HistoryComplete || p.reported)
	head.HistoryComplete = hasKeyFiles && head.Snapshot != nil && head.HistorySeq >= max(head.Snapshot.SealedSeq, p.history.wantSeq) &&
		head.CheckedMS >= r.atMS && !head.Waiting && !b.replacing.Load()
	// A task reports only when it ends, and a large table can take an hour to upload.
	if head.HistoryComplete && head.Snapshot.Group == backup.Registry && head.HistorySeq < head.Seq {
		head.HistoryComplete = b.result == nil || time.Since(b.began) < grace
	}
}

func (g *group) startTask(ctx context.Context, r request, ledgerMS int64, snapshots chan struct{}) {
	b := &g.background
	if b.result != nil || b.startedMS != g.head.StartedMS {
		return
	}
	t := &task{Config: g.Config, progress: b.done, id: g.id, head: g.head, requestMS: r.atMS, modules: &g.modules, replacing: &b.replacing, snapshots: snapshots}
	t.ledgerMS, t.published = ledgerMS, g.head.Snapshot
	b.applyTo(&t.head, r, g.horizonMS())
	if g.elapsed(b.checked, g.checkEvery()) || r.atMS > max(t.repair.requestMS, t.head.CheckedMS) {
		b.checked = time.Now()
		if r.atMS > t.repair.requestMS {
			t.prunedSeq = 0
		}
		t.repair.begin(t.head, r.atMS)
	}
	ctx, cancel := context.WithCancel(ctx)
	result, replica := make(chan progress, 1), g.replica
	b.result, b.cancel, b.began = result, cancel, time.Now()
	go func() {
		t.err = replica.use(ctx, t.run)
		result <- t.progress
	}()
}

// task uploads history and snapshots, replaces vanished objects and applies the retention.
// It makes no request unless one of these is due.
type task struct {
	*Config
	progress

	id        uint32
	source    Source
	head      backup.Head
	requestMS int64
	// ledgerMS is the result of ledgerTimeMS, and published is the snapshot that the stored head names.
	ledgerMS  int64
	published *backup.Manifest

	modules   *sync.Map
	replacing *atomic.Bool
	snapshots chan struct{}
}

func (t *task) run(ctx context.Context, source Source) error {
	t.source, t.history.Seq, t.history.WrittenOff = source, t.head.HistorySeq, t.head.WrittenOff
	if !time.Now().Before(t.historyAfter) {
		if t.historyErr = t.uploadHistory(ctx); t.historyErr != nil {
			t.historyAfter = time.Now().Add(retryTicks * t.tick())
		}
	}
	repairErr := t.check(ctx)
	if t.head.Snapshot != nil && t.head.Snapshot.Name == t.repair.broken {
		t.head.Snapshot = nil
	}
	switch {
	case !t.snapshotDue():
		t.snapshotErr = nil
	case !time.Now().Before(t.snapshotAfter):
		if t.snapshotErr = t.uploadSnapshot(ctx); t.snapshotErr != nil {
			t.snapshotAfter = time.Now().Add(retryTicks * t.tick())
		}
	}
	if t.head.Snapshot != nil && !time.Now().Before(t.pruneAfter) {
		t.pruneErr, t.prunedSeq = t.prune(ctx), 0
	}
	t.failing, t.err, t.reported = "", nil, true
	t.note("retention", cmp.Or(t.pruneErr, t.pruneMisdated(ctx)))
	t.note("repair", repairErr)
	t.note("history", t.historyErr)
	t.note(stepSnapshot, t.snapshotErr)
	return t.err
}

func (t *task) note(step string, err error) {
	if err != nil {
		t.failing, t.err = step, fmt.Errorf("%s: %w", step, err)
	}
}

func (t *task) uploadHistory(ctx context.Context) error {
	boundaryErr := t.followBoundary(ctx)
	return cmp.Or(t.source.UploadHistory(ctx, t.Writer, &t.history, whileHistoryTime(ctx)), boundaryErr)
}

func whileHistoryTime(ctx context.Context) (more func() bool) {
	began := time.Now()
	return func() bool { return ctx.Err() == nil && time.Since(began) < historyTime }
}

func (t *task) snapshotDue() bool {
	last := t.head.Snapshot
	return last == nil || t.isFuture(last.RestorePointMS) || last.RestorePointMS < t.requestMS || t.head.ReplayObjects >= replayObjects ||
		t.head.ReplayBytes >= max(replayBytes, last.Object.PlainBytes) || t.Now().UnixMilli()-last.RestorePointMS >= snapshotEvery.Milliseconds()
}

func (t *task) uploadKeys(ctx context.Context) (backup.Manifest, error) {
	bundle, err := t.Keys.Bundle()
	if err != nil {
		return backup.Manifest{}, err
	}
	return t.Writer.PutKeys(ctx, *bundle, t.Now().UnixMilli())
}

func (t *task) uploadSnapshot(ctx context.Context) error {
	select {
	case t.snapshots <- struct{}{}:
		defer func() { <-t.snapshots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	return t.source.Snapshot(ctx, func(m backup.Manifest, write func(io.Writer) error) error {
		keys, err := t.uploadKeys(ctx)
		if err != nil {
			return err
		}
		// A restore can rebuild the latest segments from entries, but not from this
		// snapshot, so they go first. The next task reports a failure.
		historyErr := t.uploadHistory(ctx)
		if lacks, err := lacksFile(ctx, t.Writer, t.source, t.modules); lacks || err != nil {
			return cmp.Or(err, historyErr, t.repair.err) // the snapshot stays due
		}
		m.Kind, m.Group, m.Since, m.KeyIDs = backup.KindSnapshot, t.id, t.head.Since, keys.KeyIDs
		if m, err = t.Writer.Put(ctx, m, write); err != nil {
			return err
		}
		t.Metrics.BackupUploaded(t.id, m.Object.Bytes)
		t.snapshot = &m
		return nil
	})
}

// Expiry returns how long a running backup keeps state that has been deleted. The last snapshot
// that has it is needed until the next one is older than the retention.
func Expiry(retention time.Duration) time.Duration { return snapshotEvery + retention + pruneEvery }

func (t *task) prune(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, pruneTime)
	defer cancel()
	nowMS := t.Now().UnixMilli()
	unconfirmedMS := max(nowMS-backup.MaxLedgerLagMS-t.ledgerMS, 0)
	cutoffMS := nowMS - unconfirmedMS - t.Retention.Milliseconds()
	err := t.Writer.Prune(ctx, t.id, min(cutoffMS, t.head.Snapshot.RestorePointMS), t.horizonMS())
	if err == nil && t.id == backup.Registry {
		err = t.Writer.PruneShared(ctx, t.Groups(), cutoffMS)
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil // the next task continues
	}
	if t.pruneAfter = time.Now().Add(min(pruneEvery, t.Retention)); err != nil || unconfirmedMS > 0 {
		t.pruneAfter = time.Now().Add(t.keysEvery())
	}
	return err
}
