package shipper

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/backup"
)

// checkpointWait is how long one group's checkpoint may delay the other groups.
const checkpointWait = time.Second

var errSlowCheckpoint = errors.New("this replica has not yet confirmed its state with the other voters")

// volume counts the batches that a node had written at a time.
type volume struct {
	count, bytes int64
	at           time.Time
}

// round is one upload of all the groups whose turn it is.
type round struct {
	// atMS names the round's batch.
	atMS    int64
	keys    backup.Manifest
	request request
	written volume
}

type checkpoint struct {
	at  backup.Position
	err error
}

// upload brings groups up to new checkpoints: keys, then entries, then heads. It leaves
// each group's result in its err.
func (u *uploader) upload(ctx context.Context, groups []*group) {
	u.uploaded = u.began // so that slow reads do not lengthen the interval
	updates := make([]*update, len(groups))
	for i, g := range groups {
		if len(g.work) > 0 || g.hasNews(u.request) {
			u.worked = u.uploaded
		}
		g.tried, updates[i] = u.uploaded, &update{group: g}
	}
	// stage runs a step for every update, and drops those that fail.
	stage := func(step func(*update) error) {
		_ = each(updates, func(_ int, up *update) error { up.err = step(up); return nil })
		updates = slices.DeleteFunc(updates, func(up *update) bool { return up.err != nil })
	}
	stage(func(up *update) error { return up.awaitCheckpoint(ctx) })
	if stage(func(up *update) error { return up.replica.use(ctx, up.checkContinues) }); len(updates) == 0 {
		return
	}
	keysErr := u.uploadKeys(ctx)
	u.written.at = time.Now()
	r := round{u.Now().UnixMilli(), u.keys, u.request, u.written}
	stage(func(up *update) error {
		if keysErr != nil {
			return fmt.Errorf("upload the keys: %w", keysErr)
		}
		up.round = r
		return up.replica.use(ctx, up.prepare)
	})
	sharedErr := u.uploadShared(ctx, r, updates)
	stage(func(up *update) error {
		if sharedErr != nil {
			return sharedErr
		}
		return up.finish(ctx)
	})
}

// awaitCheckpoint sets up.at. A slow checkpoint continues, and the next round uses it.
func (up *update) awaitCheckpoint(ctx context.Context) error {
	var earlier *checkpoint
	select {
	case c := <-up.checkpoint:
		earlier, up.checkpoint = &c, nil
	default:
	}
	if up.checkpoint == nil {
		result, replica := make(chan checkpoint, 1), up.replica
		up.checkpoint = result
		go func() {
			var c checkpoint
			c.err = replica.use(ctx, func(ctx context.Context, source Source) (err error) {
				c.at, err = source.Checkpoint(ctx)
				return err
			})
			result <- c
		}()
	}
	select {
	case c := <-up.checkpoint:
		up.checkpoint, up.at = nil, c.at
		return c.err
	case <-time.After(checkpointWait):
	}
	if earlier == nil || earlier.err == nil && earlier.at.RestorePointMS < up.head.RestorePointMS && !up.isFuture(up.head.RestorePointMS) {
		return errSlowCheckpoint
	}
	up.at = earlier.at
	return earlier.err
}

// uploadKeys must run after the checkpoints. Voters store a key before it is used, so
// the bundle then has every key that the entries need.
func (u *uploader) uploadKeys(ctx context.Context) error {
	bundle, err := u.Keys.Bundle()
	restarts := slices.ContainsFunc(u.groups, func(g *group) bool { return g.rank >= 0 && g.head.Node == "" })
	if err != nil || bundle == u.bundle && !restarts && !u.elapsed(u.keysChecked, u.keysEvery()) {
		return err
	}
	stored, err := u.Writer.PutKeys(ctx, *bundle, u.Now().UnixMilli())
	if err != nil {
		return err
	}
	if stored.Name == u.keys.Name && stored.Object != u.keys.Object { // it had vanished, and probably not alone
		for _, g := range u.groups {
			g.background.checked = time.Time{}
		}
	}
	u.bundle, u.keys, u.keysChecked = bundle, stored, time.Now()
	return nil
}

// uploadShared stores the node's batch and heads.
func (u *uploader) uploadShared(ctx context.Context, r round, updates []*update) error {
	if len(updates) == 0 {
		return nil
	}
	var parts []backup.Part
	heads := backup.Heads{}
	maps.Copy(heads, u.heads[u.Node]) // a group that failed keeps its head
	for _, up := range updates {
		heads[up.id] = up.next
		if up.part != nil {
			parts = append(parts, *up.part)
		}
	}
	if len(parts) > 0 {
		if err := u.Writer.PutBatch(ctx, r.atMS, parts); err != nil {
			return fmt.Errorf("upload entries: %w", err)
		}
		u.written.count++
	}
	for _, p := range parts {
		u.written.bytes += p.Object.Bytes
		u.Metrics.BackupUploaded(p.Group, p.Object.Bytes)
	}
	if err := u.Writer.PutHeads(ctx, heads); err != nil {
		return fmt.Errorf("upload the heads: %w", err)
	}
	u.heads[u.Node] = heads
	return nil
}
