package report

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment"
)

// replicaCharts shows the elections and, if the run has recorded it, each voter's lag.
func (v *view) replicaCharts(t experiment.Timeline, span time.Duration) {
	width, count := buckets(span)
	bucket := func(ns int64) int { return min(max(int(time.Duration(ns-t.BeganNS)/width), 0), count-1) }

	// Every election starts a term, also one that nobody wins.
	elections, terms, total := make([]float64, count), map[uint32]uint64{}, uint64(0)
	for _, e := range t.Events {
		if before := terms[e.Shard]; e.Kind == experiment.EventLeader && e.Term > before {
			if terms[e.Shard] = e.Term; before > 0 {
				elections[bucket(e.AtNS)] += float64(e.Term-before) / width.Seconds()
				total += e.Term - before
			}
		}
	}
	v.Charts = append(v.Charts, line(fmt.Sprintf("Elections per second, including leadership transfers: %d in all", total), "/s", elections))

	var most uint64
	for _, sample := range t.Lag {
		for _, operations := range sample.Operations {
			most = max(most, operations)
		}
	}
	top, points := niceMax(float64(most)), map[string][]byte{}
	for _, sample := range t.Lag {
		x := min(float64(sample.AtNS-t.BeganNS)/float64(span), 1) * chartWidth
		for node, operations := range sample.Operations {
			points[node] = fmt.Appendf(points[node], "%.1f,%.1f ", x, lagHeight*(1-float64(operations)/top))
		}
	}
	for _, node := range slices.Sorted(maps.Keys(points)) {
		v.Lag = append(v.Lag, chart{Title: node, Line: string(points[node]), Max: fmt.Sprintf("%.0f operations", top), Height: lagHeight})
	}
}
