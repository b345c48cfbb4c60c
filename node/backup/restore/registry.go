package restore

import (
	"crypto/rand"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// This file reads and changes the restored registry.

// registryTrustRecord returns nil if the trust record has never changed.
func (r *run) registryTrustRecord() []byte {
	if trust := r.registry.State().Trust(); trust != nil {
		return trust.Record
	}
	return nil
}

// registerPlacement records the next version of the placement.
func (r *run) registerPlacement(next *placement.Placement) error {
	op := &registry.Op{Place: &registry.Place{Next: *next}}
	if next.Areas != nil {
		const firstRulesWithAreas = 7
		op.Version = firstRulesWithAreas
	}
	return r.changeRegistry(op)
}

func (r *run) changeRegistry(op *registry.Op) error {
	const firstRulesWithPlacement = 3
	op.Version, op.ID, op.Person = max(op.Version, firstRulesWithPlacement), rand.Text(), "restore"
	state, result := r.registry.State().Apply(op)
	if result.Refusal != nil {
		return result.Refusal
	}
	snapshot, err := state.Snapshot()
	if err != nil {
		return err
	}
	return r.registry.Restore(snapshot)
}
