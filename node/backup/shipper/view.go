package shipper

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/node/backup"
)

// view is what this node last read in the target.
type view struct {
	*Config

	groups []*group
	// heads has an entry for each node that has written to the target.
	heads   map[string]backup.Heads
	request request
	// freshNodes and freshGroups have the files that were read in this tick.
	freshNodes  map[string]bool
	freshGroups bool
	// The times of the last listing of the nodes and of the last reads.
	listed, allRead, uploadersRead, requestRead time.Time
}

// request is the last `backup now`.
type request struct {
	atMS int64
	seen time.Time
}

// readAll reads the heads of all nodes.
func (v *view) readAll(ctx context.Context) error {
	nodes := slices.AppendSeq([]string{v.Node}, maps.Keys(v.heads))
	for _, g := range v.groups {
		nodes = slices.Concat(nodes, g.voters, v.VotersOf(g.id))
	}
	v.allRead = time.Now()
	return v.read(ctx, nodes)
}

// readUploaders reads the heads of the nodes that upload some groups, and of those that may
// have taken these groups from this node.
func (v *view) readUploaders(ctx context.Context, groups []*group) error {
	var nodes []string
	for _, g := range groups {
		if g.head.Serial > 0 {
			nodes = append(nodes, g.head.Node)
		}
		if g.owns() && g.head.Failing == "" {
			nodes = append(nodes, g.voters[:g.rank]...)
		} else if g.owns() {
			nodes = append(nodes, g.voters...)
		}
	}
	return v.read(ctx, nodes)
}

// read reads some nodes' heads, and updates the groups. A missing or corrupt head counts
// as an empty backup.
func (v *view) read(ctx context.Context, nodes []string) error {
	if err := v.readNodes(ctx, nodes); err != nil {
		return err
	}
	var marked atomic.Bool
	if !v.freshGroups {
		v.freshGroups = true
		if err := each(v.groups, func(_ int, g *group) error { return v.readOwnHead(ctx, g, &marked) }); err != nil {
			return err
		}
	}
	// The newest head may be that of a node that has left the cluster.
	if marked.Load() || v.listed.IsZero() {
		nodes, err := v.Writer.Nodes(ctx)
		clear(v.freshNodes) // the heads may have been read before the marker was written
		if err = cmp.Or(err, v.readNodes(ctx, nodes)); err != nil {
			return err
		}
		v.listed = time.Now()
	}
	for _, g := range v.groups {
		if h := v.newest(g.id); h.Serial > 0 || g.head.Serial > 0 {
			g.setHead(h)
		}
	}
	return nil
}

// readOwnHead reads the head of a group that may still be in format 1.
func (v *view) readOwnHead(ctx context.Context, g *group, anyMarked *atomic.Bool) error {
	if v.newest(g.id).Serial > 0 {
		return nil
	}
	switch h, marked, err := v.Writer.OwnHead(ctx, g.id); {
	case marked:
		anyMarked.Store(true)
	case err == nil || backup.IsDamage(err):
		g.setHead(h)
	default:
		return err
	}
	return nil
}

func (v *view) readNodes(ctx context.Context, nodes []string) error {
	nodes = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(nodes))), func(node string) bool { return v.freshNodes[node] })
	found := make([]backup.Heads, len(nodes))
	err := each(nodes, func(i int, node string) (err error) {
		if found[i], err = v.Writer.HeadsOf(ctx, node); backup.IsDamage(err) {
			// The file fails every restore, and its node may never replace it.
			v.Log.Warn("deleting corrupt heads from the backup", "error", err)
			return v.Writer.Store.Delete(ctx, v.Writer.HeadsName(node))
		}
		return err
	})
	if err != nil {
		return err
	}
	lost := false
	for i, node := range nodes {
		lost = lost || found[i] == nil && v.heads[node] != nil
		if v.heads[node], v.freshNodes[node] = found[i], true; found[i] == nil {
			delete(v.heads, node)
		}
	}
	if lost { // the other files may be gone too
		return v.readNodes(ctx, slices.Collect(maps.Keys(v.heads)))
	}
	return nil
}

func (v *view) newest(group uint32) (newest backup.Head) {
	for _, heads := range v.heads {
		if heads[group].Supersedes(newest) {
			newest = heads[group]
		}
	}
	return newest
}

func (v *view) readRequest(ctx context.Context) error {
	v.requestRead = time.Now()
	atMS, err := v.Writer.Requested(ctx)
	if v.isFuture(v.request.atMS) { // no snapshot could satisfy it
		v.request = request{}
	}
	if err == nil && atMS != v.request.atMS && atMS <= v.Now().UnixMilli() {
		v.request = request{atMS, time.Now()}
	}
	return err
}

// where returns the groups that match.
func (v *view) where(match func(*group) bool) []*group {
	return slices.DeleteFunc(slices.Clone(v.groups), func(g *group) bool { return !match(g) })
}

// each calls f for all items at once, and returns the first error.
func each[T any](items []T, f func(i int, item T) error) error {
	errs := make([]error, len(items))
	var running sync.WaitGroup
	for i, item := range items {
		running.Go(func() { errs[i] = f(i, item) })
	}
	running.Wait()
	return cmp.Or(errs...)
}
