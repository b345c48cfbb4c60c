package journal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// place describes a segment to read from. It is captured under the lock and used after
// unlocking.
type place struct {
	file  disk.File // the active segment's file; nil for a sealed segment
	first uint64
	last  uint64
	size  int64   // file size if sealed, otherwise the end of the last record
	offs  []int64 // record offsets; only for the active segment
}

// placeOf finds the segment of seq.
func (rd *journalReader) placeOf(seq uint64) (place, error) {
	p := rd.head.activePlace(seq)
	switch {
	case rd.status.isClosed(): // checked second, because closing also drops the active segment
		return place{}, disk.ErrClosed
	case p.file != nil:
		return p, nil
	}
	s, err := rd.gaps.describedSegment(seq)
	return place{first: s.ref.First, last: s.ref.Last, size: s.ref.Bytes}, err
}

// placeAnywhere is like placeOf for a caller that may wait for the archive or the origin.
func (rd *journalReader) placeAnywhere(seq uint64) (place, opener, error) {
	if !rd.origin.mayHave(seq) || !rd.origin.remaining().Contains(seq) {
		p, err := rd.placeOf(seq)
		return p, rd.openAnywhere, err
	}
	return rd.origin.placeOf(seq)
}

// opener opens the sealed segment that starts at first.
type opener func(first uint64) (ArchivedSegment, error)

// errNotLocal is returned to callers that must not wait for the archive.
var errNotLocal = errors.New("the segment is not on local disk")

func (rd *journalReader) openLocal(first uint64) (ArchivedSegment, error) {
	f, err := rd.openOnDisk(first)
	if err != nil && rd.table.locationOf(first) != onDisk {
		return nil, errNotLocal
	}
	return f, err
}

func (rd *journalReader) openAnywhere(first uint64) (ArchivedSegment, error) {
	return rd.openSegment(rd.lifetime, first)
}

// openSegment opens a segment file on local disk or in the archive.
func (rd *journalReader) openSegment(ctx context.Context, first uint64) (ArchivedSegment, error) {
	if rd.table.locationOf(first) == onDisk {
		f, err := rd.openOnDisk(first)
		if !errors.Is(err, fs.ErrNotExist) || rd.table.locationOf(first) == onDisk {
			return f, err
		}
	}
	s, err := rd.table.segmentOf(first)
	if err != nil {
		return nil, err
	}
	if !s.known() || rd.table.locationOf(first) != inArchive {
		return nil, rd.gaps.missingError(first)
	}
	return rd.archive.open(ctx, s.ref)
}

// openOnDisk opens a segment's own file, or else its pack. The own file takes precedence,
// because that is how a corrupt segment of a pack is repaired.
func (rd *journalReader) openOnDisk(first uint64) (ArchivedSegment, error) {
	f, err := rd.files.Open(segmentName(first), false)
	if !errors.Is(err, fs.ErrNotExist) {
		return f, err
	}
	for tried := (packFile{}); errors.Is(err, fs.ErrNotExist); { // the pack may be replaced meanwhile
		p, ok := rd.table.packFileOf(first)
		if !ok || p == tried {
			break
		}
		tried = p
		if f, err = rd.files.Open(p.name(), false); err == nil {
			return rd.openPacked(p, f, first)
		}
	}
	return nil, err
}

// openPacked takes ownership of f.
func (rd *journalReader) openPacked(p packFile, f disk.File, first uint64) (ArchivedSegment, error) {
	r := rd.shape.filePack(p.name(), rd.shape.packOf(first), f)
	s, err := rd.table.segmentOf(first)
	pack := rd.directories.get(r.span)
	if err == nil && (pack == nil || pack.name != r.name || !pack.holds(rd.shape, s.ref)) {
		if pack, err = r.open(first); err == nil && !pack.holds(rd.shape, s.ref) {
			err = r.damage(first, -1, errOtherSegment)
		}
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	rd.directories.put(r.span, pack)
	return &packedSegment{ref: s.ref, reader: r, pack: pack, close: f.Close, load: func() ([]byte, error) {
		data, fresh, err := r.unpackRef(s.ref)
		if err != nil {
			return nil, err
		}
		if rd.directories.put(r.span, fresh); fresh.worn {
			rd.table.markWorn(r.span)
		}
		return data, nil
	}}, nil
}

// readVerified returns a whole segment from the disk or the archive, and marks it if it is
// corrupt.
func (rd *journalReader) readVerified(ctx context.Context, first uint64) (found segmentCopy, err error) {
	s, err := rd.gaps.describedSegment(first)
	if err != nil {
		return found, err
	}
	if found.data, err = readAndClose(rd.openSegment(ctx, first)); err == nil {
		found.sealedSegment, err = rd.shape.checkSegment(found.data, s.ref)
	}
	return found, rd.gaps.markCorrupt(first, err)
}

// OpenSegment returns a reader for a sealed segment, for another replica to install.
// It returns ErrNotFound if there is no segment with that digest or it is missing
// or marked as damaged.
func (j *Journal) OpenSegment(ref SegmentRef) (io.ReadCloser, error) {
	if j.status.isClosed() {
		return nil, disk.ErrClosed
	}
	if s, ok := j.table.sealedAt(ref.First); !ok || s.ref != ref || j.Unavailable().Contains(ref.First) {
		return nil, fmt.Errorf("segment %d to %d of shard %d: %w", ref.First, ref.Last, j.cfg.Shard, ErrNotFound)
	}
	f, err := j.reader.openAnywhere(ref.First)
	if err != nil {
		return nil, fmt.Errorf("open segment: %w", err)
	}
	s, err := streamOf(f)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open segment: %w", j.gaps.markCorrupt(ref.First, err)), f.Close())
	}
	return s, nil
}
