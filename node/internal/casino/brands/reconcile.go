package brands

import (
	"context"
	"errors"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/util/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

const reconcileEvery = time.Second

// Run keeps a shard in step with the registry while this node leads it, until ctx is done.
// It completes the changes whose calls did not reach every shard.
func (s *Store) Run(ctx context.Context, shard Shard) {
	for wait.Next(ctx, reconcileEvery) {
		if err := s.reconcile(ctx, shard); err != nil && ctx.Err() == nil {
			s.Log.WarnContext(ctx, "an operator's profile differs between a shard and the registry; retrying", "error", err)
		}
	}
}

func (s *Store) reconcile(ctx context.Context, shard Shard) (err error) {
	if !shard.Leads() || !s.Registry.State().AtLedger6() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	var held []wallet.Operator
	var version uint8
	shard.View(func(sh *wallet.Shard) { held, version = sh.OperatorProfiles(), sh.Head().Version })
	state, revisions := s.Registry.State(), map[string]uint64{}
	for _, have := range held {
		revisions[have.Operator] = have.Revision()
		if stored := state.Operator(have.Operator); isAhead(&have, stored) {
			err = errors.Join(err, s.overtake(ctx, &have, stored))
		}
	}
	for _, want := range state.Operators() {
		if want.Revision() > revisions[want.Operator] && version >= wallet.VersionOf(want) {
			_, failed := shard.Submit(ctx, consensus.Propose(wallet.ID{}, want))
			if refusal, ok := errors.AsType[*wallet.Refusal](failed); !ok || refusal.Code != wallet.CodeStaleProfile {
				err = errors.Join(err, failed)
			}
		}
	}
	return err
}

// isAhead reports whether a shard has a revision that the registry does not know.
func isAhead(held, stored *wallet.Operator) bool {
	return held.Revision() > stored.Revision() || stored != nil && held.Revision() == stored.Revision() && !same(held, stored)
}

// overtake repairs a registry that has lost changes, which happens if it was restored from
// an older backup than a shard. The profile that was changed last gets a revision above
// both. If this node's copy of the registry is only lagging, the registry refuses that.
func (s *Store) overtake(ctx context.Context, held, stored *wallet.Operator) error {
	next := editable(held)
	if stored != nil && stored.Settings.ChangedAtMS >= held.Settings.ChangedAtMS {
		next = editable(stored)
	}
	next.Settings.Revision = held.Revision() + 1
	_, err := s.Registry.Submit(ctx, registry.Op{
		Person: "node " + s.Node, Reason: "a shard has a revision that the registry has lost",
		PutOperator: &registry.PutOperator{Profile: wallet.EncodeOp(next), Replaces: stored.Revision(), Summary: "recovered"},
	})
	if refusal, ok := errors.AsType[*registry.Refusal](err); ok && refusal.Code == registry.CodeStale {
		return nil
	}
	return err
}
