package storage

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"time"

	"github.com/edgereel/edgereel/internal/util/wait"
)

const (
	// originSlots is the number of segments from the origin that readers keep in memory.
	originSlots = 4
	// The copy from the origin backs off between these limits while it makes no progress.
	minOriginPause = time.Second
	maxOriginPause = time.Minute
)

// SegmentOrigin holds the oldest segments of a journal that was restored without them. Its
// methods are called concurrently, and never under a journal's lock.
type SegmentOrigin interface {
	// LastSeq returns the end of the newest segment that the origin shares with the journal.
	LastSeq() uint64
	// Segment returns the segment that starts at first. It must authenticate the content,
	// because the journal may not know the adjacent chain hashes yet. The error is
	// fs.ErrNotExist if the origin cannot supply the segment, and otherwise temporary.
	Segment(ctx context.Context, first uint64) ([]byte, error)
}

// InOrigin returns the unavailable records that Get and Scan read from JournalConfig.Origin.
func (j *Journal) InOrigin() Ranges {
	if j.cfg.Origin == nil {
		return nil
	}
	shared := Range{1, j.cfg.Origin.LastSeq()}
	j.mu.Lock()
	absent := j.unarchived.Without(j.local...).Without(j.notInOrigin...).Without(j.prunedLocked())
	j.mu.Unlock()
	return absent.Within(shared).Without(j.WrittenOff()...)
}

// placeAnywhere is like placeOf for a caller that may wait for the archive or the origin.
func (j *Journal) placeAnywhere(seq uint64) (place, opener, error) {
	if j.cfg.Origin == nil || j.locationOf(seq) != nowhere || !j.InOrigin().Contains(seq) {
		p, err := j.placeOf(seq)
		return p, j.openAnywhere, err
	}
	ctx, cancel := context.WithTimeout(j.lifetime, transferTimeout)
	defer cancel()
	s, err := j.cachedFromOrigin(ctx, j.shape.firstOf(seq))
	if err != nil {
		_ = j.missingError(seq) // has Repair look for it in the archive and on the peers
	}
	open := func(uint64) (ArchivedSegment, error) { return downloaded{bytes.NewReader(s.data)}, nil }
	return place{first: s.ref.First, last: s.ref.Last, size: s.ref.Bytes}, open, err
}

// cachedFromOrigin holds a segment's slot during its download, which its readers then share.
func (j *Journal) cachedFromOrigin(ctx context.Context, first uint64) (s segmentCopy, err error) {
	slot := j.originCache[j.shape.number(first)%originSlots]
	if s = <-slot; s.ref.First != first {
		s, err = j.fromOrigin(ctx, first)
	}
	slot <- s
	return s, err
}

// fromOrigin downloads and verifies a segment. One that the origin lacks becomes an ordinary
// missing segment until the journal is opened again.
func (j *Journal) fromOrigin(ctx context.Context, first uint64) (s segmentCopy, err error) {
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	if s.data, err = j.cfg.Origin.Segment(ctx, first); err == nil {
		s.sealedSegment, err = j.checkSegment(s.data, SegmentRef{First: first, Last: j.shape.rangeOf(first).Last})
	}
	if err == nil {
		err = j.checkLinks(s.sealedSegment)
	}
	if err == nil {
		return s, nil
	}
	if !isDataLoss(err) && !isDivergence(err) {
		return segmentCopy{}, fmt.Errorf("%w: %w", ErrArchived, err)
	}
	j.mu.Lock()
	news := len(j.notInOrigin) == 0
	j.notInOrigin = j.notInOrigin.With(j.shape.rangeOf(first))
	j.mu.Unlock()
	if news {
		j.cfg.Logger.ErrorContext(ctx, "the restored backup cannot supply a journal segment", "shard", j.cfg.Shard, "first_seq", first, "error", err)
	}
	return segmentCopy{}, j.missingError(first)
}

// CopyOrigin copies the segments of InOrigin, newest first, until ctx is done. They go to the
// archive if there is one. Otherwise they go to the disk, provided that room accepts the
// estimated size of all that are left.
func (j *Journal) CopyOrigin(ctx context.Context, room func(sizeBytes int64) error) {
	var logged time.Time
	var segmentBytes int64
	cursor, pause := uint64(math.MaxUint64), minOriginPause
	for j.cfg.Origin != nil && ctx.Err() == nil && j.refused() == nil {
		left := j.InOrigin()
		fits := func() error {
			if j.archive != nil {
				return nil
			}
			return room(segmentBytes * int64(left.Count()/uint64(j.cfg.SegmentRecords)))
		}
		untried := left.Within(Range{1, cursor})
		if len(untried) == 0 { // a snapshot from the leader can make more segments missing
			cursor = math.MaxUint64
			j.clearOriginCache()
			wait.For(ctx, minOriginPause)
			continue
		}
		first := j.shape.firstOf(untried[len(untried)-1].Last)
		var s segmentCopy
		err := fits()
		if cursor = first - 1; err == nil {
			s, err = j.fromOrigin(ctx, first)
		}
		if err == nil {
			segmentBytes = s.ref.Bytes
			err = fits()
		}
		if err == nil {
			err = j.storeCopy(ctx, s)
		}
		if err == nil || !j.InOrigin().Contains(first) {
			pause = minOriginPause
			continue
		}
		if ctx.Err() == nil && time.Since(logged) > time.Hour {
			logged = time.Now()
			j.cfg.Logger.WarnContext(ctx, "old journal segments stay in the restored backup for now", "shard", j.cfg.Shard, "sequences", left.String(), "error", err)
		}
		wait.For(ctx, pause)
		pause = min(2*pause, maxOriginPause)
	}
}

// storeCopy stores a verified segment in the archive, or without one on the disk.
func (j *Journal) storeCopy(ctx context.Context, s segmentCopy) error {
	if j.archive == nil {
		return j.whileInstalling(func() error { return j.installLocal(s.sealedSegment, s.data) })
	}
	if err := j.toArchive(ctx, s.ref, s.data); err != nil {
		return err
	}
	return j.whileInstalling(func() error { return j.adoptArchived(s.sealedSegment) })
}

func (j *Journal) clearOriginCache() {
	for _, slot := range j.originCache {
		select {
		case <-slot:
			slot <- segmentCopy{}
		default: // a reader is downloading
		}
	}
}

// downloaded is a segment in memory.
type downloaded struct{ *bytes.Reader }

func (downloaded) Close() error           { return nil }
func (d downloaded) Size() (int64, error) { return d.Reader.Size(), nil }
