package journal

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

// scrubber verifies sealed segments, and remembers which to verify next.
type scrubber struct {
	shape  segmentShape
	status *journalStatus
	files  *journalFiles
	index  *segmentIndex
	table  *segmentTable
	gaps   *gapReporter
	store  *segmentStore
	reader *journalReader

	mu            sync.Mutex
	localScrubbed uint64 // the last sequence number that ScrubLocal has checked
	unverified    Ranges // segments that a reset took from the staging directory unread
}

// Verify recomputes the digest of every sealed segment, local or archived, oldest
// first. It continues past corrupt or missing segments and returns their errors joined.
// next is called before each segment and may block to limit the rate. Verify stops if
// next returns an error.
func (j *Journal) Verify(ctx context.Context, next func(context.Context) error) error {
	return j.VerifyRanges(ctx, Ranges{{1, j.shape.end(j.table.sealedCount())}}, next)
}

// VerifyRanges is like Verify for the segments that hold the given records.
func (j *Journal) VerifyRanges(ctx context.Context, ranges Ranges, next func(context.Context) error) error {
	return j.scrubber.verifyRanges(ctx, ranges, next)
}

func (sc *scrubber) verifyRanges(ctx context.Context, ranges Ranges, next func(context.Context) error) error {
	const maxErrors = 100
	var found []error
	unreachable := false
	for first := range sc.shape.firsts(ranges.Without(Range{1, sc.table.currentBoundary().Seq})) {
		if unreachable && sc.table.locationOf(first) == inArchive {
			continue
		}
		err := next(ctx)
		if err == nil {
			err = sc.status.refused()
		}
		if err != nil {
			return errors.Join(append(found, fmt.Errorf("verify journal of shard %d: %w", sc.shape.shard, err))...)
		}
		if err = sc.verifyAt(ctx, first); err != nil && len(found) < maxErrors {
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
	return j.scrubber.scrubLocal(ctx)
}

func (sc *scrubber) scrubLocal(ctx context.Context) (ScrubStep, error) {
	sc.mu.Lock()
	local, position := sc.table.localRanges(), sc.localScrubbed
	sc.mu.Unlock()
	return sc.scrubNext(ctx, local, position, func(next uint64, store bool) error {
		sc.setPosition(next)
		if !store || next == sc.readScrubbed() {
			return nil
		}
		// Unlike writeFile, this does not wait for disk space. The position is only a hint.
		return sc.files.writeSegment(scrubbedName, disk.Seal(scrubbedName, binary.BigEndian.AppendUint64(nil, next)))
	})
}

// readScrubbed returns the stored position of ScrubLocal, or 0 if it cannot be read.
func (sc *scrubber) readScrubbed() uint64 {
	raw, _ := sc.files.readFile(scrubbedName)
	payload, _ := disk.Unseal(scrubbedName, raw)
	d := disk.Decoder{Rest: payload}
	return d.Uint64()
}

// loadPosition makes ScrubLocal continue where the previous process stopped.
func (sc *scrubber) loadPosition() { sc.setPosition(sc.readScrubbed()) }

func (sc *scrubber) setPosition(seq uint64) {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	sc.localScrubbed = seq
}

// ScrubArchived is like ScrubLocal for the archived segments. It does not advance while the
// archive is unreachable.
func (j *Journal) ScrubArchived(ctx context.Context) (ScrubStep, error) {
	return j.scrubber.scrubArchived(ctx)
}

func (sc *scrubber) scrubArchived(ctx context.Context) (ScrubStep, error) {
	position := sc.table.currentInventory().scrubbed
	return sc.scrubNext(ctx, sc.table.archivedRanges(), position, func(next uint64, store bool) error {
		sc.table.setScrubbed(next)
		if !store {
			return nil
		}
		return sc.store.saveInventory()
	})
}

// scrubNext verifies the first segment of all after position, or else the oldest. After each
// pack's worth of segments and at the end of a pass, it also compares their items in the two
// copies of the index, and asks advance to store the position. advance runs under installing.
func (sc *scrubber) scrubNext(ctx context.Context, all Ranges, position uint64, advance func(next uint64, store bool) error) (ScrubStep, error) {
	left := all.Without(Range{1, position})
	if len(left) == 0 {
		left = all
	}
	if len(left) == 0 {
		return ScrubStep{Began: true, Ended: true}, sc.status.refused()
	}
	span := sc.shape.rangeOf(left[0].First)
	err := sc.verifyAt(ctx, span.First)
	if errors.Is(err, ErrArchived) {
		return ScrubStep{}, err
	}
	ref, _ := sc.table.refAt(span.First)
	step := ScrubStep{LastSeq: span.Last, Bytes: ref.Bytes, Began: span.First == all[0].First, Ended: span.Last == left[len(left)-1].Last}
	pack, next := sc.shape.packOf(span.First), span.Last
	if step.Ended {
		next = 0
	}
	return step, errors.Join(err, sc.store.whileInstalling(func() error {
		if !step.Ended && span.Last != pack.Last {
			return advance(next, false)
		}
		if err := sc.index.repair(sc.shape.number(pack.First), min(sc.shape.number(pack.Last)+1, sc.table.indexedCount())); err != nil {
			return sc.status.fail(err)
		}
		return advance(next, true)
	}))
}

// HasArchived reports whether any of the journal's segments is only in the archive.
func (j *Journal) HasArchived() bool { return len(j.table.archivedRanges()) > 0 }

// CheckArchive returns an error unless the archive lists at least one of the journal's
// most recently archived segments. It detects a wrong archive, but tolerates lost files.
func (j *Journal) CheckArchive(ctx context.Context) error {
	archived := j.table.archivedRanges().Without(j.Unavailable()...)
	if len(archived) == 0 {
		return nil
	}
	newest := archived[len(archived)-1].Last
	names, err := j.archive.list(ctx, newest)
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
	return j.scrubber.verifyAt(ctx, j.shape.firstOf(newest))
}

// VerifySegment recomputes the digest of one sealed segment. If a segment that was
// marked as damaged verifies, the earlier error was transient and the mark is cleared.
func (j *Journal) VerifySegment(ref SegmentRef) error {
	return j.scrubber.verifySegment(j.lifetime, ref)
}

func (sc *scrubber) verifyAt(ctx context.Context, first uint64) error {
	s, err := sc.gaps.describedSegment(first)
	if errors.Is(err, ErrNotFound) || IsPruned(err) {
		return nil // removed by a reset, or pruned
	}
	if err != nil {
		return err
	}
	return sc.verifySegment(ctx, s.ref)
}

func (sc *scrubber) verifySegment(ctx context.Context, ref SegmentRef) error {
	f, err := sc.reader.openSegment(ctx, ref.First)
	if err == nil {
		err = sc.shape.checkDigest(f, ref)
		_ = f.Close() // nothing was written
	}
	if err == nil {
		sc.table.markRepaired(ref)
		return nil
	}
	if now, _ := sc.table.refAt(ref.First); now != ref && sc.table.locationOf(ref.First) != nowhere || ref.Last <= sc.table.currentBoundary().Seq {
		return nil // the segment was replaced or pruned concurrently
	}
	return fmt.Errorf("verify journal of shard %d: %w", sc.shape.shard, sc.gaps.markCorrupt(ref.First, err))
}

// verifyLater leaves a segment for verifyAdopted.
func (sc *scrubber) verifyLater(span Range) {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	sc.unverified = sc.unverified.With(span)
}

// verifyAdopted checks the segments that were set aside at startup and then restored. A
// call of VerifyRanges in between does not see them.
func (sc *scrubber) verifyAdopted(ctx context.Context) {
	sc.mu.Lock()
	unverified := sc.unverified
	sc.unverified = nil
	sc.mu.Unlock()
	_ = sc.verifyRanges(ctx, unverified, func(ctx context.Context) error { // marks what is corrupt
		wait.For(ctx, minRepairPause)
		return ctx.Err()
	})
}
