package journal

import (
	"cmp"
	"fmt"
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
func (jf *journalFiles) listPacks() (packs []packFile, err error) {
	names, err := jf.List()
	for _, name := range names {
		firstText, sizeText, _ := strings.Cut(strings.TrimSuffix(name, packSuffix), "-")
		var p packFile
		p.first, _ = strconv.ParseUint(firstText, 10, 64)
		p.size, _ = strconv.ParseInt(sizeText, 10, 64)
		if p.first > 0 && jf.shape.packOf(p.first).First == p.first && p.name() == name {
			packs = append(packs, p)
		}
	}
	slices.SortFunc(packs, func(a, b packFile) int { return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(a.size, b.size)) })
	return packs, err
}

// withPack opens a pack file for the duration of use.
func (jf *journalFiles) withPack(p packFile, use func(packReader) error) error {
	f, err := jf.Open(p.name(), false)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // nothing was written
	return use(jf.shape.filePack(p.name(), jf.shape.packOf(p.first), f))
}

// unpackFile returns whichever segment a pack file holds at first.
func (jf *journalFiles) unpackFile(p packFile, first uint64) (data []byte, err error) {
	err = jf.withPack(p, func(r packReader) (err error) {
		data, _, err = r.unpack(first)
		return err
	})
	return data, err
}

// cutPacks removes the packs that have records from end on, as a step of a reset. Their
// earlier segments get their own files first. It is idempotent.
func (jf *journalFiles) cutPacks(end uint64) error {
	packs, err := jf.listPacks()
	for _, p := range packs {
		if err == nil && jf.shape.packOf(p.first).Last >= end {
			err = jf.cutPack(p, end)
		}
	}
	return err
}

func (jf *journalFiles) cutPack(p packFile, end uint64) error {
	intact := true
	for first := p.first; first < end; first += uint64(jf.shape.records) {
		if _, err := jf.loadSealed(first, true); err == nil {
			continue
		}
		data, err := jf.unpackFile(p, first)
		if err == nil {
			err = jf.whenFull(func() error { return jf.writeSegment(segmentName(first), data) })
		}
		if err != nil && !disk.IsDataLoss(err) {
			return err
		}
		intact = intact && err == nil
	}
	if !intact {
		return jf.keepDamaged(p.name(), p.name())
	}
	return jf.Remove(p.name())
}

// describePacks returns what the packs say about the segments in wanted.
func (jf *journalFiles) describePacks(wanted Range) (items []sealedSegment, err error) {
	packs, err := jf.listPacks()
	if err != nil {
		return nil, err
	}
	for _, p := range packs {
		if span := jf.shape.packOf(p.first); span.Last < wanted.First || span.First > wanted.Last {
			continue
		}
		err := jf.withPack(p, func(r packReader) error {
			pack, err := r.open(p.first)
			if err == nil {
				items = append(items, pack.segments...)
			}
			return err
		})
		if err != nil && !disk.IsDataLoss(err) {
			return nil, err
		}
	}
	return slices.DeleteFunc(items, func(s sealedSegment) bool { return s.ref.First < wanted.First || s.ref.First > wanted.Last }), nil
}
