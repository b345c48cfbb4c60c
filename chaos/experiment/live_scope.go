package experiment

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/edgereel/edgereel/internal/wait"
)

// straySamples is how many samples in a row must show trouble at a node that no fault selected. It
// is generous, because a faulty node spreads false suspicions, which take a moment to refute.
const straySamples = 2 * leastSamples

// scope has the nodes that faults have selected since the cluster was last healthy.
type scope struct {
	mu       sync.Mutex
	selected []string
}

func (s *scope) add(nodes []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.selected = slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.selected, nodes))))
}

func (s *scope) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.selected = nil
}

func (s *scope) nodes() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.selected
}

// guardScope aborts the run, which heals its faults, if they reach further than the scenario declares.
func (in *existing) guardScope(ctx context.Context, abort context.CancelCauseFunc) {
	// untouched has the statuses from before the first fault, of the nodes that no fault has selected.
	untouched, began := in.observer.view(), false
	for streak := 0; wait.For(ctx, pollInterval); {
		selected, now := in.scope.nodes(), in.observer.view()
		if began = began || len(selected) > 0; !began {
			maps.Copy(untouched, now)
		}
		for _, node := range selected {
			delete(untouched, node)
		}
		spared := slices.DeleteFunc(in.run.names(), func(node string) bool { return slices.Contains(selected, node) })
		trouble := in.strayTrouble(now, untouched, spared)
		if streak++; trouble == "" || len(selected) == 0 {
			streak = 0
		}
		if streak >= straySamples {
			err := fmt.Errorf("the fault selects only %s, but %s", strings.Join(selected, ", "), trouble)
			in.run.event(Event{Kind: EventAbort, Text: err.Error()})
			abort(err)
			return
		}
	}
}

// strayTrouble describes what is wrong with the nodes that should be unaffected, or returns "".
func (in *existing) strayTrouble(now, before statuses, spared []string) string {
	var lost, silent, restarted []string
	for _, node := range spared {
		switch {
		case now.restarted(node, before):
			restarted = append(restarted, node)
		case now.lost(node, spared):
			lost = append(lost, node)
		case now[node] == nil:
			silent = append(silent, node)
		}
	}
	switch {
	case len(spared) > 0 && len(now) == 0:
		return "no node responds: this machine was cut off, or every node was hit; check where the command runs"
	case len(restarted) > 0:
		return strings.Join(restarted, ", ") + " also restarted; check which hosts the command hits"
	case len(lost) > 0:
		return fmt.Sprintf("%s also lost contact with other nodes; check which hosts the command hits", strings.Join(lost, ", "))
	case len(silent) > 0:
		return fmt.Sprintf("this machine also lost contact with %s; check where the command runs and which hosts it hits", strings.Join(silent, ", "))
	}
	return in.closedPort(spared)
}

var errRunnerCutOff = errors.New("no node responded for a while, but the cluster shows no sign of a fault, so this machine was probably cut off; repeat the run from a reliable network")

// confirmBlackout returns errRunnerCutOff unless the nodes themselves were interrupted while all
// of them were silent.
func (in *existing) confirmBlackout(ctx context.Context, before statuses) error {
	names := in.run.names()
	in.await(ctx, func(now statuses) string {
		if len(now) < len(names) {
			return "a node is still silent"
		}
		return ""
	})
	ctx, cancel := context.WithTimeout(ctx, noticedWithin) // the elections take a moment
	defer cancel()
	for !in.observer.view().interruptedSince(before) {
		if !wait.For(ctx, pollInterval) {
			return errRunnerCutOff
		}
	}
	return nil
}
