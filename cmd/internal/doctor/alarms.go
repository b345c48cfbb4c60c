package doctor

import (
	"fmt"
	"maps"
	"slices"

	dto "github.com/prometheus/client_model/go"
)

// rtpAlarms reports each mode that has an RTP alarm once, although every voter publishes it.
func (c *cluster) rtpAlarms() {
	raised, suspended := c.byMode("edgereel_rtp_alarm"), c.byMode("edgereel_mode_suspended")
	for _, key := range slices.Sorted(maps.Keys(raised)) {
		alarm := raised[key]
		release, says := labelOf(alarm, "game")+"@"+labelOf(alarm, "version"), "does not pay as its release report says"
		switch {
		case suspended[key] != nil:
			says = "overpays, and is suspended: it takes no new rounds"
		case labelOf(alarm, "kind") == "overpays":
			says = "overpays, and is not suspended yet"
		}
		c.fail("RTP of "+release, fmt.Sprintf("mode %s %s", labelOf(alarm, "mode"), says),
			"read the evidence with `edgereel studio show "+release+"`, then follow docs/operate/monitoring.md#respond-to-an-rtp-alarm")
	}
}

// byMode returns one series of a metric for each mode that any node reports.
func (c *cluster) byMode(name string) map[string]*dto.Metric {
	series := map[string]*dto.Metric{}
	for _, n := range c.nodes {
		if n.Metrics == nil {
			continue
		}
		for _, m := range n.Metrics.after[name].GetMetric() {
			series[labelOf(m, "game")+" "+labelOf(m, "version")+" "+labelOf(m, "mode")] = m
		}
	}
	return series
}
