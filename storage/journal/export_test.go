package journal

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// Archive calls ArchiveContext with a context that ends when the journal is closed.
func (j *Journal) Archive(ref SegmentRef) error { return j.ArchiveContext(j.lifetime, ref) }

// Damaged returns the sealed segments that have been found corrupt or unreadable and are
// not yet repaired. Repair or InstallSegment repairs them.
func (j *Journal) Damaged() []SegmentRef {
	corrupt := j.table.currentInventory().corrupt
	refs := []SegmentRef{}
	for first := range j.shape.firsts(corrupt) {
		if ref, ok := j.SegmentAt(first); ok {
			refs = append(refs, ref)
		}
	}
	return refs
}

// Missing returns the refs that must be fetched from a peer, because they are not in
// the journal, the archive or the staging directory. It also returns segments that are
// marked as damaged.
func (j *Journal) Missing(refs []SegmentRef) ([]SegmentRef, error) {
	archived, unavailable := j.archive.find(refs), j.Unavailable()
	var missing []SegmentRef
	for _, ref := range refs {
		if archived.Contains(ref.First) {
			continue
		}
		if unavailable.Contains(ref.First) {
			missing = append(missing, ref)
			continue
		}
		if have, _ := j.SegmentAt(ref.First); have == ref {
			continue
		}
		// Verify the staged file's digest. It may have been moved there unchecked by
		// setAside, when an earlier segment was found to be corrupt.
		s, err := j.files.readStaged(ref.First, true)
		if err != nil {
			return nil, err
		}
		if s.ref != ref {
			missing = append(missing, ref)
		}
	}
	return missing, nil
}

// InstallTail calls ResetTo with tail and all sealed or staged segments that precede
// it.
func (j *Journal) InstallTail(tail []byte) error {
	r, _, err := j.shape.decodeTail(tail)
	if err != nil {
		return fmt.Errorf("install tail: %w", err)
	}
	var refs []SegmentRef
	for first := uint64(1); first < r.first; first += uint64(j.cfg.SegmentRecords) {
		s, ok := j.store.neighbour(first)
		if !ok {
			return fmt.Errorf("install tail: segment at %d: %w", first, ErrNotFound)
		}
		refs = append(refs, s.ref)
	}
	return j.ResetTo(refs, tail)
}

// ResetTo makes the journal consist of exactly the segments in refs, which must be
// present or installed, followed by the records in tail. Later records are dropped,
// and the log replay appends them again. A crash leaves either the old journal or the
// new one. If a record differs between the two, ResetTo returns a *DivergenceError and
// changes nothing.
func (j *Journal) ResetTo(refs []SegmentRef, tail []byte) error {
	if t, _, err := j.shape.decodeTail(tail); err == nil && len(refs) == 0 && t.first > 1 {
		return fmt.Errorf("reset journal of shard %d: no segments precede the tail at %d", j.cfg.Shard, t.first)
	}
	archived := j.archive.find(refs)
	for _, ref := range refs {
		if _, ok := j.store.neighbour(ref.First); !ok && !archived.Contains(ref.First) {
			return fmt.Errorf("reset journal of shard %d: segment at %d is not installed: %w", j.cfg.Shard, ref.First, ErrNotFound)
		}
	}
	if err := j.resetter.reset(resetPlan{refs: refs, tail: tail}); err != nil {
		return err
	}
	return j.store.whileInstalling(func() error { return j.store.noteArchived(archived...) })
}

// find returns those of refs that the archive has and the journal lacks. It stops
// at an error, so the remaining segments are fetched from a peer.
func (a *archiveClient) find(refs []SegmentRef) (found Ranges) {
	var names listing
	folder, sealed := "", a.shape.end(a.table.sealedCount())
	for _, ref := range refs {
		if ref.Last <= sealed && a.table.locationOf(ref.First) != nowhere {
			continue
		}
		if next := archiveFolder(a.shape.number(ref.First)); next != folder {
			var err error
			if names, err = a.list(a.lifetime, ref.First); err != nil {
				break
			}
			folder = next
		}
		if names.has(ref) {
			found = found.With(ref.span())
		}
		if span := a.shape.packOf(ref.First); slices.Contains(names.packs[span.First], a.shape.archivedPackName(span, ref.Digest)) {
			found = found.With(span)
		}
	}
	return found
}

// VerifyLocal is like Verify for the segments on local disk. Use it to check those that
// Open skipped because of VerifySegments.
func (j *Journal) VerifyLocal(ctx context.Context, next func(context.Context) error) error {
	return j.VerifyRanges(ctx, j.table.localRanges(), next)
}

// ScrubArchive calls ScrubArchived and stores the new position.
func (j *Journal) ScrubArchive(ctx context.Context) error {
	_, err := j.ScrubArchived(ctx)
	return errors.Join(err, j.store.whileInstalling(j.store.saveInventory))
}

// Tail returns the unsealed records as one blob.
func (j *Journal) Tail() ([]byte, error) {
	seq, _ := j.Last()
	return j.TailAt(seq)
}

// At returns the journal's state as of seq, which must be present, in the form that
// ResetTo accepts: the sealed segments up to seq, and the remaining records encoded as
// a tail. Unlike TailAt, it reads the archive if necessary.
func (j *Journal) At(seq uint64) ([]SegmentRef, []byte, error) {
	tail, err := j.reader.tailAt(j.reader.openAnywhere, seq)
	if err != nil {
		return nil, nil, err
	}
	refs, err := j.RefsAt(seq)
	return refs, tail, err
}
