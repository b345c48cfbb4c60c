package storage

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// Verify recomputes the digest of every sealed segment, local or archived, oldest
// first. It continues past corrupt or missing segments and returns their errors joined.
// next is called before each segment and may block to limit the rate. Verify stops if
// next returns an error.
func (j *Journal) Verify(ctx context.Context, next func(context.Context) error) error {
	return j.VerifyRanges(ctx, Ranges{{1, j.shape.end(j.sealedCount())}}, next)
}

// VerifyLocal is like Verify for the segments on local disk. Use it to check those that
// OpenJournal skipped because of VerifySegments.
func (j *Journal) VerifyLocal(ctx context.Context, next func(context.Context) error) error {
	j.mu.Lock()
	local := j.localRangesLocked()
	j.mu.Unlock()
	return j.VerifyRanges(ctx, local, next)
}

// VerifyRanges is like Verify for the segments that hold the given records.
func (j *Journal) VerifyRanges(ctx context.Context, ranges Ranges, next func(context.Context) error) error {
	const maxErrors = 100
	var found []error
	unreachable := false
	for first := range j.shape.firsts(ranges.Without(Range{1, j.Boundary().Seq})) {
		if unreachable && j.locationOf(first) == inArchive {
			continue
		}
		err := next(ctx)
		if err == nil {
			err = j.refused()
		}
		if err != nil {
			return errors.Join(append(found, fmt.Errorf("verify journal of shard %d: %w", j.cfg.Shard, err))...)
		}
		if err = j.verifyAt(ctx, first); err != nil && len(found) < maxErrors {
			found = append(found, err)
		}
		unreachable = unreachable || errors.Is(err, ErrArchived)
	}
	return errors.Join(found...)
}

// ScrubStep is the result of checking one segment.
type ScrubStep struct {
	// LastSeq is the end of the segment, and Bytes its uncompressed size. Both are 0 if there
	// was no segment to check.
	LastSeq uint64
	Bytes   int64
	// Began and Ended are set for the first and the last step of a pass, which goes from the
	// oldest segment to the newest.
	Began, Ended bool
}

// scrubbedName is the file that stores the position of ScrubLocal.
const scrubbedName = "scrubbed"

// ScrubLocal verifies the next local segment. It continues where the previous call stopped.
// After a restart it repeats at most one pack's segments. One goroutine may call it.
func (j *Journal) ScrubLocal(ctx context.Context) (ScrubStep, error) {
	j.mu.Lock()
	local, position := j.localRangesLocked(), j.localScrubbed
	j.mu.Unlock()
	return j.scrubNext(ctx, local, position, func(next uint64, store bool) error {
		j.mu.Lock()
		j.localScrubbed = next
		j.mu.Unlock()
		if !store || next == j.readScrubbed() {
			return nil
		}
		// Unlike writeFile, this does not wait for disk space. The position is only a hint.
		return j.writeSegment(scrubbedName, seal(scrubbedName, binary.BigEndian.AppendUint64(nil, next)))
	})
}

// readScrubbed returns the stored position of ScrubLocal, or 0 if it cannot be read.
func (j *Journal) readScrubbed() uint64 {
	raw, _ := j.readFile(scrubbedName)
	payload, _ := unseal(scrubbedName, raw)
	d := decoder{b: payload}
	return d.uint64()
}

// ScrubArchived is like ScrubLocal for the archived segments. It does not advance while the
// archive is unreachable.
func (j *Journal) ScrubArchived(ctx context.Context) (ScrubStep, error) {
	j.mu.Lock()
	position := j.scrubbed
	j.mu.Unlock()
	return j.scrubNext(ctx, j.archivedRanges(), position, func(next uint64, store bool) error {
		j.mu.Lock()
		j.scrubbed = next
		j.mu.Unlock()
		if !store {
			return nil
		}
		return j.saveInventory()
	})
}

// ScrubArchive calls ScrubArchived and stores the new position.
func (j *Journal) ScrubArchive(ctx context.Context) error {
	_, err := j.ScrubArchived(ctx)
	return errors.Join(err, j.whileInstalling(j.saveInventory))
}

