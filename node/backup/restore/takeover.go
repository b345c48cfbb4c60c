package restore

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/trust/provision"
)

const (
	// stopsWithin is how long a running cluster can take money after a takeover is recorded.
	stopsWithin = 25 * time.Second
	// uploadMargin is the time for an upload, and for another voter to step in.
	uploadMargin = 7 * time.Second
	maxRepeats   = 4
)

// ErrRecorded marks the failure of a takeover that has already stopped the old cluster.
var ErrRecorded = errors.New("the takeover was recorded")

// takeOver builds the new cluster, which stops the old one, and then adds what the old one has
// uploaded since the job was planned (PROTOCOL 46).
func (j *Job) takeOver(ctx context.Context, plan provision.Plan, staging staging) (*Result, error) {
	old, err := j.settings()
	if err != nil {
		return nil, err
	}
	pause := stopsWithin + old.Backup.Interval() + uploadMargin
	if j.cfg.Wait != nil {
		pause = *j.cfg.Wait
	}
	if err := j.relatives.target.CheckWrite(ctx); err != nil {
		return nil, fmt.Errorf("nothing was restored, because the takeover could not be recorded: %w; allow writes to %s in the target, and repeat the command", err, lineage.Prefix)
	}
	result, err := j.build(ctx, plan, staging)
	if err != nil {
		return nil, err
	}
	if result, err = j.addLastUploads(ctx, plan, staging, result, pause); err != nil {
		if ctx.Err() != nil { // a command exits silently on a cancellation
			err = errors.New("the command was interrupted")
		}
		return nil, fmt.Errorf("%w, which stops cluster %s, but the new cluster was not written: %w; to finish, restore again with --cluster-id %s --out %s",
			ErrRecorded, j.cfg.Cluster, err, j.cfg.Cluster, filepath.Dir(staging.dir))
	}
	return result, nil
}

// addLastUploads waits even if the backup is old, because a host that has just booted takes
// money before the target shows any sign of it.
func (j *Job) addLastUploads(ctx context.Context, plan provision.Plan, staging staging, result *Result, pause time.Duration) (*Result, error) {
	stoppedMS := j.cfg.Now().Add(stopsWithin).UnixMilli()
	if pause > 0 {
		j.notify("The takeover is recorded. Waiting %s for the last uploads of any old host that is running.", pause)
		if !wait.For(ctx, pause) {
			return nil, ctx.Err()
		}
	}
	built, untilMS := j, backup.Latest // the first comparison trusts no clock
	for repeats := 0; ; repeats++ {
		next, err := open(ctx, j.given, plan.Cluster)
		if err != nil {
			return nil, err
		}
		if err := next.checkNotReplaced(); err != nil || !next.extends(built, untilMS) {
			return result, err
		}
		if repeats == maxRepeats {
			return nil, fmt.Errorf("the backup is still growing after %d attempts, so stop the old hosts", repeats+1)
		}
		j.notify("The old hosts have uploaded more. Restoring again to include it.")
		if err := staging.keepOnly(downloadsDir); err != nil {
			return nil, err
		}
		if result, err = next.build(ctx, plan, staging); err != nil {
			return nil, err
		}
		j.repeated, built, untilMS = next, next, stoppedMS
	}
}

// checkNotReplaced keeps a takeover from overruling one that was recorded while it waited.
func (j *Job) checkNotReplaced() error {
	if other := j.relatives.tree.ReplacedBy(j.recorded); j.recorded != "" && other != "" {
		return fmt.Errorf("cluster %s has taken over since, so check `edgereel backup list` first", other)
	}
	return nil
}

// extends reports whether j has entries or revocations that an earlier job lacks. It ignores the groups
// that the earlier job had beyond untilMS, because a replaced cluster still commits its clock readings.
func (j *Job) extends(earlier *Job, untilMS int64) bool {
	known := earlier.ends()
	for group, end := range j.ends() {
		if had := known[group]; end.Index > had.Index && had.RestorePointMS <= untilMS {
			return true
		}
	}
	return j.credentials.changes > earlier.credentials.changes
}

type clusterGroup struct {
	cluster string
	group   uint32
}

// ends returns how far the job reads each group of the restored and the related clusters.
func (j *Job) ends() map[clusterGroup]backup.Position {
	ends := map[clusterGroup]backup.Position{}
	for _, from := range append([]*source{j.newest}, j.related...) {
		for group, chain := range from.chains {
			if key := (clusterGroup{from.Cluster, group}); chain.End.Index >= ends[key].Index {
				ends[key] = chain.End
			}
		}
	}
	return ends
}

func (j *Job) notify(format string, args ...any) {
	if j.cfg.Notify != nil {
		j.cfg.Notify(fmt.Sprintf(format, args...))
	}
}
