package strictraft

import (
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// After each failed request to a voter, the library backs off for up to 10 s, even if
// heartbeats succeed meanwhile. A voter that returns after minutes would get no
// entries for those 10 s, and the shard would stall if the other follower failed in
// that window. So after one failure, entries and snapshots for that voter block here
// until a heartbeat gets through, and the library's backoff never grows.

// leaderCheckEvery is how often a blocked request checks that this replica still leads
// and that the voter is still a member.
const leaderCheckEvery = time.Second

// IsHeartbeat recognizes a heartbeat by the same criteria as the library.
func IsHeartbeat(args *raft.AppendEntriesRequest) bool {
	return args.PrevLogEntry == 0 && args.PrevLogTerm == 0 && len(args.Entries) == 0 && args.LeaderCommitIndex == 0
}

// errDeposed fails a request from a term in which this replica no longer leads.
var errDeposed = errors.New("this replica is no longer the leader in the request's term")

// errRemoved fails a blocked request to a voter that was removed while it was down.
var errRemoved = errors.New("the peer is unreachable and no longer a member")

// prepare waits until a voter is reachable and then extends the request with more
// entries.
//
// Entries are read from the log concurrently with Raft's main loop. A new leader could
// overwrite the end of the log meanwhile, and the request would mix old and new
// entries, which violates log matching. A leader's own log only grows, so prepare
// checks after the last read that this replica still leads in the request's term.
func (t *Transport) prepare(id raft.ServerID, args *raft.AppendEntriesRequest) error {
	if err := t.await(id, args.Term); err != nil && !MixedCall {
		return err
	}
	if b := t.backlog.Load(); b != nil {
		t.addOpening(b, args)
		b.fill(args)
	}
	if err := t.withholdDemotion(id, args); err != nil || MixedCall {
		return err
	}
	return t.checkLeads(args.Term)
}

// await blocks until a voter is reachable. It fails if this replica no longer leads in
// term or the voter has been removed.
func (t *Transport) await(id raft.ServerID, term uint64) error {
	for {
		if err := t.checkLeads(term); err != nil {
			return err
		}
		t.mu.Lock()
		answered := t.silent[id]
		t.mu.Unlock()
		if answered == nil {
			return nil
		}
		if !t.member(id) {
			return errRemoved
		}
		check := time.NewTimer(leaderCheckEvery)
		select {
		case <-answered:
		case <-check.C:
		case <-t.stopped:
			check.Stop()
			return errDeposed
		}
		check.Stop()
	}
}

// member reports whether a replica is in the latest configuration. It returns true
// before Raft has started.
func (t *Transport) member(id raft.ServerID) bool {
	r := t.raft.Load()
	return r == nil || slices.ContainsFunc(r.GetConfiguration().Configuration().Servers, func(s raft.Server) bool { return s.ID == id })
}

// checkLeads returns errDeposed unless this replica leads in term.
func (t *Transport) checkLeads(term uint64) error {
	if leads := t.leads.Load(); leads == nil || !(*leads)(term) {
		return errDeposed
	}
	return nil
}

// note updates a voter's reachability from the result of a request.
func (t *Transport) note(id raft.ServerID, beat bool, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	answered := t.silent[id]
	switch {
	case err != nil && answered == nil && !beat:
		t.silent[id] = make(chan struct{})
	case err == nil && answered != nil:
		close(answered)
		delete(t.silent, id)
	}
}
