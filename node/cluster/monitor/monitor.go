package monitor

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/node/peers"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/wallet"
)

// Roster reports the voters of each shard and the condition of this node's replicas.
type Roster interface {
	VotersOf(shard uint32, configured []string) []string
	// InService is false while the replica is being copied.
	InService(shard uint32) bool
	// IsStopped reports whether the replica has diverged.
	IsStopped(shard uint32) bool
}

// Disk measures the free space in the data directory.
type Disk interface {
	// Check measures again, and reports whether the result of Low has changed.
	Check() (freeBytes uint64, changed bool)
	Low() bool
	// Full reports whether shards that this node leads accept no new work.
	Full() bool
}

// watchEvery is how often the monitor updates metrics and gossip.
const watchEvery = 2 * time.Second

// Monitor publishes the node's replica positions, queue lengths, member counts, load
// and free disk space.
type Monitor struct {
	Replicas *replica.Set
	Roster   Roster
	// Ready returns nil if the local replica of a shard is healthy.
	Ready func(shard uint32) error
	// Verdict judges a group that this node leads.
	Verdict func(group uint32, voters []string) *edgereelv1.GroupHealth
	// FollowsRegistry reports whether the registry's replica knows a leader. It is nil without one.
	FollowsRegistry func() bool
	// TransferTargets returns the voters that could take over from this node.
	TransferTargets func(voters []string) []string
	Gossip          *membership.Membership
	Disk            Disk
	QueueSize       int
	Metrics         *telemetry.Metrics
	Now             func() time.Time
	Log             *slog.Logger
	// ClusterNow returns cluster time, or the zero time while that is unknown.
	ClusterNow func() time.Time

	loads atomic.Pointer[map[uint32]*edgereelv1.ShardLoad]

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
	samples := map[uint32][]sample{}
	for {
		m.measureLoad(samples)
		load, noLeader := m.UpdateMetrics()
		leaders.observe(m.Now(), noLeader)
		m.checkDisk(ctx)
		// Gossip the load only if it has changed, because each update is sent to all
		// members.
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

// UpdateMetrics refreshes the gauges. It returns the node's load, which is the
// utilization of its fullest proposal queue, and the shards that have no leader.
func (m *Monitor) UpdateMetrics() (loadPercent uint32, noLeader []uint32) {
	load := 0
	for _, r := range m.Replicas.All() {
		id := r.Shard
		if !m.Roster.InService(id) { // alerts must count it neither as healthy nor as behind
			continue
		}
		st := r.Group.Status()
		if st.Leader == "" && !m.Roster.IsStopped(id) {
			noLeader = append(noLeader, id)
		}
		m.Metrics.Shard(id, st.Head.Seq, st.CommitIndex-min(st.CommitIndex, st.AppliedIndex))
		if now := m.ClusterNow(); !now.IsZero() {
			m.Metrics.ShardTimeAhead(id, max(time.UnixMilli(st.Head.TimeMS).Sub(now), 0))
		}
		m.Metrics.Voters(id, len(st.Voters))
		m.Metrics.HasLeader(id, st.Leader != "" && !m.Roster.IsStopped(id))
		var verdict *edgereelv1.GroupHealth
		if r.Group.Leads() {
			verdict = m.Verdict(id, st.Voters)
		}
		m.Metrics.ShardHealth(id, verdict)
		var budgets map[string]wallet.StateBudget
		var outstanding map[string]wallet.Outstanding
		r.Group.View(func(sh *wallet.Shard) { budgets, outstanding = sh.StateBudgets(), sh.Outstanding() })
		for operator, b := range budgets {
			m.Metrics.StateBudget(id, operator, b.UsedBytes, b.LimitBytes)
			m.Metrics.Outstanding(id, operator, outstanding[operator].UndonePayments, outstanding[operator].FrozenRounds)
		}
		waiting := r.Group.Waiting()
		m.Metrics.Queue(id, waiting)
		load = max(load, 100*waiting/max(m.QueueSize, 1))
	}
	if m.FollowsRegistry != nil {
		m.Metrics.RegistryHasLeader(m.FollowsRegistry())
	}
	m.Metrics.Members(m.Gossip.Counts())
	return uint32(min(load, 100)), noLeader
}

func (m *Monitor) gossipLoad(load uint32) bool {
	err := m.Gossip.UpdateMeta(func(s *membership.Status) { s.LoadPercent = load })
	if err != nil {
		m.Log.Warn("could not gossip this node's load", "error", err)
	}
	return err == nil
}

// checkDisk publishes the free disk space, and transfers leadership if it is low.
func (m *Monitor) checkDisk(ctx context.Context) {
	free, changed := m.Disk.Check()
	m.Metrics.Disk(free)
	for _, r := range m.Replicas.All() {
		id := r.Shard
		m.Metrics.Journal(id, r.Journal.Bytes())
	}
	short := m.Disk.Low()
	if changed {
		if err := m.Gossip.UpdateMeta(func(s *membership.Status) { s.Short = short }); err != nil {
			m.Log.Warn("could not gossip this node's disk state", "error", err)
		}
	}
	if !short || time.Since(m.lastTransfer) < peers.TransferRetryInterval {
		return
	}
	for _, r := range m.Replicas.All() {
		// Skip nodes that are also low on space, which would only pass leadership on
		// again.
		targets := m.TransferTargets(r.Group.Voters())
		if r.Group.Leads() && len(targets) > 0 {
			m.lastTransfer = time.Now()
			m.transfers.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, peers.TransferTimeout)
				defer cancel()
				give := r.Group.GiveToReady // a voter that lacks its key files would hand leadership back
				if m.Disk.Full() {
					give = r.Group.GiveTo
				}
				if err := give(ctx, targets...); err != nil {
					m.Log.Warn("disk space is low, but leadership could not be transferred", "shard", r.Shard, "error", err)
				}
			})
		}
	}
}
