package doctor

import "strings"

// keyProviders reports key providers that are down. A running node does not need them,
// so the problem would otherwise stay hidden until the node fails to restart.
func (c *cluster) keyProviders() {
	const name, look = "edgereel_key_provider_up", "run `edgereel node wrap --config FILE` on its host to see why"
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
			c.fail("keys of "+n.Name, "no key provider can unwrap them ("+which+"): the node is running, but could not start again", "do not restart it; "+look)
		} else if len(down) > 0 {
			c.warn("keys of "+n.Name, which+" cannot unwrap them: the node's next start depends on the other provider", look)
		}
	}
}
