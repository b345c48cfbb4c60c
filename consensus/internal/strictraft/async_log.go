package strictraft

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Tickets lets callers wait for fsync on a log whose writes return early. A ticket is
// a number that identifies all writes made so far. storage.GroupLog implements it.
type Tickets interface {
	// Ticket returns a number that covers all writes so far. It never decreases, even
	// if the log is truncated.
	Ticket() uint64
	// Await blocks until all writes up to ticket are durable, or returns the write
	// error.
	Await(ticket uint64) error
}

// This file lets the leader write its log in parallel with the followers, while still
// committing only durable entries (PROTOCOL 24). The library (v1.8.0, upstream 578)
// does these steps in sequence. The file can be deleted once TestHeld_Overlaps passes
// without it. Log writes return before fsync, and responses wait instead:
//
//   - A follower acknowledges entries only after its whole log is durable, including
//     earlier entries and truncations.
//   - The leader sees an acknowledgement only after its own log is durable up to the
//     point at which it sent the request.
//
// The library counts the leader's own log toward the quorum immediately. That is safe
// because a commit also needs a delayed acknowledgement, so a committed entry is
// durable on the leader and on a majority. Writes are synchronous if they contain a
// configuration change, or if the group has one voter and needs no acknowledgement.
// Heartbeats are never delayed.
//
// A failed write fails the request, and the replica accepts no more entries. A leader
// is immediately given another entry, which makes it step down.

// intercept delays the response to an incoming AppendEntries request until its entries
// are durable. It does so by replacing the request's response channel. Requests
// without entries are not delayed.
func (t *Transport) intercept(rpc raft.RPC, req *raft.AppendEntriesRequest) raft.RPC {
	if t.log == nil || len(req.Entries) == 0 {
		return rpc
	}
	answer, out := make(chan raft.RPCResponse, 1), rpc.RespChan
	rpc.RespChan = answer
	t.wg.Go(func() {
		var res raft.RPCResponse
		select {
		case res = <-answer:
		case <-t.ctx.Done():
			return
		}
		select {
		case out <- t.hold(res):
		case <-t.ctx.Done():
		}
	})
	return rpc
}

// hold delays a follower's successful response until its log is durable.
func (t *Transport) hold(res raft.RPCResponse) raft.RPCResponse {
	if a, ok := res.Response.(*raft.AppendEntriesResponse); !ok || !a.Success {
		return res
	}
	if err := t.log.Await(t.log.Ticket()); err != nil {
		return raft.RPCResponse{Error: err}
	}
	return res
}

// barrierTimeout limits how long a Barrier call waits for Raft to accept it.
const barrierTimeout = 2 * time.Second

// Log is a raft.LogStore whose writes return before fsync whenever that is safe. The
// library's goroutines call it.
type Log struct {
	raft.LogStore
	tickets Tickets
	// raft is set once Raft is running. Until then, every write waits for fsync.
	raft atomic.Pointer[raft.Raft]
	// failed holds the first write error, and onFail is called once with that error.
	// onFail may be read only after the raft field is set.
	failed atomic.Pointer[error]
	onFail func(error)
	// tail describes deleted entries that Raft still believes to exist
	// (stale_tail.go). It is set only between a snapshot installation and the next
	// stored entry.
	tail atomic.Pointer[tail]
}

// NewLog wraps logs. Every write waits for fsync until the Transport that uses the
// returned Log is started.
func NewLog(logs raft.LogStore, tickets Tickets) *Log { return &Log{LogStore: logs, tickets: tickets} }

// Ticket returns a number that identifies the writes made so far. Pass it to Await to
// wait until they are durable.
func (l *Log) Ticket() uint64 { return l.tickets.Ticket() }

// start enables asynchronous writes once Raft is running.
func (l *Log) start(r *raft.Raft, wg *sync.WaitGroup) {
	l.onFail = func(error) {
		// A barrier makes Raft write another entry to the failed log. That write
		// fails, so a leader steps down immediately instead of waiting for
		// acknowledgements.
		wg.Go(func() { r.Barrier(barrierTimeout) })
	}
	l.raft.Store(r)
}

// store writes entries to the underlying log. It waits for fsync unless mayReturn
// reports true.
func (l *Log) store(logs []*raft.Log) error {
	if err := l.failed.Load(); err != nil {
		return *err
	}
	if err := l.LogStore.StoreLogs(logs); err != nil {
		return err //nolint:wrapcheck // the store's own error
	}
	if l.mayReturn(logs) {
		return nil
	}
	return l.Await(l.Ticket())
}

// StoreLog is StoreLogs with one entry.
func (l *Log) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// mayReturn reports whether the write of these entries may return before fsync.
func (l *Log) mayReturn(logs []*raft.Log) bool {
	r := l.raft.Load()
	if r == nil {
		return false
	}
	for _, log := range logs {
		if log.Type == raft.LogConfiguration {
			return false
		}
	}
	voters := 0
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter {
			voters++
		}
	}
	return voters > 1
}

// Await blocks until all writes up to ticket are durable. It records the first error,
// after which the log accepts no more entries.
func (l *Log) Await(ticket uint64) error {
	if EarlyAcknowledgement {
		return nil
	}
	err := l.tickets.Await(ticket)
	if err == nil {
		return nil
	}
	err = fmt.Errorf("wait for the log's disk: %w", err)
	if l.failed.CompareAndSwap(nil, &err) && l.raft.Load() != nil {
		l.onFail(err)
	}
	return err
}

// IsMonotonic always returns true, so that hashicorp/raft deletes the whole log when
// it installs a snapshot. Otherwise it would keep old entries that may conflict with
// the snapshot. The replica would then reject the entries after the snapshot, and
// could replicate the old entries if it became the leader.
func (l *Log) IsMonotonic() bool { return true }
