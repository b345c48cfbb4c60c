package strictraft

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Transport lies between the library and the transport to the other replicas.
//
// The library (v1.8.0) breaks some of Raft's promises. Each file that mends one opens
// with the fault, and may go once the library passes that file's test without it:
// heartbeat, candidate, rival, vote, shown, portion, install, overtaken, tail, pipeline, call,
// transfer. Transport also delays replies until the log is on disk (held.go), and keeps
// a replica out of the group until its Guard has opened (guard.go).
//
// mu guards silent and acked; feeding is the goroutine of receive, wg all others.
type Transport struct {
	raft.Transport
	preVote raft.WithPreVote
	// Guard is nil where every disk is trusted.
	Guard  *Guard
	logs   raft.LogStore
	log    *Log // whose disk answers wait for; nil where every write waits itself
	header raft.RPCHeader

	// These are set once the library runs. leads says whether this replica leads in a
	// term; without a backlog calls stay as they are.
	raft    atomic.Pointer[raft.Raft]
	leads   atomic.Pointer[func(term uint64) bool]
	backlog atomic.Pointer[backlog]

	// heard is the last heartbeat that was answered here, beats the one that raft's loop
	// has not been told of.
	heard atomic.Pointer[heartbeat]
	beats chan raft.RPC
	rpcs  chan raft.RPC

	portions portions
	// campaign is this replica's last one; nil before the first.
	campaign atomic.Pointer[campaign]
	// ineligible blocks campaigns (eligible.go).
	ineligible atomic.Bool

	ctx         context.Context
	cancel      context.CancelFunc
	stopping    sync.Once
	stopped     chan struct{}
	feeding, wg sync.WaitGroup
	ending      sync.Once
	endErr      error

	mu sync.Mutex
	// silent are the voters whose last call failed, each with a channel that is closed
	// when one is answered.
	silent map[raft.ServerID]chan struct{}
	acked  map[raft.ServerID]acknowledgement
}

// acknowledgement is how far a follower's log is known to be on its disk, by a leader in
// a term of its own.
type acknowledgement struct{ term, index uint64 }

// Config is what a transport is made of.
type Config struct {
	Node string
	// Voters are the configured ones; Join says that this replica was not founded with
	// them.
	Voters []string
	Join   bool
	// Transport is the one to the other replicas.
	Transport raft.Transport
	Logs      raft.LogStore
	// Log is Logs where answers wait for its disk, nil where every write does itself.
	Log *Log
	// Guard keeps a node out that lost what it promised; nil trusts every disk.
	Guard *GuardConfig
}

// New wraps the transport of a group. refuse is told once why this replica may not take
// part.
func New(c Config, refuse func(error)) (*Transport, error) {
	preVote, ok := c.Transport.(raft.WithPreVote)
	if !ok {
		return nil, fmt.Errorf("the transport %T has no pre-vote", c.Transport)
	}
	t := &Transport{
		Transport: c.Transport, preVote: preVote, logs: c.Logs, log: c.Log,
		header: raft.RPCHeader{
			ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(c.Node),
			Addr: c.Transport.EncodePeer(raft.ServerID(c.Node), c.Transport.LocalAddr()),
		},
		beats: make(chan raft.RPC, 1), rpcs: make(chan raft.RPC), stopped: make(chan struct{}),
		silent: map[raft.ServerID]chan struct{}{}, acked: map[raft.ServerID]acknowledgement{},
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

// Start begins once the library runs.
func (t *Transport) Start(r *raft.Raft, snaps raft.SnapshotStore) {
	t.raft.Store(r)
	// In this order: one that led, and whose term is still that one, led in it.
	leads := func(term uint64) bool { return r.State() == raft.Leader && r.CurrentTerm() == term }
	t.leads.Store(&leads)
	t.backlog.Store(&backlog{t.logs, r.LastIndex})
	if t.log != nil {
		t.log.start(r, &t.wg)
	}
	if t.Guard != nil {
		t.Guard.start(r, snaps)
	}
	if !BesideLoop {
		t.Transport.SetHeartbeatHandler(t.beat)
	}
	t.feeding.Go(t.receive)
}

// Consumer gives raft the calls of others.
func (t *Transport) Consumer() <-chan raft.RPC { return t.rpcs }

// receive brings the calls of others to raft, in order.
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
			rpc.Command = t.behindSnapshot(t.portion(shown(req)))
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
		if !t.pass(rpc) {
			return
		}
	}
}

