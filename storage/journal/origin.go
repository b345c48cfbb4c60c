package journal

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage/internal/disk"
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

// originClient reads and copies the segments that a restore left in its backup.
type originClient struct {
	lifetime context.Context
	logger   *slog.Logger
	shape    segmentShape
	status   *journalStatus
	table    *segmentTable
	gaps     *gapReporter
	store    *segmentStore
	archive  *archiveClient

	source SegmentOrigin // may be nil
	cache  [originSlots]chan segmentCopy

	mu      sync.Mutex
	lacking Ranges // segments that source turned out to lack
}

// InOrigin returns the unavailable records that Get and Scan read from Config.Origin.
func (j *Journal) InOrigin() Ranges { return j.origin.remaining() }

func (o *originClient) remaining() Ranges {
	if o.source == nil {
		return nil
	}
	shared := Range{1, o.source.LastSeq()}
	o.mu.Lock()
	absent := o.table.absent().Without(o.lacking...)
	o.mu.Unlock()
	return absent.Within(shared).Without(o.gaps.writtenOff()...)
}

// mayHave reports whether there is an origin, and seq is neither local nor archived.
func (o *originClient) mayHave(seq uint64) bool {
	return o.source != nil && o.table.locationOf(seq) == nowhere
}

// placeOf downloads the segment of seq for a reader.
func (o *originClient) placeOf(seq uint64) (place, opener, error) {
	ctx, cancel := stall.WithTimeout(o.lifetime, transferTimeout)
	defer cancel()
	s, err := o.cached(ctx, o.shape.firstOf(seq))
	if err != nil {
		_ = o.gaps.missingError(seq) // has Repair look for it in the archive and on the peers
	}
	open := func(uint64) (ArchivedSegment, error) { return downloaded{bytes.NewReader(s.data)}, nil }
	return place{first: s.ref.First, last: s.ref.Last, size: s.ref.Bytes}, open, err
}

// cached holds a segment's slot during its download, which its readers then share.
func (o *originClient) cached(ctx context.Context, first uint64) (s segmentCopy, err error) {
	slot := o.cache[o.shape.number(first)%originSlots]
	if s = <-slot; s.ref.First != first {
		s, err = o.download(ctx, first)
	}
	slot <- s
	return s, err
}

// download downloads and verifies a segment. One that the origin lacks becomes an ordinary
// missing segment until the journal is opened again.
func (o *originClient) download(ctx context.Context, first uint64) (s segmentCopy, err error) {
	if s.data, err = o.source.Segment(ctx, first); err == nil {
		s.sealedSegment, err = o.shape.checkSegment(s.data, SegmentRef{First: first, Last: o.shape.rangeOf(first).Last})
	}
	if err == nil {
		err = o.store.checkLinks(s.sealedSegment)
	}
	if err == nil {
		return s, nil
	}
	if !disk.IsDataLoss(err) && !isDivergence(err) {
		return segmentCopy{}, fmt.Errorf("%w: %w", ErrArchived, err)
	}
	o.mu.Lock()
	news := len(o.lacking) == 0
	o.lacking = o.lacking.With(o.shape.rangeOf(first))
	o.mu.Unlock()
	if news {
		o.logger.ErrorContext(ctx, "the restored backup cannot supply a journal segment", "shard", o.shape.shard, "first_seq", first, "error", err)
	}
	return segmentCopy{}, o.gaps.missingError(first)
}

// CopyOrigin copies the segments of InOrigin, newest first, until ctx is done. They go to the
// archive if there is one. Otherwise they go to the disk, provided that room accepts the
// estimated size of all that are left.
func (j *Journal) CopyOrigin(ctx context.Context, room func(sizeBytes int64) error) {
	j.origin.copyAll(ctx, room)
}

func (o *originClient) copyAll(ctx context.Context, room func(sizeBytes int64) error) {
	var logged time.Time
	var segmentBytes int64
	cursor, pause := uint64(math.MaxUint64), minOriginPause
	for o.source != nil && ctx.Err() == nil && o.status.refused() == nil {
		left := o.remaining()
		fits := func() error {
			if o.archive.configured() {
				return nil
			}
			return room(segmentBytes * int64(left.Count()/uint64(o.shape.records)))
		}
		untried := left.Within(Range{1, cursor})
		if len(untried) == 0 { // a snapshot from the leader can make more segments missing
			cursor = math.MaxUint64
			o.clearCache()
			wait.For(ctx, minOriginPause)
			continue
		}
		first := o.shape.firstOf(untried[len(untried)-1].Last)
		var s segmentCopy
		err := fits()
		if cursor = first - 1; err == nil {
			limited, cancel := stall.WithTimeout(ctx, transferTimeout)
			s, err = o.download(limited, first)
			cancel()
		}
		if err == nil {
			segmentBytes = s.ref.Bytes
			err = fits()
		}
		if err == nil {
			err = o.storeCopy(ctx, s)
		}
		if err == nil || !o.remaining().Contains(first) {
			pause = minOriginPause
			continue
		}
		if ctx.Err() == nil && time.Since(logged) > time.Hour {
			logged = time.Now()
			o.logger.WarnContext(ctx, "old journal segments stay in the restored backup for now", "shard", o.shape.shard, "sequences", left.String(), "error", err)
		}
		wait.For(ctx, pause)
		pause = min(2*pause, maxOriginPause)
	}
}

// storeCopy stores a verified segment in the archive, or without one on the disk.
func (o *originClient) storeCopy(ctx context.Context, s segmentCopy) error {
	if !o.archive.configured() {
		return o.store.whileInstalling(func() error { return o.store.installLocal(s.sealedSegment, s.data) })
	}
	if err := o.archive.putSegment(ctx, s.ref, s.data); err != nil {
		return err
	}
	return o.store.whileInstalling(func() error { return o.store.adoptArchived(s.sealedSegment) })
}

func newOriginCache() (cache [originSlots]chan segmentCopy) {
	for i := range cache {
		cache[i] = make(chan segmentCopy, 1)
		cache[i] <- segmentCopy{}
	}
	return cache
}

func (o *originClient) clearCache() {
	for _, slot := range o.cache {
		select {
		case <-slot:
			slot <- segmentCopy{}
		default: // a reader is downloading
		}
	}
}

// downloaded is a segment in memory.
type downloaded struct{ *bytes.Reader }

func (downloaded) Close() error { return nil }

func (d downloaded) Size() (int64, error) { return d.Reader.Size(), nil }
