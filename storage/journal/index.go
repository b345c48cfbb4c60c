package journal

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"sync"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// The index describes a journal's oldest segments, up to the newest one that has been
// packed, archived or missing from a snapshot. It stays on disk, in two copies. Items have a
// fixed size and a checksum that covers their position. An item that is invalid in both
// copies is unknown, and is fetched from a peer.
const (
	archivedName = "archived"
	archivedCopy = "archived.copy"
	archivedItem = 1 + 8 + 32 + 32 + disk.CRCSize
	// indexPage is the largest number of items that are read or written at once.
	indexPage = archivePerFolder
	// maxIndexHeader allows for the longest path.
	maxIndexHeader = 4096 + 64
	// noArchive is the location in the header of a journal that has no archive.
	noArchive = "another node's journal or archive"
)

var indexNames = [2]string{archivedName, archivedCopy}

// indexHeader is the content of the index's header, and its length in each copy. It is
// zero if there is no index.
type indexHeader struct {
	location string
	sizes    [2]int64
}

func (h indexHeader) offset(copyNumber int, item uint64) int64 {
	return h.sizes[copyNumber] + int64(item)*archivedItem
}

// segmentIndex reads and writes the two copies of the index.
type segmentIndex struct {
	shape   segmentShape
	status  *journalStatus
	files   *journalFiles
	archive fmt.Stringer // named in a new header; may be nil

	mu     sync.Mutex
	header indexHeader
}

func (ix *segmentIndex) currentHeader() indexHeader {
	ix.mu.Lock()
	defer ix.mu.Unlock()
	return ix.header
}

func (ix *segmentIndex) setHeader(header indexHeader) {
	ix.mu.Lock()
	defer ix.mu.Unlock()
	ix.header = header
}

// archiveLocation returns the location that the header names.
func (ix *segmentIndex) archiveLocation() string { return ix.currentHeader().location }

func (s segmentShape) encodeIndexHeader(location string) []byte {
	b := binary.BigEndian.AppendUint32(nil, s.shard)
	b = binary.BigEndian.AppendUint32(b, s.records)
	return disk.AppendBytes(nil, disk.Seal(archivedName, disk.AppendBytes(b, []byte(location))))
}

func itemPlace(number uint64) string { return archivedName + " " + strconv.FormatUint(number, 10) }

func (s segmentShape) encodeItems(items []sealedSegment) (b []byte) {
	for _, item := range items {
		payload := binary.BigEndian.AppendUint64(nil, uint64(item.ref.Bytes))
		payload = append(append(payload, item.ref.Digest[:]...), item.after[:]...)
		b = append(b, disk.Seal(itemPlace(s.number(item.ref.First)), payload)...)
	}
	return b
}

// decodeItems decodes items that start with number from, each from the first copy that
// has it intact. The copies have equal lengths.
func (s segmentShape) decodeItems(from uint64, copies ...[]byte) []sealedSegment {
	items := make([]sealedSegment, len(copies[0])/archivedItem)
	for i := range items {
		number, item := from+uint64(i), &items[i]
		item.ref.First, item.ref.Last = s.end(number)+1, s.end(number+1)
		for _, b := range copies {
			if payload, err := disk.Unseal(itemPlace(number), b[i*archivedItem:][:archivedItem]); err == nil {
				d := disk.Decoder{Rest: payload}
				item.ref.Bytes, item.ref.Digest, item.after = int64(d.Uint64()), d.Hash(), d.Hash()
				break
			}
		}
	}
	return items
}

func (ix *segmentIndex) writePart(name string, at int64, b []byte) error {
	f, err := ix.files.Open(name, false)
	if errors.Is(err, fs.ErrNotExist) {
		if err = ix.files.writeFile(name, ix.shape.encodeIndexHeader(ix.currentHeader().location)); err == nil {
			f, err = ix.files.Open(name, false)
		}
	}
	if err != nil {
		return err
	}
	if err = ix.files.writeAt(f, b, at); err == nil {
		err = ix.files.fsync(f.Sync)
	}
	return errors.Join(err, f.Close())
}

// readItems returns the items with numbers in [from, to), and whether the copies agree.
func (ix *segmentIndex) readItems(from, to uint64) (items []sealedSegment, agree bool, err error) {
	header := ix.currentHeader()
	var copies [2][]byte
	for i, name := range indexNames {
		if copies[i], _, err = ix.files.readPart(name, header.offset(i, from), (to-from)*archivedItem); err != nil {
			return nil, false, err
		}
	}
	return ix.shape.decodeItems(from, copies[:]...), bytes.Equal(copies[0], copies[1]), nil
}

// lookUpItems is like readItems, but reads the second copy only if the first lacks an item.
func (ix *segmentIndex) lookUpItems(from, to uint64) ([]sealedSegment, error) {
	b, _, err := ix.files.readPart(archivedName, ix.currentHeader().offset(0, from), (to-from)*archivedItem)
	items := ix.shape.decodeItems(from, b)
	if err == nil && slices.ContainsFunc(items, func(s sealedSegment) bool { return !s.known() }) {
		items, _, err = ix.readItems(from, to)
	}
	return items, err
}

