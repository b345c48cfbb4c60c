package strictraft

import (
	"errors"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
)

// A joining replica may have the name of an earlier member (PROTOCOL 43). Every
// configuration from before that member's removal counts its vote. Such a configuration
// survives on a voter that missed the removal, and the new replica has one itself while it
// copies the log.
//
// An empty replica therefore stores a floor before it participates: the latest log position
// among the quorum that it has polled, which is at or after every committed entry. It
// votes for no log that ends before the floor, not even its own, and follows no leader of
// an earlier term. This blocks no valid election, because the entry that gives the new
// replica its vote comes after the floor.
//
// The poll can yield too early a position, because an older build reports none and former
// voters may pass for current ones. So the leader's first request raises the floor too.

var (
	errBeforeFloor   = errors.New("the candidate's log ends before the position at which this replica joined")
	errDeposedLeader = errors.New("the leader's term ended before this replica joined")
)

// raiseFloor raises and persists the floor if this replica is empty.
func (g *Guard) raiseFloor(to logPosition) error {
	if g.raft.Load().LastIndex() > 0 {
		return nil
	}
	g.mu.Lock()
	if g.progress.floor().before(to) {
		g.progress.FloorTerm, g.progress.FloorIndex = to.term, to.index
	}
	g.dirty = true
	g.mu.Unlock()
	return g.persist()
}

// raiseFloorToLeader must succeed before Raft responds to a request. A leader starts
// replication at the end of its log, which includes the entry that added this replica, and
// sends earlier entries only after this replica has rejected that request.
func (g *Guard) raiseFloorToLeader(req *raft.AppendEntriesRequest) error {
	if g == nil || req.PrevLogEntry == 0 {
		return nil
	}
	return g.raiseFloor(logPosition{req.PrevLogTerm, req.PrevLogEntry})
}

// predatesFloor reports whether a voter's log and its record of this replica both end before
// the floor. The record then describes an earlier member, or this one before it had a vote.
// Mark.Since cannot show that while this replica replays old configurations, which reset it.
func (g *Guard) predatesFloor(voter logPosition, m Mark) bool {
	floor := g.floor()
	return voter.before(floor) && logPosition{m.LogTerm, m.Index}.before(floor)
}

func (t *progressTable) floor() logPosition { return logPosition{t.FloorTerm, t.FloorIndex} }

func (g *Guard) floor() logPosition {
	if g == nil {
		return logPosition{}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.progress.floor()
}

// mayVoteFor reports whether this replica may vote for a candidate with the given log. An
// empty replica never votes, because its floor may still be too early.
func (g *Guard) mayVoteFor(candidate logPosition) bool {
	return g == nil || g.raft.Load().LastIndex() > 0 && !candidate.before(g.floor())
}

// mayCampaign reports whether this replica's own log has reached the floor.
func (g *Guard) mayCampaign() bool {
	floor := g.floor()
	if floor.index == 0 {
		return true
	}
	if g.raft.Load() == nil {
		return false
	}
	_, last := g.own()
	return !last.before(floor)
}

// fromDeposedLeader reports whether a leader sent the request in a term before the floor's.
func (g *Guard) fromDeposedLeader(rpc raft.RPC) bool {
	switch c := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		return c.Term < g.floor().term
	case *raft.InstallSnapshotRequest:
		return c.Term < g.floor().term
	}
	return false
}

// postponeElections runs until the log has reached the floor. If the log so far names this
// replica as the sole voter, it needs no pre-vote, and each refused election would raise its
// term until no leader could reach it. An empty request that names no leader restarts the
// election timer instead. Safety does not depend on this; see Votes.Set.
func (t *Transport) postponeElections(r *raft.Raft) {
	for r.LastIndex() == 0 || !t.Guard.mayCampaign() {
		if slices.Equal(VotersOf(r), []string{t.Guard.node}) {
			header := raft.RPCHeader{ProtocolVersion: t.header.ProtocolVersion}
			t.pass(unanswered(&raft.AppendEntriesRequest{RPCHeader: header, Term: r.CurrentTerm()}))
		}
		if !wait.For(t.ctx, r.ReloadableConfig().HeartbeatTimeout/4) {
			return
		}
	}
}
