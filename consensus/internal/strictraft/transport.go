package strictraft

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Transport wraps a raft.Transport with this package's workarounds. It also delays
// responses until the log is durable (async_log.go), and keeps a starting replica out
// of the group until a majority confirms that it has lost no state (guard.go).
//
// mu guards the maps. feeding tracks the receive goroutine, and wg tracks all other
// goroutines.
type Transport struct {
	raft.Transport
	preVote raft.WithPreVote
	// Guard is nil if the check for lost state is disabled.
	Guard *Guard
	logs  raft.LogStore
	log   *Log // responses wait for its fsync; nil if writes are synchronous
	// reserved is the lock of ReserveLog.
	reserved chan struct{}
	header   raft.RPCHeader
	lease    time.Duration

	// These fields are nil until Start is called. leads reports whether this replica
	// leads in a term. backlog adds entries to the requests for lagging followers.
	raft    atomic.Pointer[raft.Raft]
	leads   atomic.Pointer[func(term uint64) bool]
	backlog atomic.Pointer[backlog]

	// heard is the last heartbeat that the transport acknowledged on Raft's behalf
	// (heartbeat.go). beats holds a heartbeat that has yet to be forwarded to Raft's
	// main loop.
	heard atomic.Pointer[heartbeat]
	beats chan raft.RPC
	rpcs  chan raft.RPC

	// Settings is held while Raft's reloadable settings are read and changed.
	Settings sync.Mutex

	portions portions
	// campaign is the latest pre-vote round, or nil.
	campaign atomic.Pointer[campaign]
	// opening is the term of the last ExpectOpening.
	opening atomic.Uint64
	// ineligible keeps this replica from starting elections (eligible.go).
	ineligible atomic.Bool

	ctx         context.Context
	cancel      context.CancelFunc
	stopping    sync.Once
	stopped     chan struct{}
	feeding, wg sync.WaitGroup
	ending      sync.Once
	endErr      error

	mu sync.Mutex
	// silent maps each voter whose last request failed to a channel that is closed on
	// the next success.
	silent map[raft.ServerID]chan struct{}
	acked  map[raft.ServerID]acknowledgement

	nextHeartbeats map[raft.ServerID]nextHeartbeat
	catchUps       map[raft.ServerID]catchUp
}

// acknowledgement is the last index that a follower has acknowledged as durable, with
// the leader's term at that time.
type acknowledgement struct{ term, index uint64 }

// Config configures a Transport.
type Config struct {
	Node string
	// Voters are the configured voters. Join is true if this replica joins an existing
	// group.
	Voters []string
	Join   bool
	// Transport is the underlying network transport.
	Transport raft.Transport
	Logs      raft.LogStore
	// Log is the same store as Logs if its writes are asynchronous, and nil otherwise.
	Log *Log
	// Guard configures the check for lost state. If nil, the check is disabled.
	Guard *GuardConfig
	// Lease is the shortest leader lease. If set, it limits the pause between heartbeats.
	Lease time.Duration
}

