// Package draws tells shard leaders the cluster's draw algorithm, and switches it (PROTOCOL 13).
// Only the registry stores it, so the journals gain no record that a released verifier would reject.
// The package also switches the rule of capped jackpot tiers (PROTOCOL 56).
package draws

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

const (
	checkEvery    = 50 * time.Millisecond
	switchTimeout = 4 * time.Second
)

// Registry is the part of [registry.Service] that a Policy uses.
type Registry interface {
	State() *registry.State
	CatchUp(ctx context.Context)
	Submit(ctx context.Context, op registry.Op) (registry.Result, error)
}

// Policy is safe for concurrent use.
type Policy struct {
	registry Registry
	caughtUp chan struct{}
}

// New returns a Policy, whose Run method must be called once.
func New(r Registry) *Policy { return &Policy{registry: r, caughtUp: make(chan struct{})} }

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
		return p.registry.State().DrawAlgorithm()
	default:
	}
	if s := p.registry.State(); s.AtLedger8() && s.DrawAlgorithm() == gamelogic.AlgorithmSeedsAndStep {
		return gamelogic.AlgorithmSeedsAndStep // no later operation can change this
	}
	return 0
}

// Switch commits an administrator's choice. It returns an API error, and is safe to retry.
func (p *Policy) Switch(ctx context.Context, algorithm uint32, actor string) error {
	if algorithm != uint32(gamelogic.AlgorithmSeedsAndStep) {
		return api.Refuse("invalid", "a cluster can switch only to draw algorithm 2")
	}
	ctx, cancel := context.WithTimeout(ctx, switchTimeout)
	defer cancel()
	if p.registry.CatchUp(ctx); !p.registry.State().AtLedger8() {
		return api.Refuse("not_activated", "draw algorithm 2 needs ledger version 8")
	}
	if p.Known() == gamelogic.AlgorithmSeedsAndStep {
		return nil
	}
	return p.submit(ctx, registry.Op{Person: actor, Actor: actor, SwitchDraws: &registry.SwitchDraws{}})
}

// SwitchCaps is like [Policy.Switch], for the rule of capped tiers.
func (p *Policy) SwitchCaps(ctx context.Context, rule uint32, actor string) error {
	op, version := &registry.SwitchCaps{}, 9
	if rule == wallet.CapRuleEqualShares {
		op.Rule, version = wallet.CapRuleEqualShares, 10
	} else if rule != wallet.CapRuleShard {
		return api.Refuse("invalid", "a cluster can switch only to cap rule 2 or 3")
	}
	ctx, cancel := context.WithTimeout(ctx, switchTimeout)
	defer cancel()
	if p.registry.CatchUp(ctx); !p.registry.State().CanSwitchCaps(op) {
		return api.Refuse("not_activated", "cap rule %d needs ledger version %d", rule, version)
	}
	return p.submit(ctx, registry.Op{Person: actor, Actor: actor, SwitchCaps: op})
}

func (p *Policy) submit(ctx context.Context, op registry.Op) error {
	if _, err := p.registry.Submit(ctx, op); err != nil {
		return api.RefuseWithHint("registry_undecided", "Retry the same request.", "the registry did not confirm the switch: %s", err)
	}
	return nil
}
