package storage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"time"
)

// packTimeout bounds the upload of a pack.
const packTimeout = 10 * time.Minute

// archivedPackName returns the name in the archive of the pack that ends with the segment whose
// digest is last. That digest covers the chain hash, and so identifies all the pack's segments.
func (s segmentShape) archivedPackName(span Range, last [32]byte) string {
	return fmt.Sprintf("%s/%020d-%x%s", archiveFolder(s.number(span.First)), span.First, last, packSuffix)
}

// ownPackName returns the name of the archived pack that has this journal's segments in span.
func (j *Journal) ownPackName(span Range) (string, bool) {
	last, ok := j.SegmentAt(j.shape.firstOf(span.Last))
	return j.shape.archivedPackName(span, last.Digest), ok
}

func (j *Journal) archivedPack(ctx context.Context, name string, span Range) packReader {
	return packReader{j.shape, name, span, func(parts PackSpan) (b []byte, err error) {
		err = j.callArchive(ctx, func(ctx context.Context) error {
			b, err = j.packArchive.ReadPack(ctx, name, parts)
			return err
		})
		return b, err
	}}
}

// openArchived opens a segment in the archive. It tries the pack that the segment is expected
// in first, which needs no listing.
func (j *Journal) openArchived(ctx context.Context, ref SegmentRef) (ArchivedSegment, error) {
	span := j.shape.packOf(ref.First)
	pack := j.expectedPack(ctx, span, ref.First)
	if pack == nil || !pack.holds(j.shape, ref) {
		return j.searchArchive(ctx, ref)
	}
	r := j.archivedPack(ctx, pack.name, span)
	return &packedSegment{j: j, ref: ref, reader: r, pack: pack, close: func() error { return nil }, load: func() ([]byte, error) {
		data, fresh, err := r.unpackRef(ref)
		switch {
		case isDataLoss(err):
			return readAndClose(j.searchArchive(ctx, ref))
		case err == nil:
			j.archivedDirectories.put(span, fresh)
		}
		return data, err
	}}, nil
}

// expectedPack returns the archived pack that was last used for span, or else this journal's own.
func (j *Journal) expectedPack(ctx context.Context, span Range, first uint64) *openPack {
	if pack := j.archivedDirectories.get(span); pack != nil || j.packArchive == nil {
		return pack
	}
	name, ok := j.ownPackName(span)
	if !ok {
		return nil
	}
	pack, err := j.archivedPack(ctx, name, span).open(first)
	if errors.Is(err, fs.ErrNotExist) {
		pack = &openPack{}
	}
	if pack != nil { // searchArchive reports other failures
		j.archivedDirectories.put(span, pack)
	}
	return pack
}

// searchArchive opens a segment's own object. If that is absent or corrupt, it looks in the
// listed packs. Those include packs that another voter has just made, and packs of an earlier
// cluster that shares only part of its history with this one.
func (j *Journal) searchArchive(ctx context.Context, ref SegmentRef) (ArchivedSegment, error) {
	f, err := j.openUnpacked(ctx, ref)
	if !isDataLoss(err) || j.packArchive == nil {
		return f, err
	}
	names, listErr := j.listArchive(ctx, ref.First)
	if listErr != nil {
		return nil, listErr
	}
	span := j.shape.packOf(ref.First)
	for _, name := range names.packs[span.First] {
		data, pack, failure := j.archivedPack(ctx, name, span).unpack(ref.First)
		if failure == nil && pack.segments[j.shape.number(ref.First)%PackSegments].ref.Digest == ref.Digest {
			j.archivedDirectories.put(span, pack)
			return downloaded{bytes.NewReader(data)}, nil
		}
		if failure != nil && isDataLoss(err) {
			err = failure
		}
	}
	return nil, err
}

// NextToArchive returns the oldest local records that are not known to be corrupt, in the unit
// that ArchiveRange moves: a whole pack, or else one segment.
func (j *Journal) NextToArchive() (Range, bool) {
	ref, ok := j.FirstHere()
	if span := j.shape.packOf(ref.First); ok && j.isWholePack(span) {
		return span, true
	}
	return ref.span(), ok
}

// isWholePack reports whether span is a local pack that the archive can take as it is.
func (j *Journal) isWholePack(span Range) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	_, packed := j.packs[span.First]
	return packed && j.packArchive != nil && j.local.Without(j.corrupt...).Without(j.unpackedLocked()...).covers(span)
}

// ArchiveRange is like ArchiveContext for a range that NextToArchive returned.
func (j *Journal) ArchiveRange(ctx context.Context, r Range) error {
	last, _ := j.SegmentAt(j.shape.firstOf(r.Last))
	if r == last.span() {
		return j.ArchiveContext(ctx, last)
	}
	err := errors.New("not a local pack")
	if p, _ := j.packFileOf(r.First); r == j.shape.packOf(r.First) && j.isWholePack(r) {
		err = j.uploadFile(ctx, p)
	}
	if err == nil {
		err = j.whileInstalling(func() error { return j.dropLocal(r, last) })
	}
	if err != nil {
		return fmt.Errorf("archive sequences %s of shard %d: %w", r, j.cfg.Shard, err)
	}
	return nil
}

