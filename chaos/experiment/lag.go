package experiment

import (
	"context"
	"maps"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
)

// LagSample says how far the voters were behind at one moment.
type LagSample struct {
	AtNS int64 `json:"at_ns"`
	// Operations is what each voter had yet to apply, summed over its shards and the registry.
	// A voter that does not respond counts with its last known position.
	Operations map[string]uint64 `json:"operations"`
	// Silent lists the nodes that have not responded since the previous sample.
	Silent []string `json:"silent,omitempty"`
}

func (r *run) remember(name string, status *edgereelv1.StatusResponse) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.latest == nil {
		r.latest, r.responded = statuses{}, map[string]bool{}
	}
	r.latest[name], r.responded[name] = status, true
}

// sampleLag adds a sample to the timeline every second, and notes the nodes' versions, until ctx is canceled.
func (r *run) sampleLag(ctx context.Context) {
	for wait.For(ctx, time.Second) {
		r.mu.Lock()
		maps.DeleteFunc(r.latest, func(name string, _ *edgereelv1.StatusResponse) bool { return r.isAbsent(name) })
		silent := slices.DeleteFunc(slices.Sorted(maps.Keys(r.latest)), func(name string) bool { return r.responded[name] })
		clear(r.responded)
		r.timeline.Observed.noteNodes(r.latest)
		r.timeline.Lag = append(r.timeline.Lag, LagSample{AtNS: time.Now().UnixNano(), Operations: r.latest.lag(), Silent: silent})
		r.mu.Unlock()
	}
}

// lag compares the voters with each other, because one that hears nothing reports no lag itself.
func (all statuses) lag() map[string]uint64 {
	operations := map[string]uint64{}
	for _, g := range all.groups() {
		for _, voter := range g.voters {
			if all[voter] != nil {
				operations[voter] += g.seq - g.replicas[voter].GetShardSeq()
			}
		}
	}
	return operations
}