// writeItems durably writes consecutive items to one copy after the other, so that a
// crash tears at most one. The caller holds installing.
func (ix *segmentIndex) writeItems(items []sealedSegment) error {
	header := ix.currentHeader()
	if header.location == "" {
		if header.location = noArchive; ix.archive != nil {
			header.location = ix.archive.String()
		}
		size := int64(len(ix.shape.encodeIndexHeader(header.location)))
		header.sizes = [2]int64{size, size}
		ix.setHeader(header)
	}
	b, from := ix.shape.encodeItems(items), ix.shape.number(items[0].ref.First)
	for i, name := range indexNames {
		if err := ix.writePart(name, header.offset(i, from), b); err != nil {
			return err
		}
	}
	return nil
}

// add fills in the unknown parts of items from segments, which are in ascending
// order. The caller holds installing.
func (ix *segmentIndex) add(segments ...sealedSegment) error {
	number := func(s sealedSegment) uint64 { return ix.shape.number(s.ref.First) }
	for len(segments) > 0 {
		from, n := max(number(segments[0]), 1)-1, 1
		for n < len(segments) && number(segments[n]) < from+indexPage {
			n++
		}
		items, agree, err := ix.readItems(from, number(segments[n-1])+1)
		if err != nil {
			return err
		}
		old := ix.shape.encodeItems(items)
		for _, s := range segments[:n] {
			i := number(s) - from
			if !items[i].known() {
				items[i].ref = s.ref
			}
			if items[i].after = cmp.Or(items[i].after, s.after); i > 0 {
				items[i-1].after = cmp.Or(items[i-1].after, s.before)
			}
		}
		if !agree || !bytes.Equal(old, ix.shape.encodeItems(items)) {
			if err := ix.writeItems(items); err != nil {
				return err
			}
		}
		segments = segments[n:]
	}
	return nil
}

// repair rewrites the items in [from, to) where the copies differ. The caller holds
// installing.
func (ix *segmentIndex) repair(from, to uint64) error {
	for ; from < to; from += indexPage {
		items, agree, err := ix.readItems(from, min(from+indexPage, to))
		if err == nil && !agree {
			ix.status.note(0, "the two copies of the segment index differ; rewriting both", "shard", ix.shape.shard, "first_seq", items[0].ref.First)
			err = ix.writeItems(items)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// open reads the header and returns the number of items. It compares only the end
// of the two copies. The scrubs compare the rest.
func (ix *segmentIndex) open() (count uint64, err error) {
	var header indexHeader
	var fileSizes [2]int64
	for i, name := range indexNames {
		var b []byte
		if b, fileSizes[i], err = ix.files.readPart(name, 0, maxIndexHeader); err != nil {
			return 0, err
		}
		location, err := ix.shape.decodeIndexHeader(b)
		if err != nil {
			return 0, err
		}
		if location != "" {
			header.location, header.sizes[i] = location, int64(len(ix.shape.encodeIndexHeader(location)))
		}
	}
	if fileSizes == [2]int64{} {
		return 0, ix.truncate(0)
	}
	if header.location == "" {
		return 0, ix.shape.indexDamage("neither copy of the index has a valid header")
	}
	found := header.sizes
	header.sizes = [2]int64{cmp.Or(found[0], found[1]), cmp.Or(found[1], found[0])}
	ix.setHeader(header)
	var counts [2]uint64
	for i, name := range indexNames {
		counts[i] = uint64(max(fileSizes[i]-header.sizes[i], 0)) / archivedItem
		if found[i] == 0 {
			if err := ix.writePart(name, 0, ix.shape.encodeIndexHeader(header.location)); err != nil {
				return 0, err
			}
		}
	}
	count = max(counts[0], counts[1])
	return count, ix.repair(max(min(counts[0], counts[1]), PackSegments)-PackSegments, count)
}

// decodeIndexHeader returns the archive's location, or "" if the header is corrupt.
func (s segmentShape) decodeIndexHeader(b []byte) (string, error) {
	d := disk.Decoder{Rest: b}
	payload, err := disk.Unseal(archivedName, d.Bytes())
	if errors.Is(err, disk.ErrNewerFormat) {
		return "", err
	}
	if err != nil || d.Bad {
		return "", nil //nolint:nilerr // the other copy is used
	}
	d = disk.Decoder{Rest: payload}
	shard, records, location := d.Uint32(), d.Uint32(), string(d.Bytes())
	if d.Finish() != nil || shard != s.shard || records != s.records {
		return "", s.indexDamage(fmt.Sprintf("it belongs to shard %d with %d records per segment", shard, records))
	}
	return location, nil
}

func (s segmentShape) indexDamage(reason string) error {
	return &disk.DamageError{File: archivedName, Group: s.shard, Offset: -1, Reason: reason}
}

// truncate shortens the index to count items. It removes an empty index, and the
// caller then syncs the directory.
func (ix *segmentIndex) truncate(count uint64) error {
	header := ix.currentHeader()
	for i, name := range indexNames {
		f, err := ix.files.Open(name, false)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			continue
		case err != nil:
		case count == 0:
			err = errors.Join(f.Close(), ix.files.Remove(name))
		default:
			err = errors.Join(truncate(f, header.offset(i, count)), ix.files.fsync(f.Sync), f.Close())
		}
		if err != nil {
			return err
		}
	}
	if count == 0 {
		ix.setHeader(indexHeader{})
	}
	return nil
}
