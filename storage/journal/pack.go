package journal

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// packer writes, verifies and uploads packs.
type packer struct {
	shape   segmentShape
	status  *journalStatus
	files   *journalFiles
	table   *segmentTable
	gaps    *gapReporter
	store   *segmentStore
	archive *archiveClient
	reader  *journalReader
}

// Pack replaces the files of the oldest 64 segments that can be packed with one compressed
// file, and reports whether there were any. It also rewrites a pack whose segments have been
// repaired. The files are removed only after the pack is durable and has reproduced them.
// After an error, every record is still readable and the call can be retried.
//
// A binary that predates packs cannot read the journal afterwards.
func (j *Journal) Pack(ctx context.Context) (packed bool, err error) { return j.packer.packLocal(ctx) }

func (pk *packer) packLocal(ctx context.Context) (packed bool, err error) {
	span, ok := pk.table.nextToPack()
	if !ok {
		return false, nil
	}
	err = pk.withDraft(ctx, span, func(d *draft) error {
		if err := pk.files.fsync(d.file.Sync); err != nil {
			return err
		}
		if _, err := pk.verifyPack(ctx, pk.shape.filePack(d.name, span, d.file)); err != nil {
			return err
		}
		return pk.store.whileInstalling(func() error { return pk.store.adoptDraft(d, span) })
	})
	if err != nil {
		return false, fmt.Errorf("pack sequences %s of shard %d: %w", span, pk.shape.shard, err)
	}
	return true, nil
}

// withDraft packs span into a temporary file, which exists until use returns or renames it.
func (pk *packer) withDraft(ctx context.Context, span Range, use func(*draft) error) error {
	d, err := pk.store.newDraft()
	if err != nil {
		return err
	}
	defer func() {
		_ = d.file.Close()
		// If the journal is closed, the next open removes the file.
		_ = pk.store.whileInstalling(func() error { return pk.files.Remove(d.name) })
	}()
	if d.dir, err = pk.writePack(ctx, span, d.file); err != nil {
		return err
	}
	return use(d)
}

// writePack reads past a corrupt segment, so that Repair learns about all of them at once.
func (pk *packer) writePack(ctx context.Context, span Range, f disk.File) (packDirectory, error) {
	w, err := newPackWriter(pk.shape, f)
	if err != nil {
		return packDirectory{}, err
	}
	var lost error
	for first := range pk.shape.firsts(Ranges{span}) {
		s, err := pk.reader.readVerified(ctx, first)
		switch {
		case disk.IsDataLoss(err):
			lost, err = err, nil
		case err == nil && lost == nil:
			err = w.add(s)
		}
		if err = errors.Join(err, ctx.Err(), pk.status.refused()); err != nil {
			return packDirectory{}, err
		}
	}
	if lost != nil {
		return packDirectory{}, lost
	}
	return w.dir, errors.Join(w.finish(), setMode(f, 0o400))
}

// verifyPack reads a whole pack, and returns its directory if it reproduces the journal's
// segments and has no corrupt part.
func (pk *packer) verifyPack(ctx context.Context, r packReader) (pack *openPack, err error) {
	for first := range pk.shape.firsts(Ranges{r.span}) {
		s, err := pk.gaps.describedSegment(first)
		if err = errors.Join(err, ctx.Err()); err != nil {
			return nil, err
		}
		var data []byte
		if data, pack, err = r.unpackRef(s.ref); err != nil {
			return nil, err
		}
		if pack.worn {
			return nil, r.damage(0, -1, errors.New("a copy of the directory is corrupt"))
		}
		if _, err := pk.shape.checkSegment(data, s.ref); err != nil {
			return nil, err
		}
	}
	return pack, nil
}

// PackArchived packs the 64 archived segments that end at lastSeq, if the archive has separate
// objects for any of them, and reports whether it did. It removes those objects only after the
// pack is durable and has reproduced them. It does nothing unless lastSeq is the end of a pack
// whose segments are all archived.
//
// A binary that predates packs cannot read those segments afterwards.
func (j *Journal) PackArchived(ctx context.Context, lastSeq uint64) (packed bool, err error) {
	return j.packer.packArchived(ctx, lastSeq)
}

func (pk *packer) packArchived(ctx context.Context, lastSeq uint64) (packed bool, err error) {
	span := pk.shape.packOf(lastSeq)
	if !pk.archive.takesPacks() || span.Last != lastSeq || !pk.table.archivedRanges().Without(pk.table.unavailable()...).covers(span) {
		return false, nil
	}
	separate, err := pk.archive.listSeparate(ctx, span)
	if err == nil && len(separate) == 0 && !pk.archive.isWorn(ctx, span) {
		return false, nil
	}
	if err == nil {
		err = pk.withDraft(ctx, span, func(d *draft) error {
			if _, err := pk.verifyPack(ctx, pk.shape.filePack(d.name, span, d.file)); err != nil {
				return err
			}
			return pk.uploadPack(ctx, span, d.file, d.dir)
		})
	}
	for _, ref := range separate {
		if err == nil {
			err = pk.archive.removeSeparate(ctx, ref)
		}
	}
	if err != nil {
		return false, fmt.Errorf("pack the archived sequences %s of shard %d: %w", span, pk.shape.shard, err)
	}
	return true, nil
}

// isWholePack reports whether span is a local pack that the archive can take as it is.
func (pk *packer) isWholePack(span Range) bool {
	return pk.archive.takesPacks() && pk.table.isIntactPack(span)
}

func (pk *packer) uploadFile(ctx context.Context, p packFile) error {
	span := pk.shape.packOf(p.first)
	// During an outage, this saves verifying the pack for every attempt.
	if err := pk.archive.ping(ctx); err != nil {
		return err
	}
	f, err := pk.files.Open(p.name(), false)
	var pack *openPack
	if err == nil {
		defer func() { _ = f.Close() }() // nothing was written
		// Verify first, so that a corrupt file never replaces another node's good copy.
		pack, err = pk.verifyPack(ctx, pk.shape.filePack(p.name(), span, f))
	}
	if disk.IsDataLoss(err) {
		pk.table.markWorn(span) // Pack finds out which segments are corrupt
	}
	if err != nil {
		return err
	}
	return pk.uploadPack(ctx, span, f, pack.packDirectory)
}

// uploadPack writes a verified pack to the archive and reads it back. Like putSegment, it
// overwrites any copy from another node.
func (pk *packer) uploadPack(ctx context.Context, span Range, f io.ReaderAt, dir packDirectory) error {
	defer pk.table.noteUpload(span.First)
	name := pk.shape.archivedPackName(span, dir.segments[PackSegments-1].ref.Digest)
	if err := pk.archive.putPack(ctx, name, f, dir); err != nil {
		return err
	}
	pack, err := pk.verifyPack(ctx, pk.archive.packReader(ctx, name, span))
	if err == nil {
		pk.archive.rememberPack(span, pack)
	}
	return err
}
