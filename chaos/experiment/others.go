package experiment

import (
	"slices"
	"time"

	"github.com/edgereel/edgereel/chaos/history"
	"github.com/edgereel/edgereel/chaos/internal/stats"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// Others holds the latencies of players whose shard never lost its quorum.
type Others struct {
	// QuietP99MS covers requests sent before the first fault, and FaultP99MS those
	// sent during a fault. Both count only acknowledged operations.
	QuietP99MS float64 `json:"quiet_p99_ms"`
	FaultP99MS float64 `json:"fault_p99_ms"`
	// FaultMaxMS is the highest latency during a fault. Each player waits for one
	// response at a time, so a long outage is a single sample and barely affects a
	// percentile.
	FaultMaxMS float64 `json:"fault_max_ms"`
	// Count is the number of acknowledged requests that were sent during a fault.
	Count int `json:"count"`
}

// severs reports whether the fault stops or disconnects a node, so that the node no
// longer counts toward a quorum.
func severs(f *scenario.Fault) bool {
	return f != nil && (f.Downs || slices.Contains([]string{"cut", "black_hole", "mute", "deaf", "flap"}, f.Name))
}

// orphaned reports for each shard whether it lost its quorum at some point.
func (t *Timeline) orphaned(shards []Voters) map[uint32]bool {
	faults, hit, lost := scenario.Faults(), map[string]int{}, map[uint32]bool{}
	for _, e := range t.Events {
		change := map[string]int{EventInject: 1, EventHeal: -1}[e.Kind]
		if change == 0 || !severs(faults[e.Fault]) {
			continue
		}
		for _, node := range e.Nodes {
			hit[node] += change
		}
		for _, s := range shards {
			left := 0
			for _, v := range s.Nodes {
				if hit[v] == 0 {
					left++
				}
			}
			lost[s.Shard] = lost[s.Shard] || 2*left <= len(s.Nodes)
		}
	}
	return lost
}

// others fills in r.Others with the latencies before and during the faults, for the
// shards that never lost their quorum.
func (r *Result) others(shards []Voters) {
	lost := r.Timeline.orphaned(shards)
	steady, first := r.Timeline.BeganNS, int64(0)
	type span struct{ from, to int64 }
	spans := map[int]*span{}
	for _, e := range r.Timeline.Events {
		switch {
		case e.Kind == EventSteady && first == 0:
			steady = e.AtNS
		case e.Kind == EventInject:
			if first == 0 {
				first = e.AtNS
			}
			spans[e.ID] = &span{from: e.AtNS}
		case e.Kind == EventHeal && spans[e.ID] != nil:
			spans[e.ID].to = e.AtNS
		}
	}
	var quiet, faulty []time.Duration
	for i := range r.Records {
		rec := &r.Records[i]
		if !rec.Mutating() || rec.Effect != history.Applied || lost[rec.Shard] {
			continue
		}
		took := time.Duration(rec.ReturnNS - rec.CallNS)
		if rec.CallNS >= steady && rec.CallNS < first {
			quiet = append(quiet, took)
			continue
		}
		for _, s := range spans {
			if rec.CallNS >= s.from && rec.CallNS < s.to {
				faulty = append(faulty, took)
				break
			}
		}
	}
	slices.Sort(quiet)
	slices.Sort(faulty)
	r.Others = Others{
		QuietP99MS: milliseconds(stats.Quantile(quiet, 99)), FaultP99MS: milliseconds(stats.Quantile(faulty, 99)), FaultMaxMS: milliseconds(stats.Quantile(faulty, 100)), Count: len(faulty),
	}
}
