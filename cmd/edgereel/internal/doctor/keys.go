package doctor

import "strings"

// keyProviders: a node runs without them, so nothing else shows that it would not start again.
func (c *cluster) keyProviders() {
	const name, look = "edgereel_key_provider_up", "`edgereel node wrap --config FILE` on its host says why"
	for _, n := range c.nodes {
		up, wrapped := n.Metrics.gauge(name)
		if !wrapped {
			continue
		}
		var down []string
		for _, metric := range n.Metrics.after[name].GetMetric() {
			if metric.GetGauge().GetValue() == 0 {
				down = append(down, labelOf(metric, "provider"))
			}
		}
		if which := strings.Join(down, ", "); up == 0 {
			c.fail("keys of "+n.Name, "no provider unwraps them ("+which+"): it runs, and would not start again", "do not restart it; "+look)
		} else if len(down) > 0 {
			c.warn("keys of "+n.Name, which+" does not unwrap them: its next start depends on the other provider", look)
		}
	}
}
