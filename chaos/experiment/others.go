package experiment

import (
	"slices"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/internal/stats"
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

// others fills in r.Others with the latencies before and during the faults, for the
// shards that never lost their quorum.
func (r *Result) others() {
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
		if !rec.Mutating() || rec.Effect != history.Applied || len(r.maybeNoQuorum[rec.Shard]) > 0 {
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
