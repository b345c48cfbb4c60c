package journal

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

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

// packTimeout is how long the upload of a pack may stall, which includes syncing it.
const packTimeout = 10 * time.Minute

// archivedPackName returns the name in the archive of the pack that ends with the segment whose
// digest is last. That digest covers the chain hash, and so identifies all the pack's segments.
func (s segmentShape) archivedPackName(span Range, last [32]byte) string {
	return fmt.Sprintf("%s/%020d-%x%s", archiveFolder(s.number(span.First)), span.First, last, packSuffix)
}

// ownPackName returns the name of the archived pack that has this journal's segments in span.
func (a *archiveClient) ownPackName(span Range) (string, bool) {
	last, ok := a.table.refAt(a.shape.firstOf(span.Last))
	return a.shape.archivedPackName(span, last.Digest), ok
}

func (a *archiveClient) packReader(ctx context.Context, name string, span Range) packReader {
	return packReader{a.shape, name, span, func(parts PackSpan) (b []byte, err error) {
		err = a.call(ctx, func(ctx context.Context) error {
			b, err = a.packs.ReadPack(ctx, name, parts)
			return err
		})
		return b, err
	}}
}

func (a *archiveClient) putPack(ctx context.Context, name string, f io.ReaderAt, dir packDirectory) error {
	return a.callFor(ctx, packTimeout, func(ctx context.Context) error {
		pack := io.NewSectionReader(f, 0, PackSpan{Sizes: dir.sizes}.Bytes())
		return a.packs.PutPack(ctx, name, stall.Reader(pack, func() { stall.Progress(ctx) }), dir.sizes)
	})
}

// open opens a segment in the archive. It tries the pack that the segment is expected
// in first, which needs no listing.
func (a *archiveClient) open(ctx context.Context, ref SegmentRef) (ArchivedSegment, error) {
	span := a.shape.packOf(ref.First)
	pack := a.expectedPack(ctx, span, ref.First)
	if pack == nil || !pack.holds(a.shape, ref) {
		return a.search(ctx, ref)
	}
	r := a.packReader(ctx, pack.name, span)
	return &packedSegment{ref: ref, reader: r, pack: pack, close: func() error { return nil }, load: func() ([]byte, error) {
		data, fresh, err := r.unpackRef(ref)
		switch {
		case disk.IsDataLoss(err):
			return readAndClose(a.search(ctx, ref))
		case err == nil:
			a.directories.put(span, fresh)
		}
		return data, err
	}}, nil
}

// expectedPack returns the archived pack that was last used for span, or else this journal's own.
func (a *archiveClient) expectedPack(ctx context.Context, span Range, first uint64) *openPack {
	if pack := a.directories.get(span); pack != nil || a.packs == nil {
		return pack
	}
	name, ok := a.ownPackName(span)
	if !ok {
		return nil
	}
	pack, err := a.packReader(ctx, name, span).open(first)
	if errors.Is(err, fs.ErrNotExist) {
		pack = &openPack{}
	}
	if pack != nil { // search reports other failures
		a.directories.put(span, pack)
	}
	return pack
}

// rememberPack makes pack the first place to look for the segments in span.
func (a *archiveClient) rememberPack(span Range, pack *openPack) { a.directories.put(span, pack) }

// search opens a segment's own object. If that is absent or corrupt, it looks in the
// listed packs. Those include packs that another voter has just made, and packs of an earlier
// cluster that shares only part of its history with this one.
func (a *archiveClient) search(ctx context.Context, ref SegmentRef) (ArchivedSegment, error) {
	f, err := a.openUnpacked(ctx, ref)
	if !disk.IsDataLoss(err) || a.packs == nil {
		return f, err
	}
	names, listErr := a.list(ctx, ref.First)
	if listErr != nil {
		return nil, listErr
	}
	span := a.shape.packOf(ref.First)
	for _, name := range names.packs[span.First] {
		data, pack, failure := a.packReader(ctx, name, span).unpack(ref.First)
		if failure == nil && pack.segments[a.shape.number(ref.First)%PackSegments].ref.Digest == ref.Digest {
			a.directories.put(span, pack)
			return downloaded{bytes.NewReader(data)}, nil
		}
		if failure != nil && disk.IsDataLoss(err) {
			err = failure
		}
	}
	return nil, err
}

// removeSeparate removes an object whose segment was verified in a pack, unless a reset has
// replaced that segment since it was listed.
func (a *archiveClient) removeSeparate(ctx context.Context, ref SegmentRef) error {
	if have, _ := a.table.refAt(ref.First); have != ref {
		return errors.New("the segments were reset meanwhile")
	}
	return a.call(ctx, func(ctx context.Context) error { return a.packs.Remove(ctx, ref) })
}

// listSeparate returns the segments in span that have their own removable objects.
func (a *archiveClient) listSeparate(ctx context.Context, span Range) (refs []SegmentRef, err error) {
	var names []string
	err = a.call(ctx, func(ctx context.Context) error {
		names, err = a.packs.ListRemovable(ctx, archiveFolder(a.shape.number(span.First)))
		return err
	})
	if err != nil {
		return nil, err
	}
	segments, err := a.table.segments(a.shape.number(span.First), a.shape.number(span.Last)+1)
	for _, s := range segments {
		if slices.Contains(names, path.Base(s.ref.ArchiveName())) {
			refs = append(refs, s.ref)
		}
	}
	return refs, err
}

// isWorn reports whether a copy of an archived pack's directory is corrupt.
func (a *archiveClient) isWorn(ctx context.Context, span Range) bool {
	name, ok := a.ownPackName(span)
	for part := 0; ok && part < directoryCopies; part++ {
		if _, err := a.packReader(ctx, name, span).directoryCopy(part); disk.IsDamage(err) {
			return true
		}
	}
	return false
}

// beginsWith reports whether an archived pack starts with one of this journal's segments. After a
// recovery, the earlier cluster's pack can do so although it has another name.
func (a *archiveClient) beginsWith(ctx context.Context, name string, span Range, first SegmentRef) (bool, error) {
	if own, _ := a.ownPackName(span); own == name {
		return true, nil
	}
	pack, err := a.packReader(ctx, name, span).open(span.First)
	if disk.IsDataLoss(err) {
		return false, nil
	}
	return err == nil && pack.segments[0].ref == first, err
}
