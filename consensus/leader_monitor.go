package consensus

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
)

// leaderMonitor is the goroutine that reacts to a silent leader. It owns all its
// fields except the channels and adaptive, and it alone chooses Raft's timeouts.
//
// A Raft follower checks for silence at random times, so it needs one to three
// heartbeat timeouts to notice, and denies votes until then. The monitor instead
// triggers that check at a fixed time, which differs for each voter. When a voter asks
// for votes, the voters before it have already given up on the leader and can grant
// them, and no two voters start an election at once.
type leaderMonitor struct {
	group     *Group
	raftInput injector // nil disables early elections
	nudge     chan struct{}
	times     chan Timing
	// adaptive is set if the timeouts follow the round trips instead of being configured.
	adaptive atomic.Bool

	// looked is the time of the last contact with the leader, as of the last call to
	// triggerCheck. It ensures that each period of silence triggers only one check.
	looked time.Time
	timing Timing
	// election saves the normal election timeout while it is extended.
	election time.Duration
}

func newLeaderMonitor(g *Group, transport raft.Transport) *leaderMonitor {
	l := &leaderMonitor{group: g, nudge: make(chan struct{}, 1), times: make(chan Timing, 1)}
	if input, ok := transport.(injector); ok && g.cfg.Witness != nil {
		l.raftInput = input
	}
	return l
}

// Suspect signals that there may be new evidence that a node's process has exited. It
// does not block.
func (g *Group) Suspect(node string) {
	if node == g.Leader() {
		select {
		case g.leaderMonitor.nudge <- struct{}{}:
		default:
		}
	}
}

// Heartbeat returns the current heartbeat timeout, ignoring any temporary extension by
// the monitor.
func (g *Group) Heartbeat() time.Duration {
	if usual := g.usual.Load(); usual != 0 {
		return time.Duration(usual)
	}
	g.transport.Settings.Lock()
	defer g.transport.Settings.Unlock()
	return g.raft.ReloadableConfig().HeartbeatTimeout
}

// maxHealthySilence returns the longest silence expected from a healthy leader, which
// is two heartbeat intervals. An interval is a tenth to a fifth of the timeout.
func (g *Group) maxHealthySilence() time.Duration { return 2 * g.Heartbeat() / 5 }

// turnOf returns the delay between one voter's timeout and the next voter's. The delay
// lets the first voter's vote request arrive before the next voter times out. It must
// cover:
//   - half a round trip, where a round trip is at most a quarter of the timeout;
//   - up to a tenth of the timeout, by which the two voters' last heartbeats may be
//     apart.
func turnOf(timeout time.Duration) time.Duration { return 3 * timeout / 10 }

// agreeing returns how long the voters have to agree on a candidate and elect it,
// which takes two round trips. After that they fall back to timing out one after
// another.
func agreeing(timeout time.Duration) time.Duration { return stall + timeout/2 }

func (l *leaderMonitor) run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		case <-l.nudge:
		case l.timing = <-l.times:
		}
		l.follow()
		timer.Reset(l.look(ctx))
	}
}

// look acts on how long the leader has been silent, and returns the delay until the
// next check.
func (l *leaderMonitor) look(ctx context.Context) time.Duration {
	g, timeout := l.group, l.group.Heartbeat()
	s, follows := g.viewLeader()
	if !follows {
		l.restoreTimeout()
		return wait.UntilNext(timeout / 2)
	}
	patience := g.maxHealthySilence()
	due := timeout + time.Duration(l.rank(s.leader))*turnOf(timeout)
	silent := time.Since(s.contact)
	if l.raftInput != nil {
		due += agreeing(timeout)
		if silent >= patience && silent < due {
			l.extendTimeout(due)
		}
		if l.agree(ctx, s, timeout, due) {
			return timeout / 5
		}
		silent = time.Since(s.contact)
	}
	switch {
	case silent < patience:
		l.restoreTimeout()
		return patience - silent
	case silent < due:
		l.extendTimeout(due)
		return min(due-silent, timeout/10)
	case !l.looked.Equal(s.contact):
		l.looked = s.contact
		l.triggerCheck(timeout)
	}
	return timeout / 5
}