func (j *Journal) uploadFile(ctx context.Context, p packFile) error {
	span := j.shape.packOf(p.first)
	// During an outage, this saves verifying the pack for every attempt.
	if err := j.callArchive(ctx, j.archiveAvailable); err != nil {
		return err
	}
	f, err := j.files.Open(p.name(), false)
	var pack *openPack
	if err == nil {
		defer func() { _ = f.Close() }() // nothing was written
		// Verify first, so that a corrupt file never replaces another node's good copy.
		pack, err = j.verifyPack(ctx, j.shape.filePack(p.name(), span, f))
	}
	if isDataLoss(err) {
		j.markWorn(span) // Pack finds out which segments are corrupt
	}
	if err != nil {
		return err
	}
	return j.uploadPack(ctx, span, f, pack.packDirectory)
}

// uploadPack writes a verified pack to the archive and reads it back. Like toArchive, it
// overwrites any copy from another node.
func (j *Journal) uploadPack(ctx context.Context, span Range, f io.ReaderAt, dir packDirectory) error {
	defer j.noteUpload(span.First)
	name := j.shape.archivedPackName(span, dir.segments[PackSegments-1].ref.Digest)
	err := j.callArchiveFor(ctx, packTimeout, func(ctx context.Context) error {
		return j.packArchive.PutPack(ctx, name, io.NewSectionReader(f, 0, PackSpan{Sizes: dir.sizes}.Bytes()), dir.sizes)
	})
	if err != nil {
		return err
	}
	pack, err := j.verifyPack(ctx, j.archivedPack(ctx, name, span))
	if err == nil {
		j.archivedDirectories.put(span, pack)
	}
	return err
}

// PackArchived packs the 64 archived segments that end at lastSeq, if the archive has separate
// objects for any of them, and reports whether it did. It removes those objects only after the
// pack is durable and has reproduced them. It does nothing unless lastSeq is the end of a pack
// whose segments are all archived.
//
// A binary that predates packs cannot read those segments afterwards.
func (j *Journal) PackArchived(ctx context.Context, lastSeq uint64) (packed bool, err error) {
	span := j.shape.packOf(lastSeq)
	if j.packArchive == nil || span.Last != lastSeq || !j.archivedRanges().Without(j.Unavailable()...).covers(span) {
		return false, nil
	}
	separate, err := j.listSeparate(ctx, span)
	if err == nil && len(separate) == 0 && !j.isWornInArchive(ctx, span) {
		return false, nil
	}
	if err == nil {
		err = j.withDraft(ctx, span, func(d *draft) error {
			if _, err := j.verifyPack(ctx, j.shape.filePack(d.name, span, d.file)); err != nil {
				return err
			}
			return j.uploadPack(ctx, span, d.file, d.dir)
		})
	}
	for _, ref := range separate {
		if err == nil {
			err = j.removeSeparate(ctx, ref)
		}
	}
	if err != nil {
		return false, fmt.Errorf("pack the archived sequences %s of shard %d: %w", span, j.cfg.Shard, err)
	}
	return true, nil
}

// removeSeparate removes an object whose segment was verified in a pack, unless a reset has
// replaced that segment since it was listed.
func (j *Journal) removeSeparate(ctx context.Context, ref SegmentRef) error {
	if have, _ := j.SegmentAt(ref.First); have != ref {
		return errors.New("the segments were reset meanwhile")
	}
	return j.callArchive(ctx, func(ctx context.Context) error { return j.packArchive.Remove(ctx, ref) })
}

// listSeparate returns the segments in span that have their own removable objects.
func (j *Journal) listSeparate(ctx context.Context, span Range) (refs []SegmentRef, err error) {
	var names []string
	err = j.callArchive(ctx, func(ctx context.Context) error {
		names, err = j.packArchive.ListRemovable(ctx, archiveFolder(j.shape.number(span.First)))
		return err
	})
	if err != nil {
		return nil, err
	}
	segments, err := j.segments(j.shape.number(span.First), j.shape.number(span.Last)+1)
	for _, s := range segments {
		if slices.Contains(names, path.Base(s.ref.ArchiveName())) {
			refs = append(refs, s.ref)
		}
	}
	return refs, err
}

// isWornInArchive reports whether a copy of an archived pack's directory is corrupt.
func (j *Journal) isWornInArchive(ctx context.Context, span Range) bool {
	name, ok := j.ownPackName(span)
	for part := 0; ok && part < directoryCopies; part++ {
		if _, err := j.archivedPack(ctx, name, span).directoryCopy(part); IsDamage(err) {
			return true
		}
	}
	return false
}
