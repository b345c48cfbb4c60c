package doctor

import (
	"slices"
	"strings"

	dto "github.com/prometheus/client_model/go"
)

// keyProviders reports key providers that are down. A running node does not need them,
// so the problem would otherwise stay hidden until the node fails to restart.
func (c *cluster) keyProviders() {
	const name, look = "edgereel_key_provider_up", "run `edgereel node wrap --config FILE` on its host to see why"
	for _, n := range c.nodes {
		up, wrapped := n.Metrics.gauge(name)
		if !wrapped || keyFileHangs(n) { // the providers are not at fault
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

func keyFileHangs(n Node) bool {
	return slices.ContainsFunc(n.Metrics.after["edgereel_file_unusable"].GetMetric(), func(m *dto.Metric) bool {
		setting := labelOf(m, "setting")
		return labelOf(m, "cause") == "hangs" && (setting == "identity" || strings.HasPrefix(setting, "keys."))
	})
}
