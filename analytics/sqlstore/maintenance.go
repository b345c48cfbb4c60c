package sqlstore

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

const (
	// maintenanceIntervalMS is in the ledger's time. Every business day ends at a multiple of it.
	maintenanceIntervalMS = hourMS / 4
	maintenanceTimeout    = 5 * time.Minute
)

// maintenance is the work that follows a batch, in steps so that no shard waits long.
type maintenance struct {
	due, running atomic.Bool
	// prunedBefore belongs to the goroutine that has set running.
	prunedBefore string
}

// maintain takes a step, unless nothing is due or another shard is taking one. A failure does not
// fail the batch, because reports are correct without this work.
func (s *Store) maintain(ctx context.Context) {
	m := &s.maintenance
	if !m.due.Load() || !m.running.CompareAndSwap(false, true) {
		return
	}
	defer m.running.Store(false)
	m.due.Store(false)
	step, cancel := context.WithTimeout(ctx, maintenanceTimeout)
	defer cancel()
	counted, countErr := s.countPeriod(step)
	pruned, pruneErr := s.prune(step)
	if counted && countErr == nil || pruned && pruneErr == nil {
		m.due.Store(true)
	}
	if err := errors.Join(countErr, pruneErr); err != nil && ctx.Err() == nil {
		s.cfg.Logger.WarnContext(ctx, "the maintenance of the report database is postponed by up to 15 minutes", "error", err)
	}
}