// unanswered is a call to raft whose answer nobody waits for.
func unanswered(command *raft.AppendEntriesRequest) raft.RPC {
	return raft.RPC{Command: command, RespChan: make(chan raft.RPCResponse, 1)}
}

// admit says whether a call may reach raft; where not, it is answered.
func (t *Transport) admit(rpc raft.RPC) bool { return t.Guard == nil || t.Guard.admit(rpc) }

// pass hands raft a call; false once this transport ends.
func (t *Transport) pass(rpc raft.RPC) bool {
	select {
	case t.rpcs <- rpc:
		return true
	case <-t.ctx.Done():
		return false
	}
}

// AppendEntries sends one call.
func (t *Transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	beat := IsHeartbeat(args)
	if beat {
		t.keepTime()
	} else if err := t.prepare(id, args); err != nil {
		return err
	}
	ticket := t.ticket()
	err := t.Transport.AppendEntries(id, target, args, resp)
	t.note(id, beat, err)
	if err != nil {
		return err //nolint:wrapcheck // the library's own error goes back to it
	}
	return t.answered(id, args, resp, ticket)
}

// answered takes in a voter's answer, and returns once the library may have it.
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

// ticket is that of this replica's log at the moment.
func (t *Transport) ticket() uint64 {
	if t.log == nil {
		return 0
	}
	return t.log.Ticket()
}

// acknowledge keeps how far a follower is. A late answer takes nothing back: on an idle shard
// no later one would come. A node that joins again acknowledges the entry that adds it, which
// lies behind all that it had before.
func (t *Transport) acknowledge(id raft.ServerID, a acknowledgement) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if known := t.acked[id]; a.term > known.term || a.term == known.term && a.index > known.index {
		t.acked[id] = a
	}
}

// Acknowledged is how far a follower said in a term that its log is on its disk, whatever
// this leader's own disk does; 0 for none.
func (t *Transport) Acknowledged(id raft.ServerID, term uint64) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if a := t.acked[id]; a.term == term {
		return a.index
	}
	return 0
}

// InstallSnapshot sends a snapshot.
func (t *Transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	if err := t.await(id, args.Term); err != nil {
		return err
	}
	err := t.Transport.InstallSnapshot(id, target, args, resp, data)
	t.note(id, false, err)
	if err == nil && resp.Success {
		t.acknowledge(id, acknowledgement{args.Term, args.LastLogIndex})
		if t.Guard != nil {
			t.Guard.recordProgress(string(id), resp.Term, logPosition{args.LastLogTerm, args.LastLogIndex})
		}
	}
	return err //nolint:wrapcheck // the library's own error goes back to it
}

var errShut = errors.New("this replica has not heard yet what a majority remembers of it")

// RequestVote asks a voter for its vote.
func (t *Transport) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	err := t.Transport.RequestVote(id, target, args, resp)
	if err == nil && t.Guard != nil {
		t.Guard.recordProgress(string(id), resp.Term, logPosition{})
	}
	return err //nolint:wrapcheck // the library's own error goes back to it
}

// RequestPreVote asks a voter whether it would give its vote. Nobody stands for election
// before that but on another's word (TimeoutNow), which a shut guard refuses.
func (t *Transport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if t.Guard != nil && !t.Guard.opened.Load() {
		return errShut
	}
	if !t.Eligible() {
		return errIneligible
	}
	c := t.campaigns(args)
	err := t.preVote.RequestPreVote(id, target, args, resp)
	if err != nil || !resp.Granted {
		c.lost.Store(id, nil)
	}
	return err //nolint:wrapcheck // the library's own error goes back to it
}

// Stop ends all calls, those that wait for a silent voter too. The library (v1.8.0,
// upstream 585) is to be shut down next: it waits for a snapshot that is on its way to or
// from this replica, however long that takes, and closes its transport only behind that.
func (t *Transport) Stop() {
	t.stopping.Do(func() {
		close(t.stopped)
		t.wg.Go(func() { _ = t.end() })
	})
}

// end closes the transport below, where it can be closed.
func (t *Transport) end() error {
	t.ending.Do(func() {
		if inner, ok := t.Transport.(raft.WithClose); ok {
			t.endErr = inner.Close()
		}
	})
	return t.endErr
}

// Close ends the transport below and waits for what was started.
func (t *Transport) Close() error {
	t.Stop()
	t.cancel()
	t.feeding.Wait() // nobody asks the guard any more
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
