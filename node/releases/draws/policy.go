// Package draws tells shard leaders the cluster's draw algorithm (PROTOCOL 13). Only the registry
// stores it, and a cluster that comes from v0.4.0 keeps algorithm 1 until it activates this release.
package draws

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
)

const checkEvery = 50 * time.Millisecond

// Policy is safe for concurrent use.
type Policy struct {
	state    func() *registry.State
	caughtUp chan struct{}
}

// New returns a Policy, whose Run method must be called once.
func New(state func() *registry.State) *Policy {
	return &Policy{state: state, caughtUp: make(chan struct{})}
}

// Run returns once the node has read the registry. Until then, an old cluster can look like a new
// one, and a switch can be missing.
func (p *Policy) Run(ctx context.Context, caughtUp func(context.Context) bool) {
	for !caughtUp(ctx) {
		if !wait.For(ctx, checkEvery) {
			return
		}
	}
	close(p.caughtUp)
}

// Known returns the algorithm of new seeds, or 0 if the node does not know it yet.
func (p *Policy) Known() gamelogic.Algorithm {
	select {
	case <-p.caughtUp:
		return p.state().DrawAlgorithm()
	default:
	}
	if s := p.state(); s.DrawsAreFinal() {
		return s.DrawAlgorithm()
	}
	return 0
}
