package monitor

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/replica"
	"github.com/edgereel/edgereel/node/internal/peers"
	"github.com/edgereel/edgereel/node/membership"
	"github.com/edgereel/edgereel/node/telemetry"
)

// Roster reports the voters of each shard and the condition of this node's replicas.
type Roster interface {
	VotersOf(shard uint32, configured []string) []string
	// IsStopped reports whether the replica has diverged, and Trouble describes the problem.
	IsStopped(shard uint32) bool
	Trouble(shard uint32) string
}

// Disk measures the free space in the data directory.
type Disk interface {
	// Check measures again, and reports whether the result of Low has changed.
	Check() (freeBytes uint64, changed bool)
	Low() bool
}

// watchEvery is how often a node looks at itself for metrics and gossip.
const watchEvery = 2 * time.Second

// Monitor keeps what others see of this node up to date: where its replicas
// stand, how much waits in them, who is a member, how loaded the node is.
type Monitor struct {
	Replicas replica.Set
	Roster   Roster
	// TransferTargets returns the voters that could take over from this node.
	TransferTargets func(voters []string) []string
	Gossip          *membership.Membership
	Disk            Disk
	QueueSize       int
	Metrics         *telemetry.Metrics
	Now             func() time.Time
	Log             *slog.Logger

	// Only Run uses these fields.
	transfers    sync.WaitGroup
	lastTransfer time.Time
}

// Run checks the node periodically until ctx is done.
func (m *Monitor) Run(ctx context.Context) {
	defer m.transfers.Wait()
	tick := time.NewTicker(watchEvery)
	defer tick.Stop()
	gossiped := uint32(0)
	leaders := leaderlessLog{log: m.Log}
	for {
		load, noLeader := m.UpdateMetrics()
		leaders.observe(m.Now(), noLeader)
		m.checkDisk(ctx)
		// Gossip only news: every announcement travels to all members.
		if load != gossiped && m.gossipLoad(load) {
			gossiped = load
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// UpdateMetrics updates the metrics. It returns the node's load in percent, which is how full the
// fullest queue is and what a client would feel, and the shards without a leader.
func (m *Monitor) UpdateMetrics() (loadPercent uint32, noLeader []uint32) {
	load := 0
	for id, r := range m.Replicas {
		st := r.Group.Status()
		if st.Leader == "" && !m.Roster.IsStopped(id) {
			noLeader = append(noLeader, id)
		}
		m.Metrics.Shard(id, st.Head.Seq, st.CommitIndex-min(st.CommitIndex, st.AppliedIndex))
		m.Metrics.Voters(id, len(st.Voters))
		waiting := r.Group.Waiting()
		m.Metrics.Queue(id, waiting)
		load = max(load, 100*waiting/max(m.QueueSize, 1))
	}
	m.Metrics.Members(m.Gossip.Counts())
	return uint32(min(load, 100)), noLeader
}

func (m *Monitor) gossipLoad(load uint32) bool {
	err := m.Gossip.UpdateMeta(func(s *membership.Status) { s.LoadPercent = load })
	if err != nil {
		m.Log.Warn("load not gossiped", "error", err)
	}
	return err == nil
}

// checkDisk tells what is free, and resigns where that is little.
func (m *Monitor) checkDisk(ctx context.Context) {
	free, changed := m.Disk.Check()
	m.Metrics.Disk(free)
	for id, r := range m.Replicas {
		m.Metrics.Journal(id, r.Journal.Bytes())
	}
	short := m.Disk.Low()
	if changed {
		if err := m.Gossip.UpdateMeta(func(s *membership.Status) { s.Short = short }); err != nil {
			m.Log.Warn("short disk not gossiped", "error", err)
		}
	}
	if !short || time.Since(m.lastTransfer) < peers.TransferRetryInterval {
		return
	}
	for _, r := range m.Replicas {
		// Between nodes without room shards would only go round.
		targets := m.TransferTargets(r.Group.Voters())
		if r.Group.Leads() && len(targets) > 0 {
			m.lastTransfer = time.Now()
			m.transfers.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, peers.TransferTimeout)
				defer cancel()
				if err := r.Group.GiveTo(ctx, targets...); err != nil {
					m.Log.Warn("a shard is still led by a node with little room", "shard", r.Shard, "error", err)
				}
			})
		}
	}
}