// scrubNext verifies the first segment of all after position, or else the oldest. After each
// pack's worth of segments and at the end of a pass, it also compares their items in the two
// copies of the index, and asks advance to store the position. advance runs under installing.
func (j *Journal) scrubNext(ctx context.Context, all Ranges, position uint64, advance func(next uint64, store bool) error) (ScrubStep, error) {
	left := all.Without(Range{1, position})
	if len(left) == 0 {
		left = all
	}
	if len(left) == 0 {
		return ScrubStep{Began: true, Ended: true}, j.refused()
	}
	span := j.shape.rangeOf(left[0].First)
	err := j.verifyAt(ctx, span.First)
	if errors.Is(err, ErrArchived) {
		return ScrubStep{}, err
	}
	ref, _ := j.SegmentAt(span.First)
	step := ScrubStep{LastSeq: span.Last, Bytes: ref.Bytes, Began: span.First == all[0].First, Ended: span.Last == left[len(left)-1].Last}
	pack, next := j.shape.packOf(span.First), span.Last
	if step.Ended {
		next = 0
	}
	return step, errors.Join(err, j.whileInstalling(func() error {
		if !step.Ended && span.Last != pack.Last {
			return advance(next, false)
		}
		if err := j.repairIndex(j.shape.number(pack.First), min(j.shape.number(pack.Last)+1, j.indexedCount())); err != nil {
			return j.fail(err)
		}
		return advance(next, true)
	}))
}

// ProbeArchive returns an error if the journal has an archive or needs one, and cannot list it.
func (j *Journal) ProbeArchive(ctx context.Context) error {
	newest := uint64(1)
	if archived := j.archivedRanges(); len(archived) > 0 {
		if newest = archived[len(archived)-1].Last; j.archive == nil {
			return j.callArchive(ctx, nil)
		}
	}
	_, err := j.listArchive(ctx, newest)
	return err
}

// HasArchived reports whether any of the journal's segments is only in the archive.
func (j *Journal) HasArchived() bool { return len(j.archivedRanges()) > 0 }

// CheckArchive returns an error unless the archive lists at least one of the journal's
// most recently archived segments. It detects a wrong archive, but tolerates lost files.
func (j *Journal) CheckArchive(ctx context.Context) error {
	archived := j.archivedRanges().Without(j.Unavailable()...)
	if len(archived) == 0 {
		return nil
	}
	newest := archived[len(archived)-1].Last
	names, err := j.listArchive(ctx, newest)
	if err != nil {
		return err
	}
	if len(names.packed) > 0 {
		return nil
	}
	for first := range names.digests {
		if ref, ok := j.SegmentAt(first); ok && names.has(ref) {
			return nil
		}
	}
	return j.verifyAt(ctx, j.shape.firstOf(newest))
}

// VerifySegment recomputes the digest of one sealed segment. If a segment that was
// marked as damaged verifies, the earlier error was transient and the mark is cleared.
func (j *Journal) VerifySegment(ref SegmentRef) error { return j.verifySegment(j.lifetime, ref) }

func (j *Journal) verifyAt(ctx context.Context, first uint64) error {
	s, err := j.describedSegment(first)
	if errors.Is(err, ErrNotFound) || IsPruned(err) {
		return nil // removed by a reset, or pruned
	}
	if err != nil {
		return err
	}
	return j.verifySegment(ctx, s.ref)
}

func (j *Journal) verifySegment(ctx context.Context, ref SegmentRef) error {
	f, err := j.openSegment(ctx, ref.First)
	if err == nil {
		err = j.checkDigest(f, ref)
		_ = f.Close() // nothing was written
	}
	if err == nil {
		j.markRepaired(ref)
		return nil
	}
	if now, _ := j.SegmentAt(ref.First); now != ref && j.locationOf(ref.First) != nowhere || ref.Last <= j.Boundary().Seq {
		return nil // the segment was replaced or pruned concurrently
	}
	return fmt.Errorf("verify journal of shard %d: %w", j.cfg.Shard, j.markCorrupt(ref.First, err))
}

func (j *Journal) checkDigest(f io.ReaderAt, ref SegmentRef) error {
	s, err := j.readSealed(f, ref.Bytes, ref.First, true)
	if err == nil && s.ref != ref {
		err = j.damage(ref.First, ref.First, -1, errors.New("segment digest does not match the journal"))
	}
	return err
}
