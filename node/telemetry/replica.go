package telemetry

import (
	"github.com/prometheus/client_golang/prometheus"
)

// ForgetReplica removes the gauges of a replica that has moved to another node. Alerts would
// otherwise count it as a replica that has stalled.
func (m *Metrics) ForgetReplica(shard uint32) {
	m.ShardHealth(shard, nil)
	for _, g := range []*prometheus.GaugeVec{m.stateBudget, m.undone, m.frozen, m.idempotency.count, m.idempotency.failing} {
		g.DeletePartialMatch(prometheus.Labels{"shard": label(shard)})
	}
	for _, gauges := range []*prometheus.GaugeVec{m.leads, m.verdict.hasLeader, m.sequence, m.timeAhead, m.voters, m.lag, m.queue, m.differs, m.still, m.missing, m.lost, m.journal, m.sweep.stuck, m.tree.failing} {
		gauges.DeleteLabelValues(label(shard))
	}
}

// Outstanding records what waits for an operator's staff in a shard.
func (m *Metrics) Outstanding(shard uint32, operator string, undonePayments, frozenRounds int) {
	m.undone.WithLabelValues(label(shard), operator).Set(float64(undonePayments))
	m.frozen.WithLabelValues(label(shard), operator).Set(float64(frozenRounds))
}

// StateBudget records how much of its memory for open rounds an operator uses in a shard.
func (m *Metrics) StateBudget(shard uint32, operator string, usedBytes, limitBytes int) {
	m.stateBudget.WithLabelValues(label(shard), operator).Set(float64(usedBytes) / float64(limitBytes))
}
