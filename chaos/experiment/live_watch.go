package experiment

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment/outside"
	"github.com/edgereel/edgereel/internal/wait"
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
	// silent counts the latest samples in which no node responded, and last has each node's status before them.
	silent int
	last   statuses
	// showed counts the samples of the current fault with a symptom.
	showed int
	// fault is the current fault if it has nodes, and otherwise the next.
	fault Event
}

// watch records faults for the scenario's length, and a little longer if one has not ended.
func (in *existing) watch(ctx context.Context, abort context.CancelCauseFunc) {
	length := time.Duration(in.run.cfg.Scenario.Length)
	w := &watcher{in: in, quietSince: time.Now(), before: in.observer.view(), last: statuses{}, streak: map[string]int{}, fault: Event{ID: 1}}
	in.progress(fmt.Sprintf("watching for %s: inject the fault now, and heal it within that time", length))
	for wait.For(ctx, pollInterval) {
		length -= pollInterval
		now, outOfPatience := in.observer.view(), length <= -in.patience()
		if len(now) == 0 && !outOfPatience {
			w.silent++
			continue
		}
		if err := w.judgeSilence(ctx); err != nil && ctx.Err() == nil {
			in.run.event(Event{Kind: EventAbort, Text: err.Error()})
			abort(err)
			break
		}
		w.sample(in.observer.view())
		if length <= 0 && len(w.fault.Nodes) == 0 || outOfPatience {
			break
		}
	}
	if f := w.fault; len(f.Nodes) > 0 {
		w.recordStart()
		f.Kind, f.Text = EventTrouble, "the fault of "+strings.Join(f.Nodes, ", ")+" was not healed when the run ended"
		in.run.event(f)
	}
}

// judgeSilence decides whether a period in which no node responded was a fault of them all.
func (w *watcher) judgeSilence(ctx context.Context) error {
	silent := w.silent
	if w.silent = 0; silent < leastSamples {
		return nil
	}
	if err := w.in.confirmBlackout(ctx, w.last); err != nil {
		return err
	}
	for _, node := range w.in.run.names() {
		w.add(node, outside.BlackHole)
	}
	w.showed += silent
	return nil
}

func (w *watcher) sample(now statuses) {
	maps.Copy(w.last, now)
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
	if w.quiet == 0 {
		w.showed++
	}
	if f := w.fault; len(f.Nodes) > 0 && w.quiet >= leastSamples {
		w.recordStart()
		f.Kind, f.Text = EventHeal, "(observed, so its kind and times are estimates)"
		f.ShowedNS = int64(time.Duration(w.showed) * pollInterval)
		w.in.run.event(f)
		w.quietSince, w.fault, w.showed = time.Now(), Event{ID: f.ID + 1}, 0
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
