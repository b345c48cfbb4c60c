package shardsim

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
)

// repairLimit is how long a node may take to repair its corrupt journal segments.
const repairLimit = 10 * time.Second

// rot stops a node, flips one bit in its files and restarts it. If the bit is in a
// journal, the node repairs the journal from its peers. If the node cannot start
// because its Raft log, votes or snapshots are corrupt, it rejoins as a new member.
func (c *Cluster) rot(f Fault, m *member) error {
	if err := c.stop(m); err != nil {
		return err
	}
	file := m.files.Flip(m.crashes)
	if err := c.wait(f.Hold / 2); err != nil {
		return err
	}
	c.rebuilt.Store(true)
	defer c.rebuilt.Store(false)
	m.mayReplace = strings.HasPrefix(file, snapshotFolder)
	defer func() { m.mayReplace = false }()
	err := c.start(m)
	switch {
	case err == nil:
		if err = c.awaitRejoin(m); err == nil {
			err = c.repairJournals(m)
		}
	case storage.IsDamage(err), strings.HasPrefix(file, snapshotFolder):
		err = c.replace(m)
	}
	if err != nil {
		return fmt.Errorf("one bit of %s has changed: %w", file, err)
	}
	return nil
}

// repairJournals verifies a node's journals and waits until it has replaced the corrupt
// segments.
func (c *Cluster) repairJournals(m *member) error {
	ctx, cancel := context.WithTimeout(context.Background(), repairLimit)
	defer cancel()
	l := c.incarnationOf(m)
	for _, journal := range l.journals {
		err := journal.Verify(ctx, context.Context.Err)
		for err != nil && pause(pollInterval, ctx.Done()) {
			err = journal.Verify(ctx, context.Context.Err)
		}
		if err != nil && l.fatals() == nil {
			return err
		}
	}
	return nil
}

// awaitHistory waits while a journal is fetching old segments. It gives up if the journal
// makes no progress for recoveryLimit, and the caller then finds the gap.
func awaitHistory(journal *journal.Journal) {
	missing, progressed := journal.Unavailable().Count(), time.Now()
	for missing > 0 && time.Since(progressed) < recoveryLimit && pause(pollInterval, nil) {
		if left := journal.Unavailable().Count(); left < missing {
			missing, progressed = left, time.Now()
		}
	}
}
