package shipper

import (
	"context"

	"github.com/edgereel/edgereel/storage/journal"
)

// followBoundary makes the backup give up the history that the cluster has pruned. The trust record
// and the roots go first, so that a restored cluster knows the boundary and can sign checkpoints.
func (t *task) followBoundary(ctx context.Context) error {
	s, isShard := t.source.(Shard)
	if !isShard {
		return nil
	}
	b := s.Journal.Boundary()
	if b.Seq == 0 || b.Seq == t.prunedSeq {
		return nil
	}
	// A restore uses the bundle that the heads name, so wait for the next round to name this one.
	if keys, err := t.uploadKeys(ctx); err != nil || keys.Name != t.head.Keys {
		return err
	}
	if err := t.Writer.EnsureRoots(ctx, s.ID, b.Seq, s.segmentRecords(), s.Roots); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, pruneTime)
	defer cancel()
	err := t.Writer.PruneSegments(limited, s.ID, b)
	if err == nil {
		t.prunedSeq = b.Seq
	}
	if err != nil && limited.Err() != nil {
		return ctx.Err() // the next task continues
	}
	return err
}

// skipPruned keeps the upload and the repair of segments behind the boundary.
func (h *History) skipPruned(b journal.Boundary) {
	h.Seq, h.WrittenOff = max(h.Seq, b.Seq), h.WrittenOff.Without(journal.Range{First: 1, Last: b.Seq})
}
