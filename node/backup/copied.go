package backup

import (
	"context"
	"errors"
	"time"
)

// batchSlack allows for a batch whose name is older than the entries before it, because another
// node wrote it.
const batchSlack = time.Minute

// CopiedChain is like Chain for a target that may be a copy of a live one. A sync tool lists first
// and copies later, so the heads can name entries and a snapshot that the copy lacks. The chain then
// ends at the last complete point, and short is true. A hole that anything follows remains a defect.
func (s Series) CopiedChain(ctx context.Context, group uint32, atMS int64) (c Chain, short bool, err error) {
	c, err = s.Chain(ctx, group, atMS)
	if defect := DefectOf(err); c.Snapshot.Name == "" || defect != ErrTruncatedTail && defect != ErrMissingEntries && defect != ErrMissingManifest {
		return c, false, err
	}
	head, err := s.Head(ctx, group)
	if err != nil {
		return c, false, err
	}
	// The head forgets its batches once their entries have an object, which the copy may lack too.
	head.Batched.OldestMS = max(1, c.End.RestorePointMS-batchSlack.Milliseconds())
	for _, m := range c.Entries {
		if m.InBatch() {
			head.Batched.OldestMS = min(head.Batched.OldestMS, int64(numbersIn(m.Name)[0]))
		}
	}
	if c, err = s.ChainFrom(ctx, c.Snapshot, head, atMS); !errors.Is(err, ErrTruncatedTail) {
		return c, false, err
	}
	for name, err := range s.names(ctx, KindEntries, group, c.End.Index+1) {
		if err == nil {
			err = s.explainEnd(ctx, c, head, Manifest{Name: name}, atMS)
		}
		if err != nil {
			return c, false, err
		}
	}
	if c.End.Index+1 == head.Batched.First { // the group may have been idle for hours before
		c.End.RestorePointMS = max(c.End.RestorePointMS, head.Batched.PointMS)
	}
	return c, true, nil
}
