package consensus

import (
	"cmp"
	"time"

	"github.com/edgereel/edgereel/consensus/internal/busy"
)

// slowestVisitBytesPerSecond is the lowest expected rate of scanning a shard's state.
// It gives a large shard more time before it counts as stalled. The Activate and
// NewEpoch operations may scan the whole state, and restarting the node would only
// begin that scan again.
const slowestVisitBytesPerSecond = 4 << 20

// Stalled returns an error if this replica is stuck applying, journaling or preparing an
// entry. It does not take the shard's lock, so it is safe to call from a liveness probe.
//
// A replica that is idle, has no quorum, replays a long log, or restores a snapshot and
// fetches its journal is not stalled.
func (g *Group) Stalled() error { return g.machine.stalled() }

func (m *machine) stalled() error {
	now := m.cfg.Now()
	limit := busy.Limit + time.Duration(m.imageBytes.Load()/slowestVisitBytesPerSecond)*time.Second
	return cmp.Or(m.applying.Check("apply loop", now, limit), m.preparing.Check("proposer", now, limit))
}
