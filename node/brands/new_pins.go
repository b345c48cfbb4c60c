package brands

import (
	"context"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// awaitNewPins waits until the retired releases that a change pins are loaded, which can take
// minutes for a table. The brand's players keep their version meanwhile. current may be nil.
func (s *Store) awaitNewPins(ctx context.Context, current *wallet.Operator, c Change) error {
	var retired []*registry.Release
	for _, g := range c.Request.GetCatalogue().GetGames() {
		isNew := current == nil || current.PinnedVersion(g.GetGame()) != g.GetVersion()
		if r := s.Registry.State().Release(g.GetGame(), g.GetVersion()); isNew && r != nil && r.Replaced {
			retired = append(retired, r)
		}
	}
	if len(retired) == 0 || s.AwaitPinned == nil {
		return nil
	}
	if _, err := s.next(current, c); err != nil { // an invalid request loads nothing
		return err
	}
	return s.AwaitPinned(ctx, retired)
}
