package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
)

// Pack replaces the files of the oldest 64 segments that can be packed with one compressed
// file, and reports whether there were any. It also rewrites a pack whose segments have been
// repaired. The files are removed only after the pack is durable and has reproduced them.
// After an error, every record is still readable and the call can be retried.
//
// A binary that predates packs cannot read the journal afterwards.
func (j *Journal) Pack(ctx context.Context) (packed bool, err error) {
	span, ok := j.nextToPack()
	if !ok {
		return false, nil
	}
	err = j.withDraft(ctx, span, func(d *draft) error {
		if err := j.fsync(d.file.Sync); err != nil {
			return err
		}
		if _, err := j.verifyPack(ctx, j.shape.filePack(d.name, span, d.file)); err != nil {
			return err
		}
		return j.whileInstalling(func() error { return j.adoptDraft(d, span) })
	})
	if err != nil {
		return false, fmt.Errorf("pack sequences %s of shard %d: %w", span, j.cfg.Shard, err)
	}
	return true, nil
}

// nextToPack returns the oldest pack whose segments are all intact and local, and that has yet
// to be written or rewritten.
func (j *Journal) nextToPack() (Range, bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	intact := j.localRangesLocked().Without(j.corrupt...)
	for _, r := range j.unpackedLocked() {
		for span := j.shape.packOf(r.First); span.First <= r.Last; span = j.shape.packOf(span.Last + 1) {
			if intact.covers(span) {
				return span, true
			}
		}
	}
	return Range{}, false
}

// unpackedLocked returns the sealed segments that have their own files or are in worn packs.
func (j *Journal) unpackedLocked() Ranges {
	return j.loose.With(j.worn...).With(Range{j.shape.end(j.indexed) + 1, j.shape.end(j.sealedCountLocked())})
}

// draft is a pack in a temporary file.
type draft struct {
	name   string
	file   File
	dir    packDirectory
	resets uint64 // Journal.resets when the draft was begun
}

// withDraft packs span into a temporary file, which exists until use returns or renames it.
func (j *Journal) withDraft(ctx context.Context, span Range, use func(*draft) error) error {
	d := &draft{}
	err := j.whileInstalling(func() (err error) {
		j.drafts++
		d.name, d.resets = packSuffix+tempMark+strconv.FormatUint(j.drafts, 10), j.resets
		d.file, err = j.create(d.name)
		return err
	})
	if err != nil {
		return err
	}
	defer func() {
		_ = d.file.Close()
		// If the journal is closed, the next open removes the file.
		_ = j.whileInstalling(func() error { return j.files.Remove(d.name) })
	}()
	if d.dir, err = j.writePack(ctx, span, d.file); err != nil {
		return err
	}
	return use(d)
}

// writePack reads past a corrupt segment, so that Repair learns about all of them at once.
func (j *Journal) writePack(ctx context.Context, span Range, f File) (packDirectory, error) {
	w, err := newPackWriter(j.shape, f)
	if err != nil {
		return packDirectory{}, err
	}
	var lost error
	for first := range j.shape.firsts(Ranges{span}) {
		s, err := j.readVerified(ctx, first)
		switch {
		case isDataLoss(err):
			lost, err = err, nil
		case err == nil && lost == nil:
			err = w.add(s)
		}
		if err = errors.Join(err, ctx.Err(), j.refused()); err != nil {
			return packDirectory{}, err
		}
	}
	if lost != nil {
		return packDirectory{}, lost
	}
	return w.dir, errors.Join(w.finish(), setMode(f, 0o400))
}

// readVerified returns a whole segment from the disk or the archive, and marks it if it is
// corrupt.
func (j *Journal) readVerified(ctx context.Context, first uint64) (found segmentCopy, err error) {
	s, err := j.describedSegment(first)
	if err != nil {
		return found, err
	}
	if found.data, err = readAndClose(j.openSegment(ctx, first)); err == nil {
		found.sealedSegment, err = j.checkSegment(found.data, s.ref)
	}
	return found, j.markCorrupt(first, err)
}

// verifyPack reads a whole pack, and returns its directory if it reproduces the journal's
// segments and has no corrupt part.
func (j *Journal) verifyPack(ctx context.Context, r packReader) (pack *openPack, err error) {
	for first := range j.shape.firsts(Ranges{r.span}) {
		s, err := j.describedSegment(first)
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
		if _, err := j.checkSegment(data, s.ref); err != nil {
			return nil, err
		}
	}
	return pack, nil
}

// adoptDraft makes a durable and verified draft the journal's pack. The caller holds installing.
func (j *Journal) adoptDraft(d *draft, span Range) error {
	if d.resets != j.resets || !j.isLocal(span) {
		return errors.New("the segments were reset or archived meanwhile")
	}
	// The index comes first, because only indexed segments are looked for in packs.
	if err := j.indexThrough(span.Last); err != nil {
		return err
	}
	p := packFile{span.First, PackSpan{Sizes: d.dir.sizes}.Bytes()}
	if err := j.files.Rename(d.name, p.name()); err != nil {
		return err
	}
	if err := j.syncNames("."); err != nil {
		return j.fail(err)
	}
	j.mu.Lock()
	old, replaces := j.packs[p.first]
	j.packs[p.first], j.sealedBytes = p, j.sealedBytes+p.size-old.size
	j.worn, j.corrupt = j.worn.Without(span), j.corrupt.Without(span)
	j.mu.Unlock()
	if replaces && old != p {
		// The old pack must be durably removed before the files that repaired it are.
		if err := errors.Join(j.removeFile(old.name()), j.syncNames(".")); err != nil {
			return j.fail(err)
		}
	}
	return errors.Join(j.removeLoose(span), j.saveInventory())
}

func (j *Journal) isLocal(span Range) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.localRangesLocked().covers(span)
}

// removeLoose removes the own files of indexed segments that are stored elsewhere. The caller
// holds installing.
func (j *Journal) removeLoose(span Range) error {
	segments, err := j.segments(j.shape.number(span.First), j.shape.number(span.Last)+1)
	if err != nil {
		return err
	}
	for _, s := range segments {
		if err := j.removeFile(segmentName(s.ref.First)); err != nil {
			return err
		}
		j.mu.Lock()
		if j.loose.Contains(s.ref.First) {
			j.loose, j.sealedBytes = j.loose.Without(s.ref.span()), j.sealedBytes-s.ref.Bytes
		}
		j.mu.Unlock()
	}
	return nil
}

// removeFile removes a file if it exists.
func (j *Journal) removeFile(name string) error {
	if err := j.files.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
