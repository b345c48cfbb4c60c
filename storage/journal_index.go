package storage

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
)

// The index describes a journal's oldest segments, up to the newest one that has been
// packed, archived or missing from a snapshot. It stays on disk, in two copies. Items have a
// fixed size and a checksum that covers their position. An item that is invalid in both
// copies is unknown, and is fetched from a peer.
const (
	archivedName = "archived"
	archivedCopy = "archived.copy"
	archivedItem = 1 + 8 + 32 + 32 + crcSize
	// indexPage is the largest number of items that are read or written at once.
	indexPage = archivePerFolder
	// maxIndexHeader allows for the longest path.
	maxIndexHeader = 4096 + 64
	// noArchive stands in for the archive's location, which v0.2.0 requires.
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

func (j *Journal) currentHeader() indexHeader {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.header
}

func (j *Journal) encodeHeader(location string) []byte {
	b := binary.BigEndian.AppendUint32(nil, j.cfg.Shard)
	b = binary.BigEndian.AppendUint32(b, j.cfg.SegmentRecords)
	return appendBytes(nil, seal(archivedName, appendBytes(b, []byte(location))))
}

func itemPlace(number uint64) string { return archivedName + " " + strconv.FormatUint(number, 10) }

func (s segmentShape) encodeItems(items []sealedSegment) (b []byte) {
	for _, item := range items {
		payload := binary.BigEndian.AppendUint64(nil, uint64(item.ref.Bytes))
		payload = append(append(payload, item.ref.Digest[:]...), item.after[:]...)
		b = append(b, seal(itemPlace(s.number(item.ref.First)), payload)...)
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
			if payload, err := unseal(itemPlace(number), b[i*archivedItem:][:archivedItem]); err == nil {
				d := decoder{b: payload}
				item.ref.Bytes, item.ref.Digest, item.after = int64(d.uint64()), d.hash(), d.hash()
				break
			}
		}
	}
	return items
}

// readPart reads part of a file. Bytes that are absent or unreadable are returned as zeros.
func (j *Journal) readPart(name string, at int64, n uint64) (b []byte, fileSize int64, err error) {
	b = make([]byte, n)
	f, err := j.files.Open(name, false)
	if err == nil {
		if fileSize, err = f.Size(); err == nil && at < fileSize {
			_, err = f.ReadAt(b[:min(int64(n), fileSize-at)], at)
		}
		_ = f.Close() // nothing was written
	}
	if isDataLoss(err) {
		err = nil
	}
	return b, fileSize, err
}

func (j *Journal) writePart(name string, at int64, b []byte) error {
	f, err := j.files.Open(name, false)
	if errors.Is(err, fs.ErrNotExist) {
		if err = j.writeFile(name, j.encodeHeader(j.currentHeader().location)); err == nil {
			f, err = j.files.Open(name, false)
		}
	}
	if err != nil {
		return err
	}
	if err = j.writeAt(f, b, at); err == nil {
		err = j.fsync(f.Sync)
	}
	return errors.Join(err, f.Close())
}

// readItems returns the items with numbers in [from, to), and whether the copies agree.
func (j *Journal) readItems(from, to uint64) (items []sealedSegment, agree bool, err error) {
	header := j.currentHeader()
	var copies [2][]byte
	for i, name := range indexNames {
		if copies[i], _, err = j.readPart(name, header.offset(i, from), (to-from)*archivedItem); err != nil {
			return nil, false, err
		}
	}
	return j.shape.decodeItems(from, copies[:]...), bytes.Equal(copies[0], copies[1]), nil
}

// lookUpItems is like readItems, but reads the second copy only if the first lacks an item.
func (j *Journal) lookUpItems(from, to uint64) ([]sealedSegment, error) {
	b, _, err := j.readPart(archivedName, j.currentHeader().offset(0, from), (to-from)*archivedItem)
	items := j.shape.decodeItems(from, b)
	if err == nil && slices.ContainsFunc(items, func(s sealedSegment) bool { return !s.known() }) {
		items, _, err = j.readItems(from, to)
	}
	return items, err
}

