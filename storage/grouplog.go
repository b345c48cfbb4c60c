package storage

import "github.com/hashicorp/raft"

// GroupLog is the log and stable store of one Raft group. Stable values are durable
// when Set returns. Log writes are synchronous with LogBolt and asynchronous with
// LogSegments. With either kind, take a Ticket after a write and call Await to be sure
// that the write is durable.
type GroupLog interface {
	raft.LogStore
	raft.StableStore
	raft.MonotonicLogStore
	// Ticket returns a number that covers every StoreLogs and DeleteRange call that
	// has succeeded so far. It never decreases, even after truncation.
	Ticket() uint64
	// Await blocks until all writes covered by ticket are durable. It returns
	// ErrFailed if a write failed, or ErrClosed after Close or Abandon. The ticket
	// must come from Ticket.
	Await(ticket uint64) error
	// LogBytes returns the bytes appended since the log was last compacted or opened.
	// It is used to trigger snapshots.
	LogBytes() uint64
}

var _ GroupLog = (*Group)(nil)

// Ticket returns the number of calls that have changed the log.
func (g *Group) Ticket() uint64 { return g.tickets.Load() }

// Await never blocks, because this log issues tickets only for durable changes.
func (g *Group) Await(uint64) error { return g.store.readable() }

// LogBytes implements GroupLog.
func (g *Group) LogBytes() uint64 { return g.taken.Load() }
