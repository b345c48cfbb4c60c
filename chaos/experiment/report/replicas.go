package report

import (
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/chaos/experiment"
)

// elections counts new terms. Every election starts one, even if nobody wins it.
func (a axis) elections(events []experiment.Event) chart {
	counts, terms, total := make([]float64, a.buckets), map[uint32]uint64{}, uint64(0)
	for _, e := range events {
		if before := terms[e.Shard]; e.Kind == experiment.EventLeader && e.Term > before {
			if terms[e.Shard] = e.Term; before > 0 {
				counts[a.bucket(e.AtNS)] += float64(e.Term - before)
				total += e.Term - before
			}
		}
	}
	return line(fmt.Sprintf("Elections, including leadership transfers: %d in all", total), "", counts)
}

// lag returns a chart for each voter, all on the same scale. A sample covers the time since the
// previous one.
func (a axis) lag(samples []experiment.LagSample) (all []chart) {
	values, silent := map[string][]float64{}, map[string][]period{}
	most, sinceNS := 0.0, a.beganNS
	for _, sample := range samples {
		for node, operations := range sample.Operations {
			if values[node] == nil {
				values[node] = unmeasured(chartWidth)
			}
			if slices.Contains(sample.Silent, node) {
				silent[node] = append(silent[node], period{sinceNS, sample.AtNS, "no response"})
				continue
			}
			most = max(most, float64(operations))
			for x := int(a.x(sinceNS)); x < min(int(max(a.x(sample.AtNS), a.x(sinceNS)+1)), chartWidth); x++ {
				raise(&values[node][x], float64(operations))
			}
		}
		sinceNS = sample.AtNS
	}
	for _, node := range slices.Sorted(maps.Keys(values)) {
		all = append(all, chart{Title: node, Unit: "operations", Values: values[node], Top: niceMax(most), Height: lagHeight, Silent: a.bands(silent[node])})
	}
	return all
}

// lane is one row of the leadership chart. The row without a Node has the leaderless shards.
type lane struct {
	Node string
	Y    int
	Bars []band
}

// lanes shows when each node led which shards. A leadership ends when it was last confirmed.
func (a axis) lanes(t experiment.Timeline, nodes []experiment.Node) (all []lane) {
	periods, current := map[string][]period{"": nil}, map[uint32]experiment.Event{}
	for _, n := range nodes {
		periods[n.Name] = nil
	}
	end := func(shard uint32, atNS int64) {
		if e := current[shard]; len(e.Nodes) > 0 {
			periods[e.Nodes[0]] = append(periods[e.Nodes[0]], period{e.AtNS, atNS, fmt.Sprintf("shard %d, term %d", shard, e.Term)})
		}
	}
	for _, e := range t.Events {
		if e.Kind != experiment.EventLeader {
			continue
		}
		end(e.Shard, e.AtNS-e.LeaderlessNS)
		if current[e.Shard] = e; e.LeaderlessNS > 0 {
			periods[""] = append(periods[""], period{e.AtNS - e.LeaderlessNS, e.AtNS, fmt.Sprintf("shard %d, %d ms", e.Shard, e.LeaderlessNS/1e6)})
		}
	}
	for _, shard := range slices.Sorted(maps.Keys(current)) {
		end(shard, t.EndedNS)
	}
	for i, node := range slices.Sorted(maps.Keys(periods)) {
		all = append(all, lane{Node: node, Y: i * laneHeight, Bars: a.bands(periods[node])})
	}
	return all
}
