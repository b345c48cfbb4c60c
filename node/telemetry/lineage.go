package telemetry

import "github.com/prometheus/client_golang/prometheus"

// lineageMetrics have no series on an edge.
type lineageMetrics struct{ replaced, successors, failing *prometheus.GaugeVec }

// create initializes the metrics and returns them for registration.
func (l *lineageMetrics) create() []prometheus.Collector {
	*l = lineageMetrics{
		replaced:   gauge("backup_cluster_replaced", "1 if this cluster refuses writes, because a restored cluster has taken over or because it is behind its own backup."),
		successors: gauge("backup_undeclared_successors", "Clusters that were restored later and declared neither a takeover nor a copy."),
		failing:    gauge("backup_lineage_failing", "1 if this node cannot check the backup target for a takeover."),
	}
	return []prometheus.Collector{l.replaced, l.successors, l.failing}
}

// Lineage sets what this node knows about clusters that were restored from its own.
func (m *Metrics) Lineage(replaced bool, successors int, failing bool) {
	m.lineage.replaced.WithLabelValues().Set(oneIf(replaced))
	m.lineage.successors.WithLabelValues().Set(float64(successors))
	m.lineage.failing.WithLabelValues().Set(oneIf(failing))
}
