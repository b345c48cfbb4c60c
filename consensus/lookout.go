package consensus

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// lookout is the goroutine of a replica that looks after a leader it does not
// hear, and the only one that changes raft's timers. All fields but the
// channels are its own.
//
// Raft's follower looks at its leader's silence at random moments, so that it
// takes one to three heartbeat timeouts to notice, and refuses its vote until
// it has noticed itself. The lookout makes it look when the time has come, one
// voter after another: each later one finds the earlier ones already without a
// leader, and does not compete with them.
type lookout struct {
	group     *Group
	raftInput injector // nil: no hints
	nudge     chan struct{}
	times     chan Timing

	// looked is the contact after whose timeout raft was made to look.
	looked time.Time
	timing Timing
	// election is raft's usual election timeout while it has a longer one.
	election time.Duration
}

func newLookout(g *Group, transport raft.Transport) *lookout {
	l := &lookout{group: g, nudge: make(chan struct{}, 1), times: make(chan Timing, 1)}
	if input, ok := transport.(injector); ok && g.cfg.Witness != nil {
		l.raftInput = input
	}
	return l
}

// Suspect says that there may be new evidence of the end of a node's process.
// It returns at once.
func (g *Group) Suspect(node string) {
	if node == g.Leader() {
		select {
		case g.lookout.nudge <- struct{}{}:
		default:
		}
	}
}

// heartbeat is the present timeout, also while raft has a longer one to wait for
// this voter's turn.
func (g *Group) heartbeat() time.Duration {
	if usual := g.usual.Load(); usual != 0 {
		return time.Duration(usual)
	}
	return g.raft.ReloadableConfig().HeartbeatTimeout
}

// patience is how long a leader that is well is never silent: heartbeats come
// every tenth to fifth of the timeout, and this is two of them.
func (g *Group) patience() time.Duration { return 2 * g.heartbeat() / 5 }

// turnOf is the time between the turns of two voters: a quarter of the timeout is
// a round trip, half of which the earlier one's call for votes takes, and their
// last heartbeats came up to a tenth apart.
func turnOf(timeout time.Duration) time.Duration { return 3 * timeout / 10 }

// agreeing is the time for voters to agree that a leader is silent and for one of
// them to be elected, two round trips, before they take turns by themselves.
func agreeing(timeout time.Duration) time.Duration { return stall + timeout/2 }

func (l *lookout) run(ctx context.Context) {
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

// look does what the leader's silence asks for and returns when to look again.
func (l *lookout) look(ctx context.Context) time.Duration {
	g, timeout := l.group, l.group.heartbeat()
	s, follows := g.sees()
	if !follows {
		l.letGo()
		return timeout / 2
	}
	patience := g.patience()
	due := timeout + time.Duration(l.rank(s.leader))*turnOf(timeout)
	silent := time.Since(s.contact)
	if l.raftInput != nil {
		due += agreeing(timeout)
		if silent >= patience && silent < due {
			l.hold(due)
		}
		if l.agree(ctx, s, timeout, due) {
			return timeout / 5
		}
		silent = time.Since(s.contact)
	}
	switch {
	case silent < patience:
		l.letGo()
		return patience - silent
	case silent < due:
		l.hold(due)
		return min(due-silent, timeout/10)
	case !l.looked.Equal(s.contact):
		l.looked = s.contact
		l.lookNow(timeout)
	}
	return timeout / 5
}

// agree asks the other voters about a leader that is not heard: first whether its
// process has ended, which needs evidence, and once it has been silent for longer
// than a timeout, whether it was so to them, too. True where what was seen is past:
// this replica stands for election, or there is news of the leader.
func (l *lookout) agree(ctx context.Context, s sight, timeout, due time.Duration) bool {
	g, given := l.group, max(timeout, minHeartbeat+stall)
	silent := time.Since(s.contact)
	if silent >= g.patience() && silent < 4*timeout || g.cfg.Witness.Gone(s.leader).After(s.contact) {
		// A probe that brings nothing must not keep this replica from the next
		// question, or from looking, when the time has come.
		asking, cancel := context.WithTimeout(ctx, max(given-silent, timeout/10))
		stands := g.standAfterDeath(asking, s, l.raftInput)
		cancel()
		if stands || !g.still(s) {
			return true
		}
	}
	if silent = time.Since(s.contact); silent < given || silent >= due {
		return false
	}
	asking, cancel := context.WithTimeout(ctx, due-silent)
	defer cancel()
	return g.standAfterSilence(asking, s, l.raftInput) || !g.still(s)
}

// rank is this voter's place among those that are not the leader.
func (l *lookout) rank(leader string) int {
	voters := slices.DeleteFunc(l.group.Voters(), func(v string) bool { return v == leader })
	slices.Sort(voters)
	return max(slices.Index(voters, l.group.cfg.Node), 0)
}

// lookNow makes raft's follower compare the leader's silence with its timeout:
// it does so whenever the timeout is shortened. What it decides is its own.
func (l *lookout) lookNow(timeout time.Duration) {
	l.hold(timeout + time.Millisecond)
	l.letGo()
}

// hold gives raft a longer timeout. Its own looks come at random moments: one
// that came between the turns of two voters would make them stand at once, and
// neither would win.
func (l *lookout) hold(timeout time.Duration) {
	if l.group.usual.Load() != 0 {
		return
	}
	l.group.reloading.Lock()
	defer l.group.reloading.Unlock()
	rc := l.group.raft.ReloadableConfig()
	if timeout <= rc.HeartbeatTimeout {
		return
	}
	l.election = rc.ElectionTimeout
	l.group.usual.Store(int64(rc.HeartbeatTimeout))
	rc.HeartbeatTimeout, rc.ElectionTimeout = timeout, max(timeout, rc.ElectionTimeout)
	l.reload(rc)
}

// letGo gives raft its usual timeout back.
func (l *lookout) letGo() {
	usual := time.Duration(l.group.usual.Load())
	if usual == 0 {
		return
	}
	l.group.reloading.Lock()
	defer l.group.reloading.Unlock()
	rc := l.group.raft.ReloadableConfig()
	rc.HeartbeatTimeout, rc.ElectionTimeout = usual, l.election
	l.reload(rc)
	l.group.usual.Store(0)
}

func (l *lookout) reload(rc raft.ReloadableConfig) {
	if err := l.group.raft.ReloadConfig(rc); err != nil {
		l.group.cfg.Logger.Error("raft's timers stand", "shard", l.group.cfg.Shard, "error", err)
	}
}
