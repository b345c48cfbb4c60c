package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// shortRetention is less than a Skew, so that the whole backup seems expired to a fast clock.
const shortRetention = 30 * time.Minute

// restorePoint is a time to which a shard can be restored.
type restorePoint struct {
	series backup.Series
	shard  uint32
	atMS   int64
}

// keepsBackup runs a clock fault, and then checks that the backup has no future dates, and an
// unbroken chain to every time within the retention that it listed before or lists now.
func (c *Cluster) keepsBackup(ctx context.Context, fault func() error) error {
	if c.backup == nil {
		return fault()
	}
	before, err := c.restorePoints(ctx)
	if err != nil {
		return err
	}
	if err := fault(); err != nil {
		return err
	}
	after, err := c.restorePoints(ctx)
	for _, p := range slices.Concat(before, after) {
		if at := time.UnixMilli(p.atMS); err == nil && time.Since(at) < shortRetention {
			if _, err := p.series.Chain(ctx, p.shard, p.atMS); err != nil {
				return fmt.Errorf("shard %d cannot be restored to %s: %w", p.shard, at.UTC(), err)
			}
		}
	}
	return err
}

func (c *Cluster) restorePoints(ctx context.Context) (points []restorePoint, err error) {
	all, err := backup.ListSeries(ctx, objectstore.Dir{Root: c.backup.path}, clusterName)
	for _, series := range all {
		for shard := range c.shards() {
			timesMS, err := restoreTimesMS(ctx, series, shard)
			if err != nil {
				return nil, fmt.Errorf("the backup of shard %d: %w", shard, err)
			}
			for _, atMS := range timesMS {
				points = append(points, restorePoint{series, shard, atMS})
			}
		}
	}
	return points, err
}

// restoreTimesMS returns the last restorable time of each snapshot. A restore to any other time
// needs only the beginning of one of their chains.
func restoreTimesMS(ctx context.Context, series backup.Series, shard uint32) (timesMS []int64, err error) {
	head, err := series.Head(ctx, shard)
	if errors.Is(err, backup.ErrMissingManifest) {
		return nil, nil // the first upload is still to come
	} else if err != nil {
		return nil, err
	}
	var snapshots []backup.Manifest
	latestMS := head.RestorePointMS
	for m, err := range series.Manifests(ctx, backup.KindSnapshot, shard) {
		if err != nil {
			return nil, err
		}
		snapshots, latestMS = append(snapshots, m), max(latestMS, m.RestorePointMS)
	}
	if ahead := time.Until(time.UnixMilli(latestMS)); ahead > clockSlack {
		return nil, fmt.Errorf("it is dated %s ahead", ahead)
	}
	windows, err := series.Windows(ctx, shard, head)
	for i, m := range snapshots {
		for _, w := range windows {
			endMS := w.ToMS
			if i+1 < len(snapshots) {
				endMS = min(endMS, snapshots[i+1].ToMS)
			}
			if w.FromMS <= max(m.RestorePointMS, m.ToMS) && m.ToMS < endMS {
				timesMS = append(timesMS, endMS-1)
			}
		}
	}
	return timesMS, err
}
