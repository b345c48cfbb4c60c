package shipper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/node/backup"
)

var errOtherHistory = errors.New("the target has a backup of different data under this cluster ID: keep it, and run `edgereel doctor`")

// update is one group's share of a round.
type update struct {
	*group
	round

	at backup.Position
	// next is the new head. It is valid once part, which may be nil, is stored.
	next backup.Head
	part *backup.Part
}

// prepare sets next and part, and uploads the entries that do not go into the batch.
func (up *update) prepare(ctx context.Context, source Source) error {
	next := &up.next
	if *next = up.head; next.Node == "" {
		*next = backup.Head{StartedMS: up.at.RestorePointMS, Position: up.at, Since: up.at.Index}
	}
	if next.StartedMS != up.background.startedMS {
		up.background.stop()
		up.background, up.held = background{startedMS: next.StartedMS}, nil
		up.modules.Clear()
	}
	if next.Waiting = false; up.at.Index > next.Index {
		if err := up.holdBack(ctx, source); err != nil {
			return err
		}
	}
	up.background.applyTo(next, up.request, up.horizonMS())
	if up.id != backup.Registry && next.HistorySeq > up.at.Seq { // a restored area would not continue those segments
		next.HistorySeq = up.head.HistorySeq
	}
	if err := up.addEntries(ctx, source); err != nil {
		return fmt.Errorf("upload entries: %w", err)
	}
	if up.at.Index > next.Index {
		next.ReplayObjects++
	}
	next.Node, next.Keys, next.Position = up.Node, up.keys.Name, up.at
	next.EntryDigest, _ = backup.EntryDigest(source.Entry, up.at.Index)
	next.SentBytes = up.Writer.SentBytes(up.id)
	next.Serial, next.Rank = next.Serial+1, up.rank
	return nil
}

// finish runs after the node's batch and heads are stored.
func (up *update) finish(ctx context.Context) error {
	if up.head.Node != "" && up.next.Since != up.head.Since {
		up.Metrics.BackupGap(up.id)
		up.Log.Warn("entries were compacted before they were backed up; the backup continues from a new snapshot", "group", up.id,
			"gap_from", time.UnixMilli(up.head.RestorePointMS).UTC(), "gap_to", time.UnixMilli(up.at.RestorePointMS).UTC())
	}
	up.setHead(up.next)
	// For a while, a late write of v0.8.0, which starts a new group in format 1, can replace the marker with a head.
	if !up.marked.IsZero() && up.elapsed(up.marked, up.keysEvery()) {
		return nil
	}
	if err := up.Writer.EnsureMarker(ctx, up.id); err != nil {
		return fmt.Errorf("upload the format marker: %w", err)
	}
	up.marked = cmp.Or(up.marked, time.Now())
	return nil
}

// addEntries adds the entries up to the checkpoint to the backup, or records a gap.
func (up *update) addEntries(ctx context.Context, source Source) error {
	next := &up.next
	if !up.mayBatch() {
		return up.uploadOwnEntries(ctx, source)
	}
	if up.at.Index == next.Index {
		return nil
	}
	part, err := up.Writer.NewPart(up.entriesFrom(next.Index+1, next.ToMS), source.Entry)
	if errors.Is(err, backup.ErrTooLarge) || errors.Is(err, raft.ErrLogNotFound) {
		return up.uploadOwnEntries(ctx, source)
	}
	if err != nil {
		return err
	}
	if next.Batched.First == 0 {
		next.Batched, up.batchedFrom = backup.Batched{First: part.First, FromMS: part.FromMS, PointMS: next.RestorePointMS, OldestMS: up.atMS}, up.written
	}
	next.Batched.OldestMS, next.Batched.NewestMS = min(next.Batched.OldestMS, up.atMS), max(next.Batched.NewestMS, up.atMS)
	up.part = &part
	return nil
}

// mayBatch reports whether the group's new entries may go into the batch. Otherwise they get
// an object of their own, together with those in earlier batches.
func (up *update) mayBatch() bool {
	first, from := up.next.Batched.First, up.batchedFrom
	switch {
	case up.marked.IsZero() || snapshotMS(up.next) != snapshotMS(up.head):
		return false
	case first == 0:
		return true
	}
	return up.at.Index-first < batchedEntries && up.written.count-from.count < batchedCount &&
		up.written.bytes-from.bytes < batchedBytes && !up.elapsed(from.at, up.checkEvery())
}

// uploadOwnEntries reads batched entries from the log again, which also repairs a lost batch.
func (up *update) uploadOwnEntries(ctx context.Context, source Source) error {
	next := &up.next
	put := func(first uint64, fromMS int64) error {
		if first > up.at.Index {
			return nil
		}
		m, err := up.Writer.PutEntries(ctx, up.entriesFrom(first, fromMS), source.Entry)
		if err == nil {
			up.Metrics.BackupUploaded(up.id, m.Object.Bytes)
			next.ReplayBytes += m.Object.PlainBytes
		}
		return err
	}
	last, batched := next.Index, next.Batched
	if next.Batched = (backup.Batched{}); batched.First > 0 {
		err := put(batched.First, batched.FromMS)
		if !errors.Is(err, raft.ErrLogNotFound) {
			return err
		}
		if last, err = up.Writer.Unbatch(ctx, up.id, up.head); err != nil {
			return err
		}
	}
	fromMS, pointMS := next.ToMS, next.RestorableMS()
	if last < next.Index { // a batch is lost
		fromMS, pointMS = batched.FromMS, min(pointMS, batched.FromMS)
	}
	if err := put(last+1, fromMS); !errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	next.EarlierPointMS, next.Since, next.Snapshot = pointMS, up.at.Index, nil
	return nil
}

func (up *update) entriesFrom(first uint64, fromMS int64) backup.Manifest {
	return backup.Manifest{Group: up.id, Position: up.at, First: first, FromMS: fromMS, Since: up.next.Since, KeyIDs: up.keys.KeyIDs}
}

// checkContinues keeps a replica from extending another history. It may only be lagging, so the
// fence decides whether the whole cluster is behind.
func (up *update) checkContinues(ctx context.Context, source Source) (err error) {
	head := up.head
	if head.Node == "" {
		return nil
	}
	switch own, found := backup.EntryDigest(source.Entry, head.Index); {
	case head.Index > up.at.Index:
		err = fmt.Errorf("the backup is at entry %d and this replica at %d; if this persists, %w", head.Index, up.at.Index, errOtherHistory)
	case found && head.EntryDigest != "" && own != head.EntryDigest, source.Contradicts(head.Position):
		err = errOtherHistory
	default:
		return nil
	}
	return cmp.Or(up.Suspect(ctx, head.End(up.id)), err)
}
