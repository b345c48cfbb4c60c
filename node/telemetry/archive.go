package telemetry

import "github.com/prometheus/client_golang/prometheus"

// archiveMetrics have no series on an edge.
type archiveMetrics struct{ failing *prometheus.GaugeVec }

// create initializes the metrics and returns them for registration.
func (a *archiveMetrics) create() []prometheus.Collector {
	a.failing = gauge("archive_failing", "1 if this node cannot reach the journal archive, or failed to move old segments there. It checks every 30 seconds.")
	return []prometheus.Collector{a.failing}
}

// ArchiveFailing sets the state of the journal archive.
func (m *Metrics) ArchiveFailing(failing bool) {
	m.archive.failing.WithLabelValues().Set(oneIf(failing))
}
