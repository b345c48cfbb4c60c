package webhook

import (
	"context"

	"github.com/edgereel/edgereel/analytics"
)

// migrateCursors gives starting points to a webhook of v0.3.0, which has only cursors. Its shards
// without one start at their beginning. The object "starts" then shows that this migration is
// done. It returns [analytics.ErrEmpty] for a webhook that has no cursors either.
func (s *Sink) migrateCursors(ctx context.Context) error {
	shards, err := s.files.shards(ctx)
	if err != nil {
		return err
	}
	for _, shard := range shards {
		var stored state
		if err := s.files.load(ctx, stateName(shard), &stored); err != nil {
			return err
		}
		if seqOf(stored.Cursor) > 0 {
			return s.Start(ctx, nil)
		}
	}
	return analytics.ErrEmpty
}