// New wraps a group's transport. refuse is called once if this replica has lost
// durable state and must stay out of the group (see Guard).
func New(c Config, refuse func(error)) (*Transport, error) {
	preVote, ok := c.Transport.(raft.WithPreVote)
	if !ok {
		return nil, fmt.Errorf("the transport %T has no pre-vote", c.Transport)
	}
	t := &Transport{
		Transport: c.Transport, preVote: preVote, logs: c.Logs, log: c.Log, lease: c.Lease,
		header: raft.RPCHeader{
			ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(c.Node),
			Addr: c.Transport.EncodePeer(raft.ServerID(c.Node), c.Transport.LocalAddr()),
		},
		reserved: make(chan struct{}, 1), beats: make(chan raft.RPC, 1), rpcs: make(chan raft.RPC), stopped: make(chan struct{}),
		silent: map[raft.ServerID]chan struct{}{}, acked: map[raft.ServerID]acknowledgement{},
		nextHeartbeats: map[raft.ServerID]nextHeartbeat{}, catchUps: map[raft.ServerID]catchUp{},
	}
	if c.Guard != nil {
		var err error
		if t.Guard, err = newGuard(*c.Guard, &c, refuse); err != nil {
			return nil, err
		}
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	return t, nil
}

// Start begins delivering requests. Call it once Raft is running.
func (t *Transport) Start(r *raft.Raft, snaps raft.SnapshotStore) {
	t.raft.Store(r)
	// The two reads are not atomic, so read the role before the term. Terms only
	// increase, so a matching term then shows that the role was not from a later term.
	leads := func(term uint64) bool { return r.State() == raft.Leader && r.CurrentTerm() == term }
	t.leads.Store(&leads)
	t.backlog.Store(&backlog{t.logs, r.LastIndex})
	if t.log != nil {
		t.log.start(r, &t.wg)
	}
	if t.Guard != nil {
		t.Guard.start(r, snaps)
		t.feeding.Go(func() { t.postponeElections(r) })
	}
	if !BesideLoop {
		t.Transport.SetHeartbeatHandler(t.beat)
		if b, ok := t.Transport.(batcher); ok {
			b.AcceptBatchedHeartbeats(t.acknowledgeHeartbeat)
		}
	}
	t.feeding.Go(t.receive)
}

// Consumer returns the channel on which Raft receives requests.
func (t *Transport) Consumer() <-chan raft.RPC { return t.rpcs }

// receive applies the workarounds to incoming requests and passes them to Raft in
// order.
func (t *Transport) receive() {
	for {
		var rpc raft.RPC
		select {
		case rpc = <-t.beats:
			if !t.tell(rpc) {
				return
			}
			if more := t.next(); more != nil && !t.tell(unanswered(more)) {
				return
			}
			continue
		case rpc = <-t.Transport.Consumer():
			if !t.admit(rpc) {
				continue
			}
		case <-t.ctx.Done():
			return
		}
		switch req := rpc.Command.(type) {
		case *raft.AppendEntriesRequest:
			if err := t.Guard.raiseFloorToLeader(req); err != nil {
				rpc.Respond(nil, err)
				continue
			}
			rpc.Command = t.afterSnapshot(t.portion(capCommitIndex(req)))
			rpc = t.intercept(rpc, req)
		case *raft.InstallSnapshotRequest:
			rpc = t.install(rpc, req)
		case *raft.TimeoutNowRequest:
			if !t.Eligible() {
				rpc.Respond(nil, errIneligible)
				continue
			}
		case *raft.RequestPreVoteRequest:
			if t.outranks(req) {
				t.refusePreVote(rpc, req)
				continue
			}
		}
		if t.screenCandidate(&rpc) && !t.pass(rpc) {
			return
		}
	}
}

// unanswered wraps a request whose response is discarded.
func unanswered(command *raft.AppendEntriesRequest) raft.RPC {
	return raft.RPC{Command: command, RespChan: make(chan raft.RPCResponse, 1)}
}

// admit reports whether a request may reach Raft. If not, it responds with an error.
func (t *Transport) admit(rpc raft.RPC) bool { return t.Guard == nil || t.Guard.admit(rpc) }

// pass delivers a request to Raft. It returns false if the transport is closed.
func (t *Transport) pass(rpc raft.RPC) bool {
	select {
	case t.rpcs <- rpc:
		return true
	case <-t.ctx.Done():
		return false
	}
}

// AppendEntries sends entries or a heartbeat to a follower and waits for the response.
func (t *Transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if IsHeartbeat(args) {
		return t.sendHeartbeat(id, target, args, resp)
	}
	if err := t.prepare(id, args); err != nil {
		return err
	}
	ticket := t.ticket()
	err := t.Transport.AppendEntries(id, target, args, resp)
	t.note(id, false, err)
	if err != nil {
		return err //nolint:wrapcheck // the library's own error goes back to it
	}
	return t.answered(id, args, resp, ticket)
}

// answered records a voter's response. If the response acknowledges entries, answered
// waits until the leader's own copy is durable too. ticket identifies the local writes
// made before the request was sent.
func (t *Transport) answered(id raft.ServerID, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse, ticket uint64) error {
	if t.Guard != nil {
		t.Guard.answered(id, args, resp)
	}
	if len(args.Entries) == 0 || !resp.Success {
		return nil
	}
	t.acknowledge(id, acknowledgement{args.Term, args.Entries[len(args.Entries)-1].Index})
	if t.log == nil {
		return nil
	}
	return t.log.Await(ticket)
}

// ticket returns a number that identifies the local log writes so far, for use with
// Log.Await. It returns 0 if writes are synchronous.
func (t *Transport) ticket() uint64 {
	if t.log == nil {
		return 0
	}
	return t.log.Ticket()
}

// acknowledge records a follower's progress. A response that arrives out of order
// never lowers the recorded index, because on an idle shard no further response would
// raise it again.
//
// The index needs no reset when a node is removed and rejoins. The entry that adds the
// node again has a higher index than anything that it acknowledged before.
func (t *Transport) acknowledge(id raft.ServerID, a acknowledgement) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if known := t.acked[id]; a.term > known.term || a.term == known.term && a.index > known.index {
		t.acked[id] = a
	}
}

