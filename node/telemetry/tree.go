package telemetry

import "github.com/prometheus/client_golang/prometheus"

// treeMetrics describe the Merkle trees of the local replicas.
type treeMetrics struct{ failing *prometheus.GaugeVec }

// create initializes the metrics and returns them for registration.
func (t *treeMetrics) create() []prometheus.Collector {
	t.failing = gauge("merkle_tree_failing", "1 if this node cannot extend the shard's Merkle tree, and so signs no checkpoints or proofs. It tries every minute.", "shard")
	return []prometheus.Collector{t.failing}
}

// TreeFailing sets the state of a shard's Merkle tree.
func (m *Metrics) TreeFailing(shard uint32, failing bool) {
	m.tree.failing.WithLabelValues(label(shard)).Set(oneIf(failing))
}
