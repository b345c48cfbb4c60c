package storage

import (
	"context"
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
	for first := range j.shape.firsts(ranges) {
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

// ScrubArchive verifies the next archived segment and its page of the index. It
// continues where the previous call stopped, also after a restart, and starts again after
// the newest segment.
func (j *Journal) ScrubArchive(ctx context.Context) error {
	j.mu.Lock()
	scrubbed := j.scrubbed
	j.mu.Unlock()
	left := j.archivedRanges()
	if len(left) == 0 {
		return nil
	}
	if rest := left.Without(Range{1, scrubbed}); len(rest) > 0 {
		left = rest
	}
	number := j.shape.number(left[0].First)
	err := j.verifyAt(ctx, left[0].First)
	if errors.Is(err, ErrArchived) {
		return err
	}
	return errors.Join(err, j.whileInstalling(func() error {
		j.mu.Lock()
		j.scrubbed = j.shape.end(number + 1)
		j.mu.Unlock()
		if err := j.repairIndex(number, min(number+indexPage, j.indexedCount())); err != nil {
			return j.fail(err)
		}
		return j.saveInventory()
	}))
}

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
	for first := range names {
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
	if errors.Is(err, ErrNotFound) {
		return nil // removed by a reset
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
	if now, _ := j.SegmentAt(ref.First); now != ref && j.locationOf(ref.First) != nowhere {
		return nil // the segment was replaced concurrently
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
