package shipper

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/node/backup"
)

const (
	// logEvery limits how often a group logs failures.
	logEvery = time.Minute
	// snapshotTakeover is how long a node may fail to upload a snapshot before another
	// takes over.
	snapshotTakeover = 30 * time.Second
	// maxWork limits group.work during an outage.
	maxWork = 128
)

// group is this node's knowledge of one Raft group's backup. The Run goroutine owns all
// fields that are not safe for concurrent use.
type group struct {
	*Config

	id      uint32
	offered atomic.Pointer[replica]
	status  atomic.Pointer[status]

	// replica is nil if this node only observes the group.
	replica *replica
	// voters is in the order of preference. rank is this node's index in it, or -1.
	voters []string
	rank   int
	// work has the entries up to scanned that must not wait and are not in the backup.
	work    []work
	scanned uint64

	// head is the newest known head, and changed is when it was first seen.
	head    backup.Head
	changed time.Time
	// watchedSince is when this node last became able to judge the uploading node.
	watchedSince time.Time
	// snapshotsFailing is when the head's node began to report failed snapshots.
	snapshotsFailing time.Time

	// tried is when this node last began an upload, and err is its result.
	tried time.Time
	err   error
	// checkpoint is not nil while one is being taken.
	checkpoint chan checkpoint
	// marked is when this node first ensured the marker in its current turn.
	marked time.Time
	// batchedFrom is the state of the node when the head's batched entries began.
	batchedFrom volume
	// ownSnapshotMS identifies the snapshot in the last head that this node wrote.
	ownSnapshotMS int64
	// modules is the set of required files that were found in the target.
	modules sync.Map
	// held is the oldest checkpoint that may still wait for such files, or nil.
	held       *heldCheckpoint
	background background

	// failingSince is zero after a success. logged is when a failure was last logged.
	failingSince, logged time.Time
}

type work struct {
	index uint64
	seen  time.Time
}

// status is an immutable copy of a group's state.
type status struct {
	head backup.Head
	err  error
}

// look updates what the group knows about its local replica.
func (g *group) look(ctx context.Context) {
	if offered := g.offered.Load(); offered != g.replica {
		g.stop()
		g.replica, g.work, g.scanned, g.held, g.background = offered, nil, 0, nil, background{}
	}
	if g.rank < 0 {
		g.watchedSince = time.Now()
	}
	if g.voters, g.rank = nil, -1; g.replica == nil {
		return
	}
	g.background.collect()
	g.forgetFutureRequests()
	_ = g.replica.use(ctx, func(_ context.Context, source Source) error { // the next look notices a withdrawal
		// One region's voters hold every group of an area, so this order needs few uploading nodes.
		g.voters = slices.SortedFunc(slices.Values(source.Voters()), func(a, b string) int {
			return cmp.Or(cmp.Compare(g.RegionOf(a), g.RegionOf(b)), cmp.Compare(a, b))
		})
		g.rank = slices.Index(g.voters, g.Node)
		g.findWork(source)
		return nil
	})
}

func (g *group) findWork(source Source) {
	applied := source.Applied()
	for index := applied; index > max(g.scanned, g.head.Index); index-- {
		var l raft.Log
		if source.Entry(index, &l) != nil || l.Type == raft.LogCommand && !source.CanWait(l.Data) {
			g.work = append(g.work[:min(len(g.work), maxWork-1)], work{index, time.Now()})
			break
		}
	}
	g.scanned = applied
}

// stop waits for the group's goroutines.
func (g *group) stop() {
	g.background.stop()
	if g.checkpoint != nil {
		<-g.checkpoint
		g.checkpoint = nil
	}
}

