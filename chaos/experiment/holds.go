package experiment

import (
	"context"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/chaos/experiment/processes"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// keepsStopped reports whether a fault terminates its nodes, and is healed by starting them.
func keepsStopped(fault string) bool {
	return slices.Contains([]string{"kill", "pause_kill", "stop", "upgrade", "key_service_down"}, fault)
}

// holds counts the faults that keep each node down. mu guards count.
type holds struct {
	mu    sync.Mutex
	count map[string]int
}

// add changes the counts of the nodes, and returns those that no fault holds any more.
func (h *holds) add(nodes []string, change int) (free []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.count == nil {
		h.count = map[string]int{}
	}
	for _, name := range nodes {
		if h.count[name] += change; h.count[name] == 0 {
			free = append(free, name)
		}
	}
	return free
}

// injectHeld injects a fault that stops or pauses nodes. If such faults overlap on a node, it
// returns when the last of them is healed.
func injectHeld(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	held := &in.paused
	if keepsStopped(i.Fault.Name) {
		held = &in.stopped
	}
	held.add(nodes, 1)
	made, err := injectors()[i.Fault.Name](in, ctx, i, nodes)
	if err != nil {
		held.add(nodes, -1)
		return made, err
	}
	made.heal = func(ctx context.Context) error {
		free := held.add(nodes, -1)
		if held == &in.paused {
			return in.signalAll(free, (*processes.Process).Resume)
		}
		return in.startAll(free)(ctx)
	}
	return made, nil
}
