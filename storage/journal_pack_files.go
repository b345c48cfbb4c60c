package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

const packSuffix = ".pack"

// packFile is a pack on local disk. Its name has the size, so that a start opens no pack.
type packFile struct {
	first uint64
	size  int64
}

func (p packFile) name() string { return fmt.Sprintf("%020d-%d%s", p.first, p.size, packSuffix) }

// listPacks returns the pack files in order. It ignores names that the journal does not use.
func (j *Journal) listPacks() (packs []packFile, err error) {
	names, err := j.files.List()
	for _, name := range names {
		firstText, sizeText, _ := strings.Cut(strings.TrimSuffix(name, packSuffix), "-")
		var p packFile
		p.first, _ = strconv.ParseUint(firstText, 10, 64)
		p.size, _ = strconv.ParseInt(sizeText, 10, 64)
		if p.first > 0 && j.shape.packOf(p.first).First == p.first && p.name() == name {
			packs = append(packs, p)
		}
	}
	slices.SortFunc(packs, func(a, b packFile) int { return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(a.size, b.size)) })
	return packs, err
}

// packFiles counts the packs as local segments, without opening them.
func (l *loading) packFiles() error {
	j := l.j
	found, err := j.listPacks()
	if err != nil {
		return err
	}
	var spans []Range
	l.packs = map[uint64]packFile{}
	for _, p := range found {
		if _, twice := l.packs[p.first]; !twice {
			l.packs[p.first], l.localBytes, spans = p, l.localBytes+p.size, append(spans, j.shape.packOf(p.first))
			continue
		}
		// A crash interrupted the replacement of a pack. Either file will do, because the
		// repaired segments' own files are removed last.
		if err := j.syncNames("."); err != nil {
			return err
		}
		if err := j.keepDamaged(p.name(), p.name()); err != nil {
			return err
		}
	}
	l.local = l.loose.With(spans...).upTo(j.shape.end(l.indexed))
	return nil
}

// packFileOf returns the local pack that seq belongs in.
func (j *Journal) packFileOf(seq uint64) (packFile, bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	p, ok := j.packs[j.shape.packOf(seq).First]
	return p, ok
}

// withPack opens a pack file for the duration of use.
func (j *Journal) withPack(p packFile, use func(packReader) error) error {
	f, err := j.files.Open(p.name(), false)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // nothing was written
	return use(j.shape.filePack(p.name(), j.shape.packOf(p.first), f))
}

// unpackFile returns whichever segment a pack file holds at first.
func (j *Journal) unpackFile(p packFile, first uint64) (data []byte, err error) {
	err = j.withPack(p, func(r packReader) (err error) {
		data, _, err = r.unpack(first)
		return err
	})
	return data, err
}

// openOnDisk opens a segment's own file, or else its pack. The own file takes precedence,
// because that is how a corrupt segment of a pack is repaired.
func (j *Journal) openOnDisk(first uint64) (ArchivedSegment, error) {
	f, err := j.files.Open(segmentName(first), false)
	if !errors.Is(err, fs.ErrNotExist) {
		return f, err
	}
	for tried := (packFile{}); errors.Is(err, fs.ErrNotExist); { // the pack may be replaced meanwhile
		p, ok := j.packFileOf(first)
		if !ok || p == tried {
			break
		}
		tried = p
		if f, err = j.files.Open(p.name(), false); err == nil {
			return j.openPacked(p, f, first)
		}
	}
	return nil, err
}

// openPacked takes ownership of f.
func (j *Journal) openPacked(p packFile, f File, first uint64) (ArchivedSegment, error) {
	r := j.shape.filePack(p.name(), j.shape.packOf(first), f)
	s, err := j.segmentOf(first)
	pack := j.localDirectories.get(r.span)
	if err == nil && (pack == nil || pack.name != r.name || !pack.holds(j.shape, s.ref)) {
		if pack, err = r.open(first); err == nil && !pack.holds(j.shape, s.ref) {
			err = r.damage(first, -1, errOtherSegment)
		}
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	j.localDirectories.put(r.span, pack)
	return &packedSegment{j: j, ref: s.ref, reader: r, pack: pack, close: f.Close, load: func() ([]byte, error) {
		data, fresh, err := r.unpackRef(s.ref)
		if err != nil {
			return nil, err
		}
		if j.localDirectories.put(r.span, fresh); fresh.worn {
			j.markWorn(r.span)
		}
		return data, nil
	}}, nil
}

// markWorn makes Pack rewrite a local pack.
func (j *Journal) markWorn(span Range) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.worn = j.worn.With(span)
}

// cutPacks removes the packs that have records from end on, as a step of a reset. Their
// earlier segments get their own files first. It is idempotent.
func (j *Journal) cutPacks(end uint64) error {
	packs, err := j.listPacks()
	for _, p := range packs {
		if err == nil && j.shape.packOf(p.first).Last >= end {
			err = j.cutPack(p, end)
		}
	}
	return err
}

func (j *Journal) cutPack(p packFile, end uint64) error {
	intact := true
	for first := p.first; first < end; first += uint64(j.cfg.SegmentRecords) {
		if _, err := j.loadSealed(first, true); err == nil {
			continue
		}
		data, err := j.unpackFile(p, first)
		if err == nil {
			err = disk.WhenFull(j.abandoned, func() error { return j.writeSegment(segmentName(first), data) })
		}
		if err != nil && !isDataLoss(err) {
			return err
		}
		intact = intact && err == nil
	}
	if !intact {
		return j.keepDamaged(p.name(), p.name())
	}
	return j.files.Remove(p.name())
}

// describePacks returns what the packs say about the segments in wanted.
func (j *Journal) describePacks(wanted Range) (items []sealedSegment, err error) {
	packs, err := j.listPacks()
	if err != nil {
		return nil, err
	}
	for _, p := range packs {
		if span := j.shape.packOf(p.first); span.Last < wanted.First || span.First > wanted.Last {
			continue
		}
		err := j.withPack(p, func(r packReader) error {
			pack, err := r.open(p.first)
			if err == nil {
				items = append(items, pack.segments...)
			}
			return err
		})
		if err != nil && !isDataLoss(err) {
			return nil, err
		}
	}
	return slices.DeleteFunc(items, func(s sealedSegment) bool { return s.ref.First < wanted.First || s.ref.First > wanted.Last }), nil
}
