package consensus

import (
	"sync/atomic"
	"time"
)

const (
	// busyOps is the number of operations in flight from which a node is busy.
	busyOps = 4
	// busyFor is how long a node stays busy. It bridges the pauses between time slots.
	busyFor = 2 * maxSlot
)

// Load counts the operations that all shards of a node have in flight. A node with many shards can
// be busy although each of them has only one operation at a time. The zero value is ready to use.
type Load struct {
	ops       atomic.Int64
	busyUntil atomic.Pointer[time.Time]
}

func (l *Load) sent(ops int) {
	if l.ops.Add(int64(ops)) >= busyOps {
		l.busyUntil.Store(new(time.Now().Add(busyFor)))
	}
}

func (l *Load) resolved(ops int) { l.ops.Add(-int64(ops)) }

func (l *Load) busy() bool {
	until := l.busyUntil.Load()
	return until != nil && time.Now().Before(*until)
}