// Acknowledged returns the last index that a follower acknowledged in term, or 0. It
// does not wait for the leader's own disk.
func (t *Transport) Acknowledged(id raft.ServerID, term uint64) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if a := t.acked[id]; a.term == term {
		return a.index
	}
	return 0
}

var errShut = errors.New("this replica has not yet verified its state with a majority of the voters")

// RequestVote asks a voter for its vote.
func (t *Transport) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	err := t.Transport.RequestVote(id, target, args, resp)
	t.note(id, true, err) // a failure in an earlier term must not hold back the first entries
	if err == nil && t.Guard != nil {
		t.Guard.recordProgress(string(id), resp.Term, logPosition{})
	}
	return err //nolint:wrapcheck // the library's own error goes back to it
}

// RequestPreVote sends a pre-vote request. It fails if this replica is not eligible to
// lead or has not yet confirmed that it lost no state. Such a replica cannot start an
// election at all, because the only other trigger is TimeoutNow, which receive rejects
// in the same cases.
func (t *Transport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if t.Guard != nil && !t.Guard.opened.Load() {
		return errShut
	}
	if !t.Eligible() {
		return errIneligible
	}
	if !t.Guard.mayCampaign() {
		return errBeforeFloor
	}
	c := t.campaigns(args)
	err := t.preVote.RequestPreVote(id, target, args, resp)
	if err != nil || !resp.Granted {
		c.lost.Store(id, nil)
	}
	return err //nolint:wrapcheck // the library's own error goes back to it
}

// Stop aborts all requests, including those blocked on an unreachable voter. Call it
// before shutting down Raft. The library (v1.8.0, upstream 585) waits indefinitely for
// a snapshot transfer before it closes the transport.
func (t *Transport) Stop() {
	t.stopping.Do(func() {
		close(t.stopped)
		t.wg.Go(func() { _ = t.end() })
	})
}

// end closes the underlying transport if it supports closing.
func (t *Transport) end() error {
	t.ending.Do(func() {
		if inner, ok := t.Transport.(raft.WithClose); ok {
			t.endErr = inner.Close()
		}
	})
	return t.endErr
}

// Close closes the underlying transport and waits for all goroutines.
func (t *Transport) Close() error {
	t.Stop()
	t.cancel()
	t.feeding.Wait() // receive no longer calls the guard after this
	if t.Guard != nil {
		t.Guard.cancel()
	}
	err := t.end()
	t.wg.Wait()
	if t.Guard != nil {
		t.Guard.wg.Wait()
	}
	return err //nolint:wrapcheck // the transport's own error
}
