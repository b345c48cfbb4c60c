package doctor

import (
	"fmt"
	"maps"
	"slices"

	dto "github.com/prometheus/client_model/go"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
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

// exposedReleases names the releases in play whose hidden draws earlier nodes gave away. It is a note,
// because nothing is left to repair in the cluster.
func exposedReleases(nodes []Node) (notes []finding.Finding) {
	exposed := (&cluster{nodes: nodes}).byMode("edgereel_draws_exposed")
	for _, key := range slices.Sorted(maps.Keys(exposed)) {
		release := labelOf(exposed[key], "game") + "@" + labelOf(exposed[key], "version")
		notes = append(notes, finding.Warn("hidden draws of "+release, "if it draws a prize before a choice, players could read that prize from nodes of v0.6.0 or older",
			"check its earlier rounds as in docs/operate/older-clusters.md#check-the-games-again"))
	}
	return notes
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
