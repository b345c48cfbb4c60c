package shipper

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/backup"
	"github.com/edgereel/edgereel/internal/util/wait"
)

// logEvery limits how often a group logs failures.
const logEvery = time.Minute

// snapshotTakeoverIntervals is the number of intervals for which a node may fail to upload
// a snapshot before another takes over.
const snapshotTakeoverIntervals = 15

// group backs up one Raft group. The run goroutine owns all fields except status and sources.
type group struct {
	*Config

	id      uint32
	source  Source // nil if this node only observes the group
	sources chan attachment
	status  atomic.Pointer[status]

	// head is the last head that was read or written, and changed is when it last changed.
	head    backup.Head
	changed time.Time
	// snapshotsFailing is when the head's node began to report failed snapshots.
	snapshotsFailing time.Time
	// ownSnapshotMS identifies the snapshot in the last head that this node wrote.
	ownSnapshotMS int64
	// lastEntries names the manifest of the last entries that this node uploaded.
	lastEntries string
	// bundle is the key bundle that was found in the target as keys at keysChecked.
	bundle      *backup.Keys
	keys        backup.Manifest
	keysChecked time.Time

	background background
	// failingSince is zero after a success. logged is when a failure was last logged.
	failingSince, logged time.Time
}

// status is an immutable copy of a group's state.
type status struct {
	head backup.Head
	err  error
}

// attachment lends a replica to a group, which closes released when it has stopped using it.
type attachment struct {
	source    Source
	withdrawn context.Context
	released  chan struct{}
}

func (g *group) run(ctx context.Context) {
	g.changed = time.Now()
	g.publish(nil)
	for ctx.Err() == nil {
		select {
		case a := <-g.sources:
			g.runWith(ctx, a)
		case <-time.After(g.poll(ctx)):
		case <-ctx.Done():
		}
	}
}

func (g *group) runWith(ctx context.Context, a attachment) {
	defer close(a.released)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(a.withdrawn, cancel)()
	for g.source = a.source; ctx.Err() == nil; {
		wait.For(ctx, g.poll(ctx))
	}
	g.background.stop()
	g.source, g.background = nil, background{}
}

// poll takes one step, and returns the time until the next.
func (g *group) poll(ctx context.Context) (pause time.Duration) {
	began := time.Now()
	err := g.step(ctx)
	if ctx.Err() != nil {
		return 0
	}
	pause = g.Interval / 2
	if err == nil && g.head.Node == g.Node {
		pause, err = max(g.Interval-time.Since(began), g.Interval/4), g.background.done.err
		g.ownSnapshotMS = snapshotMS(g.head)
	} else if err == nil && g.ownSnapshotMS == snapshotMS(g.head) {
		// Keep the alert pending while the upload moves between nodes that all fail.
		err = g.background.done.snapshotErr
	}
	g.publish(err)
	return pause
}

func (g *group) step(ctx context.Context) error {
	if err := g.readHead(ctx); err != nil || !g.hasTurn() {
		return err
	}
	return g.upload(ctx)
}

// readHead updates g.head. A missing or corrupt head counts as an empty backup.
func (g *group) readHead(ctx context.Context) error {
	stored, err := g.Writer.Head(ctx, g.id)
	if err != nil && (backup.DefectOf(err) == "" || errors.Is(err, backup.ErrNewerFormat)) {
		g.changed = time.Now() // after an outage of the target, let the same node continue
		return err
	}
	if err != nil && g.head.Node != "" {
		g.Log.Warn("the backup is no longer in the target; starting a new one", "group", g.id, "error", err)
	}
	if g.isLateWrite(ctx, stored) {
		return nil
	}
	if stored.Node != g.head.Node || stored.Position != g.head.Position {
		g.changed = time.Now()
	}
	if stored.Node != g.head.Node || stored.Failing != g.head.Failing {
		g.snapshotsFailing = time.Now()
	}
	g.head = stored
	return nil
}

// isLateWrite reports whether a slower node has replaced this node's head with an older
// one. Yielding to that node would delay the backup again.
func (g *group) isLateWrite(ctx context.Context, stored backup.Head) bool {
	if g.head.Node != g.Node || stored.Node == g.Node || stored.StartedMS != g.head.StartedMS ||
		stored.Index > g.head.Index || stored.RestorePointMS+g.Interval.Milliseconds() >= g.head.RestorePointMS {
		return false
	}
	if stored.Index == g.head.Index {
		return true
	}
	// If the entries are gone too, the whole target was reverted to an older copy.
	_, err := g.Writer.Stored(ctx, g.lastEntries)
	return err == nil
}

// hasTurn reports whether this node should upload now. Candidates wait for different
// times, so that usually only one takes over.
func (g *group) hasTurn() bool {
	if g.source == nil {
		return false
	}
	voters, leader := slices.Sorted(slices.Values(g.source.Voters())), g.source.Leader()
	if !slices.Contains(voters, g.Node) {
		return false
	}
	if g.head.Node == g.Node || g.head.Node == leader && g.head.Leader {
		return true
	}
	followers := slices.DeleteFunc(voters, func(node string) bool { return node == leader || node == g.head.Node })
	rank := len(followers)
	if i := slices.Index(followers, g.Node); i >= 0 {
		rank = (i + int(g.id)) % len(followers) // spreads the groups over the nodes
	}
	delay := 2*g.Interval + time.Duration(rank)*g.Interval/2
	if g.head.Node == "" {
		delay = time.Duration(rank) * g.Interval
	}
	if g.head.Failing == stepSnapshot && time.Since(g.snapshotsFailing) >= time.Duration(snapshotTakeoverIntervals+rank)*g.Interval {
		return true
	}
	return time.Since(g.changed) >= delay
}

// publish reports the result of a step. It omits a failure that has lasted less than
// two intervals, because every election causes one.
func (g *group) publish(err error) {
	switch {
	case err == nil:
		g.failingSince = time.Time{}
	case g.failingSince.IsZero():
		g.failingSince, err = time.Now(), nil
	case time.Since(g.failingSince) < 2*g.Interval:
		err = nil
	case time.Since(g.logged) >= logEvery:
		g.logged = time.Now()
		g.Log.Warn("the backup is failing and will be retried", "group", g.id, "target", g.Writer.Store.String(), "error", err)
	}
	g.status.Store(&status{g.head, err})
	g.Metrics.BackupGroup(g.id, g.head.RestorableMS(), snapshotMS(g.head), g.head.HistoryComplete, g.head.Node == g.Node, err != nil)
}

// snapshotMS returns when a head's snapshot was taken, or 0.
func snapshotMS(h backup.Head) int64 {
	if h.Snapshot == nil {
		return 0
	}
	return h.Snapshot.RestorePointMS
}
