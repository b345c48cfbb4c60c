package draws

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/registry"
)

// replaying is the registry of a node that is reading its log.
type replaying struct {
	state *registry.State
}

func (r *replaying) State() *registry.State { return r.state }

func TestPolicy_DoesNotGuessAfterAStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &replaying{state: registry.NewState()}
		starting, running := New(r.State), New(r.State)
		running.Run(t.Context(), func(context.Context) bool { return true })
		for _, step := range []struct {
			op                registry.Op
			starting, running gamelogic.Algorithm
		}{
			{registry.Op{ID: "founding", Version: 1, Found: &registry.Found{}}, 0, 2},
			{registry.Op{ID: "v0.4.0", Version: 4, Found: &registry.Found{}}, 0, 1},
			{registry.Op{ID: "activation", Version: 6, Found: &registry.Found{}}, 0, 1},
			{registry.Op{ID: "switch", Version: 9, Found: &registry.Found{}}, 2, 2},
		} {
			step.op.Person = "ann"
			r.state, _ = r.state.Apply(&step.op)
			if a, b := starting.Known(), running.Known(); a != step.starting || b != step.running {
				t.Errorf("after %s, a starting node has algorithm %d and a running one %d", step.op.ID, a, b)
			}
		}
	})
}
