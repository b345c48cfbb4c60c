package scenario

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/transport/simnet/continents"
)

const leastBandwidthMbit = 0.01

// applyProfile fills in what the file does not say about the links between regions.
func (t *Target) applyProfile() {
	if t.Network != continents.Name {
		return
	}
	t.Jitter = cmp.Or(t.Jitter, new(Duration(continents.Jitter)))
	t.LossPercent = cmp.Or(t.LossPercent, new(100*continents.Loss))
	t.BandwidthMbit = cmp.Or(t.BandwidthMbit, new(float64(continents.BandwidthMbit)))
	if t.RTT == nil {
		t.RTT = map[string]Duration{}
	}
	known := slices.Concat(continents.AreaRegions[:]...)
	for j, b := range known {
		for _, a := range known[:j] {
			if slices.Contains(t.Regions, a) && slices.Contains(t.Regions, b) && !t.hasRTT(a, b) {
				t.RTT[a+"/"+b] = Duration(2 * continents.AreaPath(a, b).Delay)
			}
		}
	}
}

func (t *Target) hasRTT(a, b string) bool {
	_, there := t.RTT[a+"/"+b]
	_, back := t.RTT[b+"/"+a]
	return there || back
}

// network checks the links between the target's regions.
func (c *checker) network() {
	t := c.Target
	for _, pair := range slices.Sorted(maps.Keys(t.RTT)) {
		a, b, ok := strings.Cut(pair, "/")
		if !ok || a == b || !slices.Contains(t.Regions, a) || !slices.Contains(t.Regions, b) {
			c.bad(0, "target.rtt: %q is not a pair of the target's regions, such as eu-west/us-east", pair)
		}
	}
	if p := t.LossPercent; p != nil && !(*p >= 0 && *p < 100) { // this form also rejects NaN
		c.bad(0, "target.loss_percent %g must be at least 0 and below 100", *p)
	}
	if b := t.BandwidthMbit; b != nil && !(*b == 0 || *b >= leastBandwidthMbit) {
		c.bad(0, "target.bandwidth_mbit %g must be at least %g, or 0 for no limit", *b, leastBandwidthMbit)
	}
	if len(t.Regions) == 1 && (t.Jitter != nil || t.LossPercent != nil || t.BandwidthMbit != nil) {
		c.bad(0, "target: network, jitter, loss_percent and bandwidth_mbit apply between regions; add a region or remove them")
	}
	if t.Network != "" && t.Network != continents.Name {
		c.bad(0, "target.network %q is not known; the only profile is %s", t.Network, continents.Name)
	}
	for i, b := range t.Regions {
		for _, a := range t.Regions[:i] {
			if t.Network == continents.Name && !t.hasRTT(a, b) {
				c.bad(0, "target.network: %s has no round trip for %s/%s; add it to target.rtt", t.Network, a, b)
			}
		}
	}
}