// agree polls the other voters about a silent leader. It first asks for evidence that
// the process has exited. After a full timeout it asks whether the leader is silent to
// them too. It returns true if s is obsolete, because this replica started an election
// or the view has changed.
func (l *leaderMonitor) agree(ctx context.Context, s leaderView, timeout, due time.Duration) bool {
	g, given := l.group, max(l.group.pollAfter(s.leader), minHeartbeat+stall)
	silent := time.Since(s.contact)
	if silent >= g.maxHealthySilence() && silent < 4*timeout || g.cfg.Witness.Gone(s.leader).After(s.contact) {
		// Limit the search for evidence of an exit, so that it cannot delay the poll
		// about silence below. The poll about the exit must reach distant voters, however
		// near the leader is.
		searching, stop := context.WithTimeout(ctx, max(given-silent, timeout/10))
		asking, cancel := context.WithTimeout(ctx, max(given-silent, timeout-silent, timeout/10))
		stands := g.ended(searching, s) && g.campaignAfterExit(asking, s, l.raftInput)
		stop()
		cancel()
		if stands || !g.viewUnchanged(s) {
			return true
		}
	}
	if silent = time.Since(s.contact); silent < given || silent >= due {
		return false
	}
	asking, cancel := context.WithTimeout(ctx, due-silent)
	defer cancel()
	return g.campaignAfterSilence(asking, s, l.raftInput) || !g.viewUnchanged(s)
}

// rank returns this voter's index among the non-leaders, sorted by name.
func (l *leaderMonitor) rank(leader string) int {
	voters := slices.DeleteFunc(l.group.Voters(), func(v string) bool { return v == leader })
	slices.Sort(voters)
	return max(slices.Index(voters, l.group.cfg.Node), 0)
}

// triggerCheck makes the Raft follower check now whether its heartbeat timeout has
// expired. hashicorp/raft runs that check whenever the timeout is shortened, so
// triggerCheck raises the timeout and lowers it again.
func (l *leaderMonitor) triggerCheck(timeout time.Duration) {
	l.extendTimeout(timeout + time.Millisecond)
	l.restoreTimeout()
}

// extendTimeout temporarily raises Raft's timeouts, so that the monitor decides when
// this follower times out. Otherwise Raft's randomized timer could fire during another
// voter's election, and the two candidates would split the vote.
func (l *leaderMonitor) extendTimeout(timeout time.Duration) {
	if l.group.usual.Load() != 0 {
		return
	}
	l.group.transport.Settings.Lock()
	defer l.group.transport.Settings.Unlock()
	rc := l.group.raft.ReloadableConfig()
	if timeout <= rc.HeartbeatTimeout {
		return
	}
	l.election = rc.ElectionTimeout
	l.group.usual.Store(int64(rc.HeartbeatTimeout))
	rc.HeartbeatTimeout, rc.ElectionTimeout = timeout, max(timeout, rc.ElectionTimeout)
	l.reload(rc)
}

// restoreTimeout undoes extendTimeout.
func (l *leaderMonitor) restoreTimeout() {
	usual := time.Duration(l.group.usual.Load())
	if usual == 0 {
		return
	}
	l.group.transport.Settings.Lock()
	defer l.group.transport.Settings.Unlock()
	rc := l.group.raft.ReloadableConfig()
	rc.HeartbeatTimeout, rc.ElectionTimeout = usual, l.election
	l.reload(rc)
	l.group.usual.Store(0)
}

func (l *leaderMonitor) reload(rc raft.ReloadableConfig) {
	if err := l.group.raft.ReloadConfig(rc); err != nil {
		l.group.cfg.Logger.Error("failed to change the Raft timeouts", "shard", l.group.cfg.Shard, "error", err)
	}
}