// writeItems durably writes consecutive items to one copy after the other, so that a
// crash tears at most one. The caller holds installing.
func (j *Journal) writeItems(items []sealedSegment) error {
	header := j.currentHeader()
	if header.location == "" {
		if header.location = noArchive; j.archive != nil {
			header.location = j.archive.String()
		}
		size := int64(len(j.encodeHeader(header.location)))
		header.sizes = [2]int64{size, size}
		j.mu.Lock()
		j.header = header
		j.mu.Unlock()
	}
	b, from := j.shape.encodeItems(items), j.shape.number(items[0].ref.First)
	for i, name := range indexNames {
		if err := j.writePart(name, header.offset(i, from), b); err != nil {
			return err
		}
	}
	return nil
}

// addToIndex fills in the unknown parts of items from segments, which are in ascending
// order. The caller holds installing.
func (j *Journal) addToIndex(segments ...sealedSegment) error {
	number := func(s sealedSegment) uint64 { return j.shape.number(s.ref.First) }
	for len(segments) > 0 {
		from, n := max(number(segments[0]), 1)-1, 1
		for n < len(segments) && number(segments[n]) < from+indexPage {
			n++
		}
		items, agree, err := j.readItems(from, number(segments[n-1])+1)
		if err != nil {
			return err
		}
		old := j.shape.encodeItems(items)
		for _, s := range segments[:n] {
			i := number(s) - from
			if !items[i].known() {
				items[i].ref = s.ref
			}
			if items[i].after = cmp.Or(items[i].after, s.after); i > 0 {
				items[i-1].after = cmp.Or(items[i-1].after, s.before)
			}
		}
		if !agree || !bytes.Equal(old, j.shape.encodeItems(items)) {
			if err := j.writeItems(items); err != nil {
				return err
			}
		}
		segments = segments[n:]
	}
	return nil
}

// repairIndex rewrites the items in [from, to) where the copies differ. The caller holds
// installing.
func (j *Journal) repairIndex(from, to uint64) error {
	for ; from < to; from += indexPage {
		items, agree, err := j.readItems(from, min(from+indexPage, to))
		if err == nil && !agree {
			j.note(0, "the two copies of the segment index differ; rewriting both", "shard", j.cfg.Shard, "first_seq", items[0].ref.First)
			err = j.writeItems(items)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// openIndex reads the header and returns the number of items. It compares only the end
// of the two copies. The scrubs compare the rest.
func (j *Journal) openIndex() (count uint64, err error) {
	var header indexHeader
	var fileSizes [2]int64
	for i, name := range indexNames {
		var b []byte
		if b, fileSizes[i], err = j.readPart(name, 0, maxIndexHeader); err != nil {
			return 0, err
		}
		location, err := j.decodeHeader(b)
		if err != nil {
			return 0, err
		}
		if location != "" {
			header.location, header.sizes[i] = location, int64(len(j.encodeHeader(location)))
		}
	}
	if fileSizes == [2]int64{} {
		return 0, j.truncateIndex(0)
	}
	if header.location == "" {
		return 0, j.indexDamage("neither copy of the index has a valid header")
	}
	found := header.sizes
	header.sizes = [2]int64{cmp.Or(found[0], found[1]), cmp.Or(found[1], found[0])}
	j.mu.Lock()
	j.header = header
	j.mu.Unlock()
	var counts [2]uint64
	for i, name := range indexNames {
		counts[i] = uint64(max(fileSizes[i]-header.sizes[i], 0)) / archivedItem
		if found[i] == 0 {
			if err := j.writePart(name, 0, j.encodeHeader(header.location)); err != nil {
				return 0, err
			}
		}
	}
	count = max(counts[0], counts[1])
	return count, j.repairIndex(max(min(counts[0], counts[1]), PackSegments)-PackSegments, count)
}

// decodeHeader returns the archive's location, or "" if the header is corrupt.
func (j *Journal) decodeHeader(b []byte) (string, error) {
	d := decoder{b: b}
	payload, err := unseal(archivedName, d.bytes())
	if errors.Is(err, ErrNewerFormat) {
		return "", err
	}
	if err != nil || d.bad {
		return "", nil //nolint:nilerr // the other copy is used
	}
	d = decoder{b: payload}
	shard, records, location := d.uint32(), d.uint32(), string(d.bytes())
	if d.finish() != nil || shard != j.cfg.Shard || records != j.cfg.SegmentRecords {
		return "", j.indexDamage(fmt.Sprintf("it belongs to shard %d with %d records per segment", shard, records))
	}
	return location, nil
}

func (j *Journal) indexDamage(reason string) error {
	return &DamageError{File: archivedName, Group: j.cfg.Shard, Offset: -1, Reason: reason}
}

// truncateIndex shortens the index to count items. It removes an empty index, and the
// caller then syncs the directory.
func (j *Journal) truncateIndex(count uint64) error {
	header := j.currentHeader()
	for i, name := range indexNames {
		f, err := j.files.Open(name, false)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			continue
		case err != nil:
		case count == 0:
			err = errors.Join(f.Close(), j.files.Remove(name))
		default:
			err = errors.Join(truncate(f, header.offset(i, count)), j.fsync(f.Sync), f.Close())
		}
		if err != nil {
			return err
		}
	}
	if count == 0 {
		j.mu.Lock()
		j.header = indexHeader{}
		j.mu.Unlock()
	}
	return nil
}

// segments returns the sealed segments with numbers in [from, to), or fewer if the
// journal ends earlier.
func (j *Journal) segments(from, to uint64) ([]sealedSegment, error) {
	j.mu.Lock()
	indexed, recent := j.indexed, j.sealed
	to = min(to, j.sealedCountLocked())
	j.mu.Unlock()
	var found []sealedSegment
	if from < min(to, indexed) {
		start := max(from, 1) - 1
		items, err := j.lookUpItems(start, min(to, indexed))
		if err != nil {
			return nil, err
		}
		for i := 1; i < len(items); i++ {
			items[i].before = items[i-1].after
		}
		found = items[from-start:]
	}
	if from = max(from, indexed); from < to {
		found = append(found, recent[from-indexed:to-indexed]...)
	}
	return found, nil
}

// segmentOf returns the sealed segment that holds seq, or ErrNotFound.
func (j *Journal) segmentOf(seq uint64) (sealedSegment, error) {
	found, err := j.segments(j.shape.number(seq), j.shape.number(seq)+1)
	if len(found) == 0 {
		return sealedSegment{}, cmp.Or(err, ErrNotFound)
	}
	return found[0], nil
}

// indexRequest asks a peer for the items in [from, to). It includes this journal's newest
// sealed chain hash, which commits to all earlier segments.
func (j *Journal) indexRequest(from, to uint64) []byte {
	j.mu.Lock()
	seq, hash := j.lastSealedLocked()
	j.mu.Unlock()
	b := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, from), to)
	return seal(indexRequestName, append(binary.BigEndian.AppendUint64(b, seq), hash[:]...))
}

