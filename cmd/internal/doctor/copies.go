package doctor

import (
	"maps"
	"slices"
	"strings"
)

// copies reports the second processes of voters that their peers have recently refused.
func (c *cluster) copies() {
	addresses := map[string][]string{}
	for _, n := range c.nodes {
		if n.Metrics == nil {
			continue
		}
		for _, series := range n.Metrics.after["edgereel_refused_copy"].GetMetric() {
			voter := labelOf(series, "peer")
			addresses[voter] = append(addresses[voter], labelOf(series, "address"))
		}
	}
	for _, voter := range slices.Sorted(maps.Keys(addresses)) {
		slices.Sort(addresses[voter])
		c.warn("copy of "+voter, "a second process with this voter's identity called from "+strings.Join(slices.Compact(addresses[voter]), ", ")+" in the last five minutes, and was refused",
			"shut down that host, which has the cluster's keys; the voter itself needs no repair")
	}
}
