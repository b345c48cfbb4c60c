package doctor

import (
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/transport/connlimit"
)

// connectionLimits reports the limits that nodes reached between the two readings of the metrics.
// A refused connection makes no call, so it has no error code to count.
func (c *cluster) connectionLimits() {
	for _, n := range c.nodes {
		grown := n.Metrics.grown("edgereel_limited_total", "limit")
		for _, limit := range growing(grown) {
			text := fmt.Sprintf("%s turned away %.0f connections within %s", n.Name, grown[limit], interval)
			switch {
			case limit == "new_players":
				c.warn("connections", text+" because it has no CPU time for new players", "add CPUs or edges")
			case slices.Contains(connlimit.Named(), connlimit.Error(limit)):
				c.warn("connections", text+" because it has reached traffic."+limit,
					"if these are real players, add edges, or raise that key in node.yaml and reload; see docs/reference/traffic.md#connection-limits")
			}
		}
	}
}