const indexRequestName = "index request"

// ServeIndex responds to the request that another replica passed to [SegmentSource.Index].
// It fails unless that replica's hash chain is a prefix of this journal's.
func (j *Journal) ServeIndex(request []byte) ([]byte, error) {
	payload, err := unseal(indexRequestName, request)
	d := decoder{b: payload}
	from, to, seq, hash := d.uint64(), d.uint64(), d.uint64(), d.hash()
	if err != nil || d.finish() != nil || to <= from || to-from > indexPage+1 {
		return nil, errors.New("malformed request for the segment index")
	}
	if s, err := j.segmentOf(seq); err != nil || s.after != hash {
		return nil, errors.Join(fmt.Errorf("this replica cannot confirm the chain hash at sequence %d", seq), err)
	}
	items, err := j.segments(from, to)
	return j.shape.encodeItems(items), err
}

// installIndex adds a peer's items [from, to) to the index.
func (j *Journal) installIndex(from, to uint64, response []byte) error {
	if uint64(len(response)) != (to-from)*archivedItem {
		return fmt.Errorf("read a peer's segment index: %w", io.ErrUnexpectedEOF)
	}
	return j.whileInstalling(func() error {
		ours, err := j.segments(from, min(to, j.indexedCount()))
		if err != nil {
			return err
		}
		theirs := j.shape.decodeItems(from, response)[:len(ours)]
		for i, s := range ours {
			if !joins(s.after, theirs[i].after) {
				return &DivergenceError{j.cfg.Shard, s.ref.Last, "the records from before the last installed snapshot do not lead to it"}
			}
		}
		return j.failOn(j.addToIndex(theirs...))
	})
}
