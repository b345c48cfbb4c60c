package releases

import (
	"context"
	"slices"
)

// Reconcile treats a shard like those passed to Start, until ctx is done. It must be called
// after Start, and shard must be comparable.
func (s *Service) Reconcile(ctx context.Context, shard Shard) {
	s.mu.Lock()
	s.shards = append(slices.Clone(s.shards), shard)
	s.mu.Unlock()
	newReconciler(s, shard).run(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.shards = slices.DeleteFunc(slices.Clone(s.shards), func(other Shard) bool { return other == shard })
}
