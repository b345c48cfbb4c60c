package shipper

import (
	"cmp"
	"context"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/backup"
)

// This file protects the backup from wrong dates. Cluster time is wrong only if most voters' clocks
// are, but up to v0.5.0 a node dated its uploads by its host's clock alone.

// horizonMS returns the latest date that an object can have unless a wrong clock gave it.
func (c *Config) horizonMS() int64 { return c.Now().Add(consensus.MaxClockDrift).UnixMilli() }

func (c *Config) isFuture(atMS int64) bool { return atMS > c.horizonMS() }

// supersedes reports whether a snapshot replaces a head's, which may be nil.
func supersedes(next, current *backup.Manifest, horizonMS int64) bool {
	if current == nil {
		return true
	}
	if future := current.RestorePointMS > horizonMS; next.Index == current.Index && future != (next.RestorePointMS > horizonMS) {
		return future
	}
	return next.Name > current.Name
}

// pruneMisdated deletes a snapshot with a future date once the stored head names another of the same
// state. If the state has changed, a restore may need both, and the retention deletes it later.
func (t *task) pruneMisdated(ctx context.Context) (err error) {
	switch {
	case t.published == nil:
	case t.isFuture(t.published.RestorePointMS):
		t.misdated = true
	case t.misdated:
		t.misdated = false // a remaining copy is harmless, so a failure is not retried
		err = t.Writer.PruneFutureCopies(ctx, *t.published, t.horizonMS())
	}
	return err
}

// forgetFutureRequests drops the record of a `backup now` with a future date, which would
// otherwise count as the answer to every request until then.
func (g *group) forgetFutureRequests() {
	r := &g.background.done.repair
	for _, atMS := range []*int64{&g.head.CheckedMS, &r.requestMS, &r.checkedMS} {
		if g.isFuture(*atMS) {
			*atMS = 0
		}
	}
}

// ledgerTimeMS returns the shard time that limits a group's pruning, or backup.Latest if there is
// none. A running shard ignores even a jump of all clocks. The registry follows the slowest shard.
func (v *view) ledgerTimeMS(of *group) int64 {
	if of.id != backup.Registry {
		return of.head.ToMS
	}
	timeMS := backup.Latest
	for _, g := range v.groups {
		if g != of {
			timeMS = min(timeMS, cmp.Or(g.head.ToMS, backup.Latest))
		}
	}
	return timeMS
}
