package doctor

import (
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/node/telemetry/capacity"
)

// capacity warns of each limit that is nearly used up. Voters report most of them alike.
func (c *cluster) capacity() {
	for _, ceiling := range capacity.All() {
		fullest := map[string]capacity.Reading{}
		for _, n := range c.nodes {
			for _, r := range n.Metrics.readings(ceiling) {
				if r.NearlyFull() && r.Ratio() > fullest[r.Subject].Ratio() {
					fullest[r.Subject] = r
				}
			}
		}
		for _, r := range slices.SortedFunc(maps.Values(fullest), capacity.FullestFirst) {
			c.warn("capacity", fmt.Sprintf("%s has %.0f of the %.0f %s (%d %%)", r.Subject, r.Used, r.Limit, ceiling.Unit, int(100*r.Ratio())),
				ceiling.WayOut+"; see "+ceiling.ID+" in docs/reference/hosts.md#limits-and-growth")
		}
	}
}

// readings returns none for an edge.
func (m *Metrics) readings(ceiling capacity.Ceiling) (readings []capacity.Reading) {
	if m == nil {
		return nil
	}
	bySubject := func(name string) map[string]float64 {
		values := map[string]float64{}
		for _, metric := range m.after[name].GetMetric() {
			if labelOf(metric, "ceiling") == ceiling.ID {
				values[labelOf(metric, "subject")] = metric.GetGauge().GetValue()
			}
		}
		return values
	}
	used := bySubject("edgereel_capacity_used")
	for subject, limit := range bySubject("edgereel_capacity_limit") {
		readings = append(readings, capacity.Reading{Subject: subject, Used: used[subject], Limit: limit})
	}
	return readings
}
