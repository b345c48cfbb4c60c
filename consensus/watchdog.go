package consensus

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
)

// Limits of a disk (PROTOCOL 24). Heartbeats do not notice that it hangs: a
// leader would keep its office and commit nothing (upstream 503, 614 and 666).
const (
	// diskSlow holds for every disk: whether that is normal here is for the others' disks
	// to say, which are asked before leadership goes anywhere.
	diskSlow  = 250 * time.Millisecond
	diskDead  = 2 * time.Second
	lookEvery = 100 * time.Millisecond
	// stoodStill is a look that comes so late that the process was stopped, not
	// the disk: nothing of what was under way had a chance to end.
	stoodStill = 5 * lookEvery
	// ledFor keeps leadership from going round where all disks are slow at once,
	// as those of one machine are.
	ledFor = 2 * time.Second
	// slowFor is how long a slow moment is held against a disk.
	slowFor = 5 * time.Second
)

// WatchdogConfig is what a watchdog needs; all fields are required.
type WatchdogConfig struct {
	// Lag gives the age of the oldest request not yet on disk and the time that
	// nearly all take.
	Lag func() (oldest, normal time.Duration)
	// Groups are those whose log is on that disk. None is closed before Watch
	// returns.
	Groups []*Group
	Logger *slog.Logger
	// OnFatal is told once when the disk does not answer any more; the process
	// must end then.
	OnFatal func(error)
}

// office is how long a replica has led, or has not tried to give its office away.
type office struct {
	term  uint64
	since time.Time
}

// Watch looks after a node's disk until ctx ends. Where it is slow, leadership
// goes to others; where it hangs, the process ends: its promises are on a disk
// that nobody can read.
func Watch(ctx context.Context, cfg WatchdogConfig) {
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	offices := make([]office, len(cfg.Groups))
	last := time.Now()
	awake := last.Add(-diskDead)
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		oldest, normal := cfg.Lag()
		if time.Since(last) > stoodStill {
			awake = time.Now()
		}
		last = time.Now()
		// The disk is judged by what it did while this process could see it.
		oldest = min(oldest, time.Since(awake))
		if oldest > diskDead {
			cfg.OnFatal(fmt.Errorf("the disk has not answered for %s", oldest.Round(time.Millisecond)))
			return
		}
		slow := oldest > diskSlow
		for i, g := range cfg.Groups {
			o := &offices[i]
			if slow {
				now := time.Now()
				g.slowAt.Store(&now)
			}
			if !g.isRaftLeader() {
				*o = office{}
				continue
			}
			if term := g.raft.CurrentTerm(); o.term != term {
				*o = office{term: term, since: time.Now()}
			}
			if !slow || time.Since(o.since) < ledFor {
				continue
			}
			o.since = time.Now() // where nobody takes over it is tried again
			cfg.Logger.Warn("the disk is slow, this node should not lead", "shard", g.cfg.Shard,
				"oldest_ms", oldest.Milliseconds(), "normal_ms", normal.Milliseconds())
			g.wg.Go(g.stepAside)
		}
	}
}

// slow says whether the disk below this replica was slow lately.
func (g *Group) slow() bool {
	at := g.slowAt.Load()
	return at != nil && time.Since(*at) < slowFor
}

// diskProbe is a key of the stable store that only shows whether it writes.
const diskProbe = "edgereel-disk-probe"

// writes tries this replica's disk and says whether it is quick. Whoever asked
// does not wait for one that is not.
func (g *Group) writes() bool {
	start := time.Now()
	err := g.cfg.Stable.SetUint64([]byte(diskProbe), g.raft.CurrentTerm())
	return err == nil && time.Since(start) < diskSlow
}

// stepAside tells the voter that has acknowledged most to stand for election,
// of those that have the log and whose own disks are well: where all are slow, as
// those of one machine or one storage are, the next leader would do no better
// and an election costs them more. It is no transfer, which would wait for this
// disk: the old leader learns of its end like any other that was deposed.
func (g *Group) stepAside() {
	heir, ok := g.heir()
	if !ok {
		g.cfg.Logger.Warn("no voter with a better disk", "shard", g.cfg.Shard)
		return
	}
	err := g.transport.TimeoutNow(raft.ServerID(heir), raft.ServerAddress(heir), strictraft.StandNow(g.cfg.Node), &raft.TimeoutNowResponse{})
	g.cfg.Logger.Warn("leadership goes to a voter with a better disk", "shard", g.cfg.Shard, "peer", heir, "error", err)
}

// heir finds the voter that takes over from this leader.
func (g *Group) heir() (string, bool) {
	if g.cfg.Witness == nil {
		return "", false
	}
	fit, _ := g.willing(g.transport.Nearest(g.Voters(), g.cfg.Node))
	if len(fit.well) == 0 {
		return "", false
	}
	return fit.well[0], true
}
