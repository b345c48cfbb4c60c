package trust

import (
	"context"

	"github.com/edgereel/edgereel/node/trust/keystore"
)

// A cluster that v0.2.0 or an earlier release founded gave its edges the rights of voters. This
// migration ends that with one change of the trust record (PROTOCOL 34), which also records that
// it is done.

// migrateEdges returns once the edges are restricted, or when ctx is done.
func (s *Service) migrateEdges(ctx context.Context) {
	ctx, done := context.WithCancel(ctx)
	defer done()
	s.repeat(ctx, "restrict edges", func(ctx context.Context) error {
		if s.Store.View().RestrictsEdges() {
			done()
			return nil
		}
		if !s.Registry.Leads() {
			return nil
		}
		return s.change(ctx, s.ownEvent("edges restricted", "all edges"), func(v *keystore.View, next *keystore.Record) error {
			next.EdgesRestricted = true
			s.addVoters(v, next)
			return nil
		})
	})
}
