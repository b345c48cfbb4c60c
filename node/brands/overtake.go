package brands

import (
	"context"
	"errors"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// Overtake repairs the registry if it lacks any of the profiles that a shard holds.
func (s *Store) Overtake(ctx context.Context, held []wallet.Operator) (err error) {
	state := s.Registry.State()
	if state.Replaying() {
		return nil
	}
	for _, have := range held {
		if stored := state.Operator(have.Operator); isAhead(&have, stored) {
			err = errors.Join(err, s.overtake(ctx, &have, stored))
		}
	}
	return err
}

// isAhead reports whether a shard has a revision or a currency that the registry does not know.
func isAhead(held, stored *wallet.Operator) bool {
	for _, c := range held.Currencies() {
		if _, known := stored.OwnCurrency(c.Code); !known {
			return true
		}
	}
	return held.Revision() > stored.Revision() || stored != nil && held.Revision() == stored.Revision() && !sameInShards(held, stored)
}

// overtake repairs a registry that has lost changes, which happens if it was restored from
// an older backup than a shard. The profile that was changed last gets a revision above
// both. If this node's copy of the registry is only lagging, the registry refuses that.
func (s *Store) overtake(ctx context.Context, held, stored *wallet.Operator) error {
	next := keepDisplayNames(stored, editable(held))
	if stored != nil && stored.Settings.ChangedAtMS >= held.Settings.ChangedAtMS {
		next = editable(stored)
	}
	next.Settings.Revision = max(held.Revision(), stored.Revision()) + 1
	// Wallets may exist in the currencies of either profile.
	next.Settings.Currencies = mergeCurrencies(next.Currencies(), mergeCurrencies(held.Currencies(), stored.Currencies()))
	_, err := s.Registry.Submit(ctx, registry.Op{
		Person: "node " + s.Node, Reason: "a shard has a revision that the registry has lost",
		PutOperator: &registry.PutOperator{Profile: wallet.EncodeOp(next), Replaces: stored.Revision(), Summary: "recovered"},
	})
	if refusal, ok := errors.AsType[*registry.Refusal](err); ok && refusal.Code == registry.CodeStale {
		return nil
	}
	return err
}
