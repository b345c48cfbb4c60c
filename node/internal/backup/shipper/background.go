package shipper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/edgereel/edgereel/internal/backup"
)

// A new snapshot is due after replayObjects uploads of entries, after snapshotEvery,
// or once the entries exceed both replayBytes and the size of the last snapshot.
const (
	replayObjects = 900
	replayBytes   = 64 << 20
	snapshotEvery = 24 * time.Hour
)

const (
	// historyTime and pruneTime limit the uploads and deletions of one task, so that a
	// backlog does not delay a snapshot.
	historyTime = 5 * time.Second
	pruneTime   = 30 * time.Second
	pruneEvery  = 10 * time.Minute
	// snapshotRetryIntervals is the number of intervals to wait after a failed snapshot.
	snapshotRetryIntervals = 5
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
}

// progress is handed from each task to the next.
type progress struct {
	history  History
	snapshot *backup.Manifest
	// snapshotLost means that the head's snapshot is not in the target, so the head
	// cannot be trusted about other objects either.
	snapshotLost bool

	snapshotAfter, pruneAfter time.Time
	snapshotErr, pruneErr     error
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

func (p progress) applyTo(head *backup.Head) {
	if s := p.snapshot; s != nil && s.Index >= head.Since && (head.Snapshot == nil || s.Name > head.Snapshot.Name) {
		head.Snapshot, head.EarlierPointMS, head.ReplayBytes, head.ReplayObjects = s, 0, 0, 0
	}
	if p.history.Seq >= head.HistorySeq {
		head.HistorySeq, head.WrittenOff = p.history.Seq, p.history.WrittenOff
	}
	head.HistoryComplete = head.Snapshot != nil && head.HistorySeq >= max(head.Snapshot.SealedSeq, p.history.wantSeq)
	head.Failing = p.failing
}

func (g *group) startTask(ctx context.Context) {
	b := &g.background
	if b.result != nil || b.startedMS != g.head.StartedMS {
		return
	}
	t := &task{Config: g.Config, progress: b.done, id: g.id, source: g.source, head: g.head}
	t.applyTo(&t.head)
	ctx, cancel := context.WithCancel(ctx)
	result := make(chan progress, 1)
	b.result, b.cancel = result, cancel
	go func() {
		t.run(ctx)
		result <- t.progress
	}()
}

// task uploads history and snapshots, and applies the retention.
type task struct {
	*Config
	progress

	id     uint32
	source Source
	head   backup.Head
}

func (t *task) run(ctx context.Context) {
	t.history.Seq, t.history.WrittenOff = t.head.HistorySeq, t.head.WrittenOff
	historyErr := t.uploadHistory(ctx)
	switch due, err := t.snapshotDue(ctx); {
	case !due:
		t.snapshotErr = err
	case !time.Now().Before(t.snapshotAfter):
		if t.snapshotErr = t.uploadSnapshot(ctx); t.snapshotErr != nil {
			t.snapshotAfter = time.Now().Add(snapshotRetryIntervals * t.Interval)
		}
	}
	if t.head.Snapshot != nil && !t.snapshotLost && !time.Now().Before(t.pruneAfter) {
		t.pruneErr = t.prune(ctx)
	}
	t.failing, t.err = "", nil
	t.note("retention", t.pruneErr)
	t.note("history", historyErr)
	t.note(stepSnapshot, t.snapshotErr)
}

func (t *task) note(step string, err error) {
	if err != nil {
		t.failing, t.err = step, fmt.Errorf("%s: %w", step, err)
	}
}

func (t *task) uploadHistory(ctx context.Context) error {
	began := time.Now()
	return t.source.UploadHistory(ctx, t.Writer, &t.history, func() bool { return ctx.Err() == nil && time.Since(began) < historyTime })
}

func (t *task) snapshotDue(ctx context.Context) (bool, error) {
	last, nowMS := t.head.Snapshot, t.Now().UnixMilli()
	if last == nil {
		return true, nil
	}
	if _, err := t.Writer.Stored(ctx, last.Name); err != nil {
		if t.snapshotLost = backup.DefectOf(err) != ""; t.snapshotLost {
			t.Log.Warn("the backup's snapshot is no longer in the target; uploading what is missing", "group", t.id, "error", err)
		}
		return false, err
	}
	if t.head.ReplayObjects >= replayObjects || t.head.ReplayBytes >= max(replayBytes, last.Object.PlainBytes) || nowMS-last.RestorePointMS >= snapshotEvery.Milliseconds() {
		return true, nil
	}
	requestedMS, err := t.Writer.Requested(ctx)
	return last.RestorePointMS < requestedMS && requestedMS <= nowMS, err
}

func (t *task) uploadSnapshot(ctx context.Context) error {
	return t.source.Snapshot(ctx, func(m backup.Manifest, write func(io.Writer) error) error {
		bundle, err := t.Keys.Bundle()
		if err == nil {
			_, err = t.Writer.PutKeys(ctx, *bundle, t.Now().UnixMilli())
		}
		if err != nil {
			return err
		}
		// A restore can rebuild the latest segments from entries, but not from this
		// snapshot, so they go first. The next task reports a failure.
		_ = t.uploadHistory(ctx)
		m.Kind, m.Group, m.Since, m.KeyIDs = backup.KindSnapshot, t.id, t.head.Since, bundle.KeyIDs
		if m, err = t.Writer.Put(ctx, m, write); err != nil {
			return err
		}
		t.Metrics.BackupUploaded(t.id, m.Object.Bytes)
		t.snapshot = &m
		return nil
	})
}

func (t *task) prune(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, pruneTime)
	defer cancel()
	cutoffMS := t.Now().Add(-t.Retention).UnixMilli()
	err := t.Writer.Prune(ctx, t.id, min(cutoffMS, t.head.Snapshot.RestorePointMS))
	if err == nil && t.id == backup.Registry {
		err = t.Writer.PruneShared(ctx, t.Groups(), cutoffMS)
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil // the next task continues
	}
	t.pruneAfter = time.Now().Add(min(pruneEvery, t.Retention))
	return err
}
