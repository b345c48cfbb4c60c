package experiment

import (
	"context"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

// keptAdvances is how many of a node's advances the observer remembers, about half a minute's.
const keptAdvances = 120

// observer keeps the latest status of each node of an existing cluster. Its polls are more patient
// than those for the leaders, so that a distant node does not look silent. mu guards nodes.
type observer struct {
	mu    sync.Mutex
	nodes map[string]observed
}

type observed struct {
	status *edgereelv1.StatusResponse
	at     time.Time
	// applied is the sum of the replicas' sequence numbers, and advances has the times at which it grew.
	applied  uint64
	advances []time.Time
}

func newObserver() *observer { return &observer{nodes: map[string]observed{}} }

// poll observes one node until ctx is canceled.
func (o *observer) poll(ctx context.Context, c *client.Client, node, token string) {
	for again := true; again; again = wait.For(ctx, pollInterval) {
		asked := time.Now()
		if status, err := statusOf(ctx, c, node, token, patientStatusLimit); err == nil {
			o.record(node, asked, status)
		}
	}
}

func (o *observer) record(node string, asked time.Time, status *edgereelv1.StatusResponse) {
	var applied uint64
	for _, s := range status.GetShards() {
		applied += s.GetShardSeq()
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	n := o.nodes[node]
	if applied > n.applied {
		n.applied, n.advances = applied, append(n.advances[max(0, len(n.advances)-keptAdvances):], asked)
	}
	n.status, n.at = status, time.Now()
	o.nodes[node] = n
}

// view returns the statuses of the nodes that have responded recently.
func (o *observer) view() statuses {
	o.mu.Lock()
	defer o.mu.Unlock()
	recent := statuses{}
	for name, n := range o.nodes {
		if time.Since(n.at) <= patientStatusLimit {
			recent[name] = n.status
		}
	}
	return recent
}

// onset estimates when a node's fault began, which is seconds before the others report it. It
// returns the start of the node's longest recent pause in applying operations after earliest.
func (o *observer) onset(node string, earliest time.Time) time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	advances := o.nodes[node].advances
	onset, end, longest := earliest, time.Now(), time.Duration(0)
	for i := len(advances) - 1; i >= 0 && end.After(earliest); i-- {
		start := advances[i].Add(-pollInterval) // the advance happened at some time between two polls
		if start.Before(earliest) {
			start = earliest
		}
		if end.Sub(start) > longest {
			onset, longest = start, end.Sub(start)
		}
		end = advances[i]
	}
	return onset
}
