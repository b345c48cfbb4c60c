package shipper

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/backup"
)

// uploader decides when this node uploads which groups. The Run goroutine owns it.
type uploader struct {
	view

	shipper *Shipper
	// readErr is the result of the last reads, and presenceErr that of announce.
	readErr, presenceErr error
	// began is the start of this tick, uploaded that of the last round's tick, and worked
	// that of the last one with work.
	began, uploaded, worked, announced time.Time
	written                            volume

	// bundle is the key bundle that was found in the target as keys at keysChecked.
	bundle      *backup.Keys
	keys        backup.Manifest
	keysChecked time.Time
}

// step runs once a tick.
func (u *uploader) step(ctx context.Context) {
	u.began = time.Now()
	u.groups, u.freshNodes, u.freshGroups = nil, map[string]bool{}, false
	for _, id := range u.Groups() {
		g := u.shipper.group(id)
		g.look(ctx)
		u.groups = append(u.groups, g)
	}
	if u.readErr == nil || u.elapsed(u.allRead, u.requestEvery()) {
		u.readErr = u.takeTurn(ctx)
	}
	if ctx.Err() != nil {
		return
	}
	for _, g := range u.groups {
		if u.readErr != nil {
			g.watchedSince = time.Now() // after an outage of the target, let the same node continue
		} else if g.owns() {
			// Start a task even after a failure, because retention may free a full target.
			g.startTask(ctx, u.request, u.ledgerTimeMS(g), u.shipper.snapshots)
		}
		g.publish(u.request, cmp.Or(u.readErr, u.presenceErr, u.checkShared(g)))
	}
}

// takeTurn uploads whatever is due. It returns only the failures of reads.
func (u *uploader) takeTurn(ctx context.Context) error {
	if err := u.observe(ctx); err != nil {
		return err
	}
	// An upload usually only seems overdue, because the last read of its head is old.
	if late := u.where(func(g *group) bool { return g.overdue(u.request) && u.isDue(g) }); len(late) > 0 {
		if err := u.readUploaders(ctx, late); err != nil {
			return err
		}
	}
	if mine := u.turns(); slices.ContainsFunc(mine, u.isDue) {
		err := u.readUploaders(ctx, mine)
		if err == nil && slices.ContainsFunc(u.turns(), func(g *group) bool { return !g.owns() }) {
			err = cmp.Or(u.readAll(ctx), u.readRequest(ctx))
		}
		if err != nil {
			return err
		}
	}
	mine := u.turns()
	for _, g := range u.where(func(g *group) bool { return !slices.Contains(mine, g) }) {
		g.err = nil
	}
	if slices.ContainsFunc(mine, u.isDue) {
		u.upload(ctx, mine)
	}
	u.announce(ctx)
	return nil
}

// observe makes the periodic reads.
func (u *uploader) observe(ctx context.Context) (err error) {
	asked := u.shipper.asked.Swap(false)
	switch {
	case asked || u.readErr != nil || u.elapsed(u.allRead, u.idleEvery()):
		err = u.readAll(ctx)
	case u.elapsed(u.uploadersRead, u.requestEvery()) && slices.ContainsFunc(u.groups, isStarting):
		err, u.uploadersRead = u.readUploaders(ctx, u.groups), time.Now()
	}
	if err == nil && (asked || slices.ContainsFunc(u.groups, (*group).owns) && u.elapsed(u.requestRead, u.requestEvery())) {
		err = u.readRequest(ctx)
	}
	return err
}

func isStarting(g *group) bool { return g.head.Snapshot == nil }

// turns returns the groups that this node should upload.
func (u *uploader) turns() []*group {
	failed := map[string]bool{}
	for _, g := range u.groups {
		failed[g.head.Node] = failed[g.head.Node] || g.overdue(u.request)
	}
	return u.where(func(g *group) bool {
		// A failed node's idle groups move with its busy ones.
		return g.owns() || g.preferred() || g.overdue(u.request) || failed[g.head.Node] && g.waited(g.changed, 0)
	})
}

// isDue reports whether a group whose turn it is needs a round of uploads now.
func (u *uploader) isDue(g *group) bool {
	switch {
	case !g.owns() || g.err != nil:
		return u.elapsed(g.tried, u.requestEvery())
	case g.hasNews(u.request):
		return true
	case len(g.work) > 0 || g.head.Waiting || g.requested(u.request) || !u.elapsed(u.worked, 2*u.Interval):
		// One more round follows the last work, so that a time just after it can be restored.
		return u.elapsed(u.uploaded, u.Interval)
	default:
		return u.elapsed(u.uploaded, u.idleEvery())
	}
}
