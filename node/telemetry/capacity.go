package telemetry

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/edgereel/edgereel/node/telemetry/capacity"
)

// capacityMetrics describe the limits that fill up over time.
type capacityMetrics struct {
	used, limit *prometheus.GaugeVec
	// series holds the labels of the last update.
	series map[[2]string]bool
}

// create initializes the metrics and returns them for registration.
func (c *capacityMetrics) create() []prometheus.Collector {
	c.used = gauge("capacity_used", "The use of a limit that fills up over time, by its fullest subject and by up to 19 others at 80 % or more.", "ceiling", "subject")
	c.limit = gauge("capacity_limit", "The limit that belongs to each series of capacity_used.", "ceiling", "subject")
	return []prometheus.Collector{c.used, c.limit}
}

// Capacity replaces the readings of all ceilings. Only one goroutine may call it.
func (m *Metrics) Capacity(usage capacity.Usage) {
	c, series := m.capacity, map[[2]string]bool{}
	for id, readings := range usage {
		for _, r := range readings {
			series[[2]string{id, r.Subject}] = true
			c.limit.WithLabelValues(id, r.Subject).Set(r.Limit)
			c.used.WithLabelValues(id, r.Subject).Set(r.Used)
		}
	}
	for labels := range c.series {
		if !series[labels] {
			c.used.DeleteLabelValues(labels[:]...)
			c.limit.DeleteLabelValues(labels[:]...)
		}
	}
	c.series = series
}
