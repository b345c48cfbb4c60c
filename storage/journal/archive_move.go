package journal

import (
	"context"
	"errors"
	"fmt"
)

// FirstHere returns the oldest sealed segment on local disk that is not known to be corrupt.
func (j *Journal) FirstHere() (SegmentRef, bool) {
	intact := j.table.intactLocal()
	if len(intact) == 0 {
		return SegmentRef{}, false
	}
	return j.SegmentAt(intact[0].First)
}

// ArchiveContext moves a sealed segment, normally the one returned by FirstHere, to the
// archive. The local file is removed only after the archived copy is durable and has been
// read back. If writing to the archive fails, the journal is unchanged and the call can be
// retried.
func (j *Journal) ArchiveContext(ctx context.Context, ref SegmentRef) error {
	err := j.upload(ctx, ref)
	if err == nil {
		err = j.store.whileInstalling(func() error { return j.store.dropLocal(ref.span(), ref) })
	}
	if err != nil {
		return fmt.Errorf("archive segment %d to %d of shard %d: %w", ref.First, ref.Last, j.cfg.Shard, err)
	}
	return nil
}

func (j *Journal) upload(ctx context.Context, ref SegmentRef) error {
	if err := j.store.checkLocal(ref); err != nil {
		return err
	}
	// Verify first, so that a corrupt file never replaces another node's good copy.
	s, err := j.reader.readVerified(ctx, ref.First)
	if err != nil {
		return err
	}
	return j.archive.putSegment(ctx, s.ref, s.data)
}

// NextToArchive returns the oldest local records that are not known to be corrupt, in the unit
// that ArchiveRange moves: a whole pack, or else one segment.
func (j *Journal) NextToArchive() (Range, bool) {
	ref, ok := j.FirstHere()
	if span := j.shape.packOf(ref.First); ok && j.packer.isWholePack(span) {
		return span, true
	}
	return ref.span(), ok
}

// ArchiveRange is like ArchiveContext for a range that NextToArchive returned.
func (j *Journal) ArchiveRange(ctx context.Context, r Range) error {
	last, _ := j.SegmentAt(j.shape.firstOf(r.Last))
	if r == last.span() {
		return j.ArchiveContext(ctx, last)
	}
	err := errors.New("not a local pack")
	if p, _ := j.table.packFileOf(r.First); r == j.shape.packOf(r.First) && j.packer.isWholePack(r) {
		err = j.packer.uploadFile(ctx, p)
	}
	if err == nil {
		err = j.store.whileInstalling(func() error { return j.store.dropLocal(r, last) })
	}
	if err != nil {
		return fmt.Errorf("archive sequences %s of shard %d: %w", r, j.cfg.Shard, err)
	}
	return nil
}
