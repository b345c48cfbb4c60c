package telemetry

import "github.com/prometheus/client_golang/prometheus"

// pruningMetrics describe the deletion of history after the retention term.
type pruningMetrics struct{ failing *prometheus.GaugeVec }

// create initializes the metrics and returns them for registration.
func (p *pruningMetrics) create() []prometheus.Collector {
	p.failing = gauge("pruning_failing", "1 if history past the retention term stays although no legal hold keeps it. The step is `agree` on the registry's leader, or `delete` on a voter.", "shard", "step")
	return []prometheus.Collector{p.failing}
}

// PruningFailing sets the state of a step of a shard's pruning.
func (m *Metrics) PruningFailing(shard uint32, step string, failing bool) {
	m.pruning.failing.WithLabelValues(label(shard), step).Set(oneIf(failing))
}
