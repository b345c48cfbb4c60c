package storage

import "github.com/hashicorp/raft"

// GroupLog is the log and stable store of one Raft group. Stable values are durable
// when Set returns. Log writes are synchronous with LogBolt and asynchronous with
// LogSegments. With either kind, call Await(Ticket()) after a write to wait until the
// write is durable.
type GroupLog interface {
	raft.LogStore
	raft.StableStore
	raft.MonotonicLogStore
	// Ticket returns the current position in the sequence of log writes. Pass it to
	// Await to wait for every StoreLogs and DeleteRange call that has succeeded so
	// far. It never decreases, even after truncation.
	Ticket() uint64
	// Await blocks until all writes made before Ticket returned ticket are durable. It
	// returns ErrFailed if a write failed, or ErrClosed after Close or Abandon. The
	// argument must be a result of Ticket.
	Await(ticket uint64) error
}

var _ GroupLog = (*Group)(nil)

// Ticket returns the number of calls that have changed the log.
func (g *Group) Ticket() uint64 { return g.tickets.Load() }

// Await implements GroupLog. It never blocks, because writes to this log are already
// durable when they return.
func (g *Group) Await(uint64) error { return g.store.readable() }
