package experiment

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/chaos/outside"
	"github.com/edgereel/edgereel/internal/util/wait"
)

// watcher turns the symptoms of somebody else's faults into events. A fault lasts from the first
// node's symptom until no node has one, so the loss of a region with several nodes is one fault.
type watcher struct {
	in *existing
	// quietSince is when the previous fault ended, and before has each node's last known process.
	quietSince time.Time
	before     statuses
	// streak counts each node's latest samples with a symptom, and quiet the latest without any.
	streak map[string]int
	quiet  int
	// fault is the current fault if it has nodes, and otherwise the next.
	fault Event
}

// watch records faults for the scenario's length, and a little longer if one has not ended.
func (in *existing) watch(ctx context.Context) {
	length := time.Duration(in.run.cfg.Scenario.Length)
	w := &watcher{in: in, quietSince: time.Now(), before: in.observer.view(), streak: map[string]int{}, fault: Event{ID: 1}}
	in.progress(fmt.Sprintf("watching for %s: inject the fault now, and heal it within that time", length))
	for wait.For(ctx, pollInterval) {
		w.sample(in.observer.view())
		if length -= pollInterval; length <= 0 && len(w.fault.Nodes) == 0 || length <= -in.patience() {
			break
		}
	}
	if f := w.fault; len(f.Nodes) > 0 {
		w.recordStart()
		f.Kind, f.Text = EventTrouble, "the fault of "+strings.Join(f.Nodes, ", ")+" was not healed when the run ended"
		in.run.event(f)
	}
}

func (w *watcher) sample(now statuses) {
	names := w.in.run.names()
	w.quiet++
	for _, node := range names {
		if w.streak[node]++; !now.lost(node, names) {
			w.streak[node] = 0
		}
		switch lost := w.streak[node] >= leastSamples; {
		case now.restarted(node, w.before):
			w.add(node, outside.Kill)
		case lost && now[node] == nil:
			w.add(node, outside.BlackHole)
		case lost:
			w.add(node, "cut")
		case slices.Contains(w.fault.Nodes, node) && (now[node] == nil || now[node].GetDigests() == nil && w.before[node].GetDigests() != nil):
			w.quiet = 0 // it is still starting
		}
		if now[node].GetDigests() != nil {
			w.before[node] = now[node]
		}
	}
	if f := w.fault; len(f.Nodes) > 0 && w.quiet >= leastSamples {
		w.recordStart()
		f.Kind, f.Text = EventHeal, "(observed, so its kind and times are estimates)"
		w.in.run.event(f)
		w.quietSince, w.fault = time.Now(), Event{ID: f.ID + 1}
	}
}

// add includes a node in the current fault, which is named after its gravest symptom.
func (w *watcher) add(node, fault string) {
	w.quiet = 0
	if gravity := []string{"cut", outside.BlackHole, outside.Kill}; slices.Index(gravity, fault) > slices.Index(gravity, w.fault.Fault) {
		w.fault.Fault = fault
	}
	if len(w.fault.Nodes) == 0 {
		w.fault.AtNS = w.in.observer.onset(node, w.quietSince).UnixNano()
	}
	if !slices.Contains(w.fault.Nodes, node) {
		w.fault.Nodes = append(w.fault.Nodes, node)
		w.in.progress("a fault of " + node + " is visible")
	}
}

// recordStart inserts the start of the current fault into the timeline, now that its nodes are known.
func (w *watcher) recordStart() {
	r, start := w.in.run, w.fault
	start.Kind = EventInject
	r.mu.Lock()
	defer r.mu.Unlock()
	at := len(r.timeline.Events)
	for at > 0 && r.timeline.Events[at-1].AtNS > start.AtNS {
		at--
	}
	r.timeline.Events = slices.Insert(r.timeline.Events, at, start)
}