func (g *group) setHead(h backup.Head) {
	if h.Node == "" && g.head.Node != "" {
		g.Log.Warn("the backup is no longer in the target; starting a new one", "group", g.id)
	}
	if h.Node != g.head.Node || h.Serial != g.head.Serial || h.Position != g.head.Position {
		g.changed = time.Now()
	}
	if h.Node != g.head.Node || h.Failing != g.head.Failing {
		g.snapshotsFailing = time.Now()
	}
	if h.Node != g.Node {
		g.marked = time.Time{}
	}
	if h.Index < g.head.Index {
		g.scanned = 0
	}
	g.head = h
	g.forgetFutureRequests()
	g.work = slices.DeleteFunc(g.work, func(w work) bool { return w.index <= h.Index })
}

func (g *group) owns() bool { return g.rank >= 0 && g.head.Node == g.Node }

// preferred reports whether this node should replace the uploading node even if that one works.
func (g *group) preferred() bool {
	return g.rank >= 0 && g.background.done.snapshotErr == nil && (g.rank == 0 || g.rank < slices.Index(g.voters, g.head.Node))
}

// waited reports whether the uploading node and the voters before this one have had their
// chance to do something that is due after a period.
func (g *group) waited(since time.Time, period time.Duration) bool {
	return g.rank >= 0 && !g.owns() && g.elapsed(later(since, g.watchedSince), period+time.Duration(max(g.rank, 1))*grace)
}

// overdue reports whether the uploading node seems to have failed.
func (g *group) overdue(r request) bool {
	switch {
	case g.head.Node == "":
		return g.waited(g.changed, 0)
	case g.head.Failing == stepSnapshot && g.waited(g.snapshotsFailing, snapshotTakeover):
		return true
	case g.head.Waiting && g.head.Failing == "":
		return g.waited(g.changed, g.Interval)
	case len(g.work) > 0 && g.waited(g.work[0].seen, g.Interval):
		return true
	case g.requested(r):
		return g.waited(later(g.changed, r.seen), g.Interval)
	default:
		return g.waited(g.changed, g.idleEvery()+g.Interval)
	}
}

// requested reports whether `backup now` is waiting for the group.
func (g *group) requested(r request) bool {
	return snapshotMS(g.head) < r.atMS || g.head.CheckedMS < r.atMS
}

// hasNews reports whether a background task has a result that someone may be waiting for.
func (g *group) hasNews(r request) bool {
	next := g.head
	g.background.applyTo(&next, r, g.horizonMS())
	return snapshotMS(next) != snapshotMS(g.head) || next.HistoryComplete != g.head.HistoryComplete || next.Failing != g.head.Failing
}

// publish reports the group's state. It omits a failure that has lasted only a few
// seconds, because every election causes one.
func (g *group) publish(r request, nodeErr error) {
	err := cmp.Or(g.err, nodeErr)
	if g.owns() {
		err, g.ownSnapshotMS = cmp.Or(err, g.background.done.err), snapshotMS(g.head)
	} else if g.ownSnapshotMS == snapshotMS(g.head) {
		// Keep the alert pending while the upload moves between nodes that all fail.
		err = cmp.Or(err, g.background.done.snapshotErr)
	}
	switch {
	case err == nil:
		g.failingSince = time.Time{}
	case g.failingSince.IsZero():
		g.failingSince, err = time.Now(), nil
	case time.Since(g.failingSince) < 2*min(g.Interval, grace):
		err = nil
	case time.Since(g.logged) >= logEvery:
		g.logged = time.Now()
		g.Log.Warn("the backup is failing and will be retried", "group", g.id, "target", g.Writer.Store.String(), "error", err)
	}
	shown := g.head
	// The uploading node may have taken a snapshot before it saw the request.
	shown.HistoryComplete = shown.HistoryComplete && !g.requested(r) && !g.isFuture(snapshotMS(shown))
	g.status.Store(&status{shown, err})
	g.Metrics.BackupGroup(g.id, g.head.RestorableMS(), snapshotMS(g.head), g.head.HistoryComplete, g.head.Node == g.Node, err != nil)
}

// snapshotMS returns when a head's snapshot was taken, or 0.
func snapshotMS(h backup.Head) int64 {
	if h.Snapshot == nil {
		return 0
	}
	return h.Snapshot.RestorePointMS
}
