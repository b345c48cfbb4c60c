package shipper

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/backup"
)

// keysCheckEvery is how often an unchanged key bundle is looked for in the target.
const keysCheckEvery = time.Minute

var errOtherHistory = errors.New("the target has a backup of different data under this cluster ID: move it away, or choose another backup.target.url")

// upload brings the backup up to a new checkpoint: keys, then entries, then the head.
func (g *group) upload(ctx context.Context) error {
	at, err := g.source.Checkpoint(ctx)
	if err != nil {
		return err
	}
	head := g.head
	if err := g.checkContinues(head, at); err != nil {
		return err
	}
	g.background.collect()
	if head.Node == "" || head.StartedMS == g.background.startedMS && g.background.done.snapshotLost {
		head = backup.Head{StartedMS: at.RestorePointMS, Position: at, Since: at.Index}
	}
	if head.StartedMS != g.background.startedMS {
		g.background.stop()
		g.background, g.bundle = background{startedMS: head.StartedMS}, nil
	}
	g.background.done.applyTo(&head)
	// A task reports only when it ends, and a large table can take an hour to upload.
	if g.id == backup.Registry && g.background.result != nil && head.HistorySeq < head.Seq {
		head.HistoryComplete = false
	}
	// Start the task even after a failure, because retention may free a full target.
	defer g.startTask(ctx)
	if err := g.uploadKeys(ctx); err != nil {
		return fmt.Errorf("upload the keys: %w", err)
	}
	since := head.Since
	if err := g.uploadEntries(ctx, &head, at); err != nil {
		return fmt.Errorf("upload entries: %w", err)
	}
	head.Node, head.Leader, head.Keys = g.Node, g.source.Leader() == g.Node, g.keys.Name
	head.Position, head.EntryDigest = at, g.entryDigest(at.Index)
	if err := g.Writer.PutHead(ctx, g.id, head); err != nil {
		return fmt.Errorf("upload the head: %w", err)
	}
	if head.Since != since {
		g.Metrics.BackupGap(g.id)
		g.Log.Warn("entries were compacted before they were backed up; the backup continues from a new snapshot", "group", g.id,
			"gap_from", time.UnixMilli(g.head.RestorePointMS).UTC(), "gap_to", time.UnixMilli(at.RestorePointMS).UTC())
	}
	g.head, g.changed = head, time.Now()
	return nil
}

// checkContinues keeps a cluster from extending the backup of another one with the
// same ID and keys, as after two restores with one plan.
func (g *group) checkContinues(head backup.Head, at backup.Position) error {
	if head.Index > at.Index {
		return fmt.Errorf("the backup is at entry %d and this replica at %d; if this persists, %w", head.Index, at.Index, errOtherHistory)
	}
	if head.Node == "" {
		return nil
	}
	own := g.entryDigest(head.Index)
	if own != "" && head.EntryDigest != "" && own != head.EntryDigest || g.source.Contradicts(head.Position) {
		return errOtherHistory
	}
	return nil
}

// entryDigest returns the digest of a command, or "" if the log has none at index.
func (g *group) entryDigest(index uint64) string {
	var l raft.Log
	if g.source.Entry(index, &l) != nil || l.Type != raft.LogCommand {
		return ""
	}
	sum := sha256.Sum256(l.Data)
	return hex.EncodeToString(sum[:8])
}

// uploadKeys must run after the checkpoint. Voters store a key before it is used, so
// the bundle then has every key that the entries need.
func (g *group) uploadKeys(ctx context.Context) error {
	bundle, err := g.Keys.Bundle()
	if err != nil || bundle == g.bundle && time.Since(g.keysChecked) < keysCheckEvery {
		return err
	}
	stored, err := g.Writer.PutKeys(ctx, *bundle, g.Now().UnixMilli())
	if err == nil {
		g.bundle, g.keys, g.keysChecked = bundle, stored, time.Now()
	}
	return err
}

// uploadEntries uploads the entries between head and at, or records a gap in head.
func (g *group) uploadEntries(ctx context.Context, head *backup.Head, at backup.Position) error {
	if at.Index == head.Index {
		return nil
	}
	m, err := g.Writer.PutEntries(ctx, backup.Manifest{
		Group: g.id, Position: at, First: head.Index + 1, FromMS: head.ToMS, Since: head.Since, KeyIDs: g.keys.KeyIDs,
	}, g.source.Entry)
	if errors.Is(err, raft.ErrLogNotFound) {
		head.EarlierPointMS = head.RestorableMS()
		head.Since, head.Snapshot = at.Index, nil
		return nil
	}
	if err != nil {
		return err
	}
	g.Metrics.BackupUploaded(g.id, m.Object.Bytes)
	g.lastEntries = m.Name
	head.ReplayBytes += m.Object.PlainBytes
	head.ReplayObjects++
	return nil
}
