package telemetry

import (
	"github.com/prometheus/client_golang/prometheus"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// verdictMetrics have a series only on a shard's leader.
type verdictMetrics struct{ tolerance, neededRegions *prometheus.GaugeVec }

// create initializes the metrics and returns them for registration.
func (v *verdictMetrics) create() []prometheus.Collector {
	*v = verdictMetrics{
		tolerance:     gauge("shard_failure_tolerance", "Voters that may fail before the shard stops. Only its leader exports it, unless a voter runs v0.4.0 or older.", "shard"),
		neededRegions: gauge("shard_needed_regions", "Regions whose loss would stop the shard. It is exported together with shard_failure_tolerance.", "shard"),
	}
	return []prometheus.Collector{v.tolerance, v.neededRegions}
}

// ShardHealth sets this node's verdict on a shard, which is nil unless it leads the shard.
func (m *Metrics) ShardHealth(shard uint32, verdict *edgereelv1.GroupHealth) {
	if verdict == nil {
		m.verdict.tolerance.DeleteLabelValues(label(shard))
		m.verdict.neededRegions.DeleteLabelValues(label(shard))
		return
	}
	m.verdict.tolerance.WithLabelValues(label(shard)).Set(float64(verdict.GetFailureTolerance()))
	m.verdict.neededRegions.WithLabelValues(label(shard)).Set(float64(len(verdict.GetNeededRegions())))
}
