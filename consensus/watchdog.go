package consensus

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/internal/wait"
)

// Disk latency limits (PROTOCOL 24). Heartbeats do not touch the disk, so without a
// watchdog a leader with a hung disk would stay the leader and commit nothing
// (hashicorp/raft issues 503, 614 and 666).
const (
	// diskSlow is the write latency at which a leader tries to hand over leadership.
	// One value suits all hardware: leadership moves only to a voter whose disk is
	// faster than this, so uniformly slow disks cause no transfers.
	diskSlow = 250 * time.Millisecond
	// diskStalled replaces diskSlow for the groups that are not shards. They cannot probe
	// the other voters' disks, so they wait until an election is unlikely to be wasted.
	diskStalled = 2 * time.Second
	// diskDead is the default of WatchdogConfig.Timeout. Shared storage can pause for
	// seconds, and an exit then would restart every voter at once.
	diskDead  = 20 * time.Second
	lookEvery = wait.Tick
	// processPaused detects a pause of the whole process. If two checks are further
	// apart than this, the time between them does not count as disk latency.
	processPaused = 500 * time.Millisecond
	// ledFor is how long a replica must have led before it gives up leadership because
	// of a slow disk. It keeps leadership from circulating if all disks are slow at
	// once, for example on one machine.
	ledFor = 2 * time.Second
	// slowFor is how long a disk counts as slow after a slow write.
	slowFor = 5 * time.Second
)

// WatchdogConfig configures Watch. All fields but Others and Timeout are required.
type WatchdogConfig struct {
	// Lag returns the age of the oldest pending write, and the latency within which
	// nearly all writes complete.
	Lag func() (oldest, normal time.Duration)
	// Groups are the groups whose logs are on the disk. They must stay open until
	// Watch returns.
	Groups []*Group
	// Others are further groups on the disk that are not shards, such as the registry.
	Others []*Members
	Logger *slog.Logger
	// OnFatal is called once if the disk hangs. The process must then exit.
	OnFatal func(error)
	// Timeout is how long a write may be pending before the disk counts as hung. The
	// default is 20 seconds.
	Timeout time.Duration
}

// tenure records when a replica became the leader of a term, or last tried to give up
// leadership because of a slow disk.
type tenure struct {
	term  uint64
	since time.Time
}

// Watch monitors a node's disk until ctx is done. If the disk is slow, it transfers
// leadership to other nodes. If the disk hangs, it calls OnFatal, because the node's
// votes and acknowledged entries are no longer accessible.
func Watch(ctx context.Context, cfg WatchdogConfig) {
	tick := time.NewTimer(wait.UntilNext(lookEvery))
	defer tick.Stop()
	tenures := make([]tenure, len(cfg.Groups))
	last := time.Now()
	var attempts int // to transfer the leadership of cfg.Others during the current stall
	timeout := cmp.Or(cfg.Timeout, diskDead)
	awake := last.Add(-timeout)
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			tick.Reset(wait.UntilNext(lookEvery))
		}
		oldest, normal := cfg.Lag()
		if time.Since(last) > processPaused {
			awake = time.Now()
		}
		last = time.Now()
		// Count only the time during which this process was running.
		oldest = min(oldest, time.Since(awake))
		if oldest > timeout {
			cfg.OnFatal(fmt.Errorf("the disk has not answered for %s", oldest.Round(time.Millisecond)))
			return
		}
		if oldest < diskStalled {
			attempts = 0
		} else if int(oldest/diskStalled) > attempts {
			for _, m := range cfg.Others {
				m.stepAside(attempts, cfg.Logger)
			}
			attempts = int(oldest / diskStalled)
		}
		slow := oldest > diskSlow
		for i, g := range cfg.Groups {
			o := &tenures[i]
			if slow {
				now := time.Now()
				g.slowAt.Store(&now)
			}
			if !g.isRaftLeader() {
				*o = tenure{}
				continue
			}
			if term := g.raft.CurrentTerm(); o.term != term {
				*o = tenure{term: term, since: time.Now()}
			}
			if !slow || time.Since(o.since) < ledFor {
				continue
			}
			o.since = time.Now() // retry after ledFor if no voter takes over
			cfg.Logger.Warn("the disk is slow, this node should not lead", "shard", g.cfg.Shard,
				"oldest_ms", oldest.Milliseconds(), "normal_ms", normal.Milliseconds())
			g.wg.Go(g.stepAside)
		}
	}
}

// slow reports whether the disk below this replica was slow lately.
func (g *Group) slow() bool {
	at := g.slowAt.Load()
	return at != nil && time.Since(*at) < slowFor
}

// diskProbe is a key in the stable store that is written only to measure latency.
const diskProbe = "edgereel-disk-probe"

// writes makes a test write and reports whether it was fast. It may block on a slow
// disk, in which case the remote caller times out.
func (g *Group) writes() bool {
	start := time.Now()
	err := g.cfg.Stable.SetUint64([]byte(diskProbe), g.raft.CurrentTerm())
	return err == nil && time.Since(start) < diskSlow
}

// stepAside asks the most up-to-date voter with a healthy disk to start an election.
// If all disks are slow, for example on shared storage, it does nothing, because an
// election would only add load. It does not use a normal transfer, which would wait
// for the local disk. This leader steps down when it sees the new term.
func (g *Group) stepAside() {
	target, ok := g.stepAsideTarget()
	if !ok {
		g.cfg.Logger.Warn("no voter with a better disk", "shard", g.cfg.Shard)
		return
	}
	err := g.transport.TimeoutNow(raft.ServerID(target), raft.ServerAddress(target), strictraft.StandNow(g.cfg.Node), &raft.TimeoutNowResponse{})
	g.cfg.Logger.Warn("leadership goes to a voter with a better disk", "shard", g.cfg.Shard, "peer", target, "error", err)
}

// stepAside asks another voter to start an election if this replica leads. The first attempt
// asks the most up-to-date voter, and each later attempt the next one.
func (m *Members) stepAside(attempt int, log *slog.Logger) {
	voters := m.transport.Nearest(VotersOf(m.raft), m.node)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || m.raft.State() != raft.Leader || len(voters) == 0 {
		return
	}
	target := voters[attempt%len(voters)]
	m.work.Go(func() {
		err := m.transport.TimeoutNow(raft.ServerID(target), raft.ServerAddress(target), strictraft.StandNow(m.node), &raft.TimeoutNowResponse{})
		log.Warn("the disk has stalled, so another voter is asked to lead", "peer", target, "error", err)
	})
}

// stepAsideTarget returns the voter that should take over from this leader.
func (g *Group) stepAsideTarget() (string, bool) {
	if g.cfg.Witness == nil {
		return "", false
	}
	fit, _ := g.willing(g.transport.Nearest(g.Voters(), g.cfg.Node))
	if len(fit.well) == 0 {
		return "", false
	}
	return fit.well[0], true
}
