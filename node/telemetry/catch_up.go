package telemetry

import (
	"github.com/prometheus/client_golang/prometheus"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/shards/health"
)

// catchUpMetrics have series only on a shard's leader, and only while a voter lags.
type catchUpMetrics struct {
	behind, snapshot, gaining, remaining *prometheus.GaugeVec
}

// create initializes the metrics and returns them for registration.
func (c *catchUpMetrics) create() []prometheus.Collector {
	c.behind = gauge("catch_up_entries", "Entries that a lagging voter has yet to apply. Only the shard's leader exports the catch_up metrics.", "shard", "voter")
	c.snapshot = gauge("catch_up_snapshot_bytes", "Bytes of a snapshot that are yet to be sent to a lagging voter; absent if it receives none.", "shard", "voter")
	c.gaining = gauge("catch_up_gaining", "1 if a lagging voter is gaining, and 0 if it is not; absent until that is known.", "shard", "voter")
	c.remaining = gauge("catch_up_seconds", "Estimated time until a gaining voter has caught up, or has received its snapshot.", "shard", "voter")
	return []prometheus.Collector{c.behind, c.snapshot, c.gaining, c.remaining}
}

// set removes a voter's series if progress is nil.
func (c *catchUpMetrics) set(shard, voter string, progress *edgereelv1.CatchUp) {
	setIf := func(known bool, g *prometheus.GaugeVec, value float64) {
		if known {
			g.WithLabelValues(shard, voter).Set(value)
		} else {
			g.DeleteLabelValues(shard, voter)
		}
	}
	trend, remaining := health.Estimate(progress)
	setIf(progress != nil, c.behind, float64(progress.GetBehindEntries()))
	setIf(progress.GetSnapshotBytes() > 0, c.snapshot, float64(progress.GetSnapshotRemainingBytes()))
	setIf(trend != health.Unknown, c.gaining, oneIf(trend == health.Gaining))
	setIf(trend == health.Gaining, c.remaining, remaining.Seconds())
}
