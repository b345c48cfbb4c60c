package seglog

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

// scan is the state of a recovery.
type scan struct {
	log   *Log
	total uint64 // total size of all segments, used to reject implausible extents
	begun bool   // a batch was read
	end   int    // segment of the last batch
	last  []byte // raw bytes of the last batch
	at    int64  // its offset
	tail  int64  // end of the last batch
	stop  *bad   // where and why the last non-empty segment ends
	buf   []byte // holds one segment at a time
}

// bad describes the position at which a segment's valid batches end.
type bad struct {
	offset int64
	reason string // empty if only zeros follow
}

// recover reads the segments, truncates any torn tail and makes the recovered state
// durable.
func (l *Log) recover() error {
	if _, ok := l.cfg.FS.(disk.Dir); ok {
		if err := durable.MakeDirs(l.cfg.Dir); err != nil {
			return fmt.Errorf("create directory: %w", err)
		}
	}
	numbers, err := l.list()
	if err != nil {
		return err
	}
	if len(numbers) == 0 {
		return l.begin()
	}
	s := scan{log: l, end: -1}
	for _, n := range numbers {
		if err := l.openSegment(n, &s); err != nil {
			return err
		}
	}
	for i := range l.order {
		if err := s.segment(i); err != nil {
			return err
		}
	}
	if err := s.complete(); err != nil {
		return err
	}
	return s.settle()
}

// list returns the sorted segment numbers and removes partially created segments.
func (l *Log) list() ([]uint64, error) {
	names, err := l.cfg.FS.List()
	if err != nil {
		return nil, fmt.Errorf("list segments: %w", err)
	}
	var numbers []uint64
	for _, name := range names {
		if strings.HasSuffix(name, segmentSuffix+newSuffix) {
			if err := l.cfg.FS.Remove(name); err != nil {
				return nil, fmt.Errorf("remove unfinished segment: %w", err)
			}
			continue
		}
		if n, ok := segmentNumber(name); ok {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	for i := 1; i < len(numbers); i++ {
		if numbers[i] != numbers[i-1]+1 {
			return nil, &disk.DamageError{File: segmentName(numbers[i-1] + 1), Offset: -1, Reason: "segment is missing"}
		}
	}
	return numbers, nil
}

// begin starts an empty log.
func (l *Log) begin() error {
	if l.cfg.Existing {
		return fmt.Errorf("%w: %s holds no log segment; check that its volume is mounted; if the log is lost and the other voters have a quorum, let the node rejoin as a new member",
			disk.ErrMissing, l.cfg.Dir)
	}
	s, err := l.makeSegment()
	if err != nil {
		return err
	}
	l.adopt(s)
	l.tail = sectorBytes
	return nil
}

func (l *Log) openSegment(n uint64, s *scan) error {
	name := segmentName(n)
	f, err := l.cfg.FS.Open(name, false)
	if err != nil {
		return fmt.Errorf("open %s: %w", name, err)
	}
	seg := &segment{head: segmentHead{number: n}, file: f}
	l.adopt(seg)
	l.next = n + 1
	if seg.size, err = f.Size(); err != nil {
		return fmt.Errorf("open %s: %w", name, err)
	}
	s.total += uint64(seg.size)
	b := make([]byte, min(seg.size, sectorBytes))
	if _, err := f.ReadAt(b, 0); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read %s: %w", name, err)
	}
	head, err := decodeSegmentHead(b)
	switch {
	case errors.Is(err, disk.ErrNewerFormat):
		return fmt.Errorf("open %s: %w", name, err)
	case err != nil:
		return &disk.DamageError{File: name, Offset: 0, Reason: err.Error()}
	case head.owner != l.owner:
		return fmt.Errorf("%w: %s does not belong to node %q of cluster %q; point the node at its own data directory",
			disk.ErrForeignNode, name, l.cfg.Node, l.cfg.Cluster)
	case head.number != n:
		return &disk.DamageError{File: name, Offset: 0, Reason: fmt.Sprintf("it is segment %d under another name", head.number)}
	case uint64(seg.size) < head.size:
		return &disk.DamageError{File: name, Offset: seg.size, Reason: fmt.Sprintf("file of %d bytes has been truncated", head.size)}
	}
	seg.head = head
	l.nextBytes = min(max(2*int64(head.size), minSegmentBytes), l.cfg.SegmentBytes)
	return nil
}

// read returns a segment's content, which is valid until the next call. One buffer serves all
// segments, which keeps the peak memory of a start low.
func (s *scan) read(seg *segment) ([]byte, error) {
	s.last = slices.Clone(s.last) // it points into the buffer
	s.buf = slices.Grow(s.buf[:0], int(seg.size))
	b := s.buf[:seg.size:seg.size]
	n, err := seg.file.ReadAt(b, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("read %s: %w", seg.name(), err)
	}
	clear(b[n:])
	return b, nil
}

// segment reads the batches of a segment.
func (s *scan) segment(i int) error {
	seg := s.log.order[i]
	b, err := s.read(seg)
	if err != nil {
		return err
	}
	off := int64(sectorBytes)
	for off < seg.size {
		bh, err := seg.head.decodeBatchHead(b[off:], off)
		if errors.Is(err, disk.ErrNewerFormat) {
			return fmt.Errorf("open %s: offset %d: %w", seg.name(), off, err)
		}
		if err != nil {
			break
		}
		p, ok := seg.head.payload(b[off:], bh, off)
		if !ok {
			if ok, err = seg.restoreBit(b, off, bh, p); err != nil {
				return err
			}
		}
		if !ok || mutantLostTail && allZero(b[off+span(int(bh.length)):]) {
			break
		}
		if err := s.batch(i, off, bh, p); err != nil {
			return err
		}
		s.last, s.at = b[off:off+batchHeader+int64(bh.length)], off
		off += span(int(bh.length))
		s.end, s.tail = i, off
	}
	stop, err := seg.ending(b, min(off, seg.size), s.log.number)
	if err != nil {
		return err
	}
	// A segment after the last batch was only preallocated, so it must be empty.
	if s.end == i || s.stop == nil {
		s.stop = stop
	} else if stop.reason != "" {
		if s.end < i-1 || s.stop.reason != "" {
			return seg.damage(stop.offset, "it should be empty")
		}
		s.end, s.tail, s.stop = i, sectorBytes, stop // the first batch of the next segment was torn
	}
	return nil
}

// batch replays one batch, found at offset off of segment i, into the in-memory state
// of the logs.
func (s *scan) batch(i int, off int64, bh batchHead, p []byte) error {
	l, seg := s.log, s.log.order[i]
	if i != s.end && i > 0 {
		// This is the first batch of a segment. The writer starts a new segment only
		// when the previous one is full, so the previous segment must contain batches
		// and end cleanly.
		before := s.log.order[i-1]
		if s.end != i-1 {
			return before.damage(sectorBytes, "no batch here, but later ones follow")
		}
		if s.stop.reason != "" {
			return before.damage(s.stop.offset, s.stop.reason+", but later batches follow")
		}
	}
	if s.begun && bh.number != l.number {
		return seg.damage(off, fmt.Sprintf("batch %d follows batch %d", bh.number, l.number-1))
	}
	ops, err := decodeOps(p)
	if err == nil && off == sectorBytes && (len(ops) == 0 || ops[0].kind != opRanges) {
		err = errors.New("segment does not begin with the extents of its logs")
	}
	for k := 0; err == nil && k < len(ops); k++ {
		err = s.op(seg, off+batchHeader, ops[k])
	}
	if err != nil {
		return seg.damage(off, err.Error())
	}
	s.begun = true
	l.number = bh.number + 1
	return nil
}

// op applies an operation whose payload begins at base.
func (s *scan) op(seg *segment, base int64, o op) error {
	l := s.log
	if o.kind == opRanges {
		return s.ranges(o.ranges)
	}
	if o.kind == opClose {
		return nil
	}
	if o.after.len() > s.mostEntries() {
		return fmt.Errorf("group %d claims %d to %d, more than the files can hold", o.group, o.after.first, o.after.last)
	}
	g := l.Group(o.group)
	places := make([]loc, len(o.records))
	for i, r := range o.records {
		places[i] = loc{segment: seg.id(), offset: uint32(base) + r.at, length: r.length}
	}
	switch o.kind {
	case opAppend:
		l.place(g, o.after, o.records[0].index, places)
	case opCut:
		l.place(g, o.after, 0, nil)
	case opCarry:
		for i, r := range o.records {
			if !g.index.extent().has(r.index) {
				return fmt.Errorf("group %d has no entry %d to move", o.group, r.index)
			}
			l.move(g, r.index, places[i])
		}
	}
	g.disk = g.index.extent()
	return nil
}

// mostGone is the maximum number of already deleted segments that mostEntries includes
// in its estimate of the log's size.
const mostGone = 1024

// mostEntries returns an upper bound on the number of entries in a log. Recovery
// rejects larger index ranges, so that a corrupt range cannot cause a huge allocation.
// The bound includes segments that have been deleted, for example after a snapshot
// replaced the whole log, because a range stored at the start of a segment may still
// count their entries.
func (s *scan) mostEntries() uint64 {
	gone := min(s.log.order[0].head.number, mostGone)
	return (s.total + gone*uint64(max(s.log.cfg.SegmentBytes, defaultSegmentBytes))) / disk.LogHeaderSize
}

// ranges handles the index ranges of all logs, which are stored at the start of every
// segment. For the first segment, it initializes the logs from want. For later
// segments, it checks that the logs replayed so far match want.
func (s *scan) ranges(want map[uint32]extent) error {
	l := s.log
	if s.begun {
		have := l.ranges()
		for id := range l.groups {
			if have[id] != want[id] {
				return fmt.Errorf("log of group %d is %d to %d, should be %d to %d",
					id, have[id].first, have[id].last, want[id].first, want[id].last)
			}
		}
	}
	for id, e := range want {
		g := l.Group(id)
		if g.disk == e {
			continue
		}
		if e.len() > s.mostEntries() || s.begun {
			return fmt.Errorf("group %d claims %d to %d, which the files do not hold", id, e.first, e.last)
		}
		l.place(g, e, 0, nil)
		g.disk = e
	}
	return nil
}

// complete checks that every entry was found, which detects a lost first segment.
func (s *scan) complete() error {
	l := s.log
	for id, g := range l.groups {
		for i, p := range g.index.locs {
			if p.length == 0 {
				return &disk.DamageError{
					File: l.order[0].name(), Group: id, Index: g.index.first + uint64(i), Offset: -1,
					Reason: "entry is missing: an earlier segment was lost",
				}
			}
		}
	}
	return nil
}

// settle makes the recovered state durable before anything depends on it. Recovered
// entries must not vanish in a later crash, and truncated entries must not reappear.
//
// After a failed fsync, the kernel may cache pages as clean even though they never
// reached the disk. settle therefore rewrites the last batch and the zeros after it,
// and removes preallocated segments. It does so even after a clean-shutdown marker,
// because a later batch may have been torn.
func (s *scan) settle() error {
	l := s.log
	if s.end < 0 { // no batch at all
		s.end, s.tail = 0, sectorBytes
	}
	if err := s.dropSpares(); err != nil {
		return err
	}
	seg := l.order[s.end]
	l.tail = s.tail
	if s.stop.reason != "" {
		l.report.Torn++
		l.report.Notes = append(l.report.Notes, fmt.Sprintf("torn unacknowledged tail of %s truncated at offset %d: %s",
			seg.name(), s.stop.offset, s.stop.reason))
		l.cfg.Logger.Warn("torn unacknowledged tail truncated", "file", seg.name(), "offset", s.stop.offset)
	}
	if l.tail < seg.size {
		if err := l.fill(seg.file, l.tail, seg.size); err != nil {
			return fmt.Errorf("truncate torn tail of %s: %w", seg.name(), err)
		}
	}
	if s.last != nil {
		of := seg
		if s.tail == sectorBytes { // the last batch is in the previous segment
			of = l.order[s.end-1]
		}
		if _, err := of.file.WriteAt(s.last, s.at); err != nil {
			return fmt.Errorf("write last batch of %s again: %w", of.name(), err)
		}
		if err := of.file.Sync(); err != nil {
			return fmt.Errorf("sync %s: %w", of.name(), err)
		}
	}
	if err := seg.file.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", seg.name(), err)
	}
	return l.cfg.FS.SyncDir()
}

// dropSpares removes the segments after the last batch.
func (s *scan) dropSpares() error {
	l := s.log
	spares := l.order[s.end+1:]
	l.order = l.order[:s.end+1]
	for i, spare := range slices.Backward(spares) { // newest first, so that a crash leaves no gap in the numbering
		delete(l.segments, spare.id())
		err := spare.file.Close()
		if rerr := l.cfg.FS.Remove(spare.name()); err == nil {
			err = rerr
		}
		if err == nil {
			err = l.cfg.FS.SyncDir()
		}
		if err != nil {
			l.spares = append(l.spares, spares[:i]...) // so that their files are closed
			for _, s := range spares[:i] {
				delete(l.segments, s.id())
			}
			return fmt.Errorf("remove %s: %w", spare.name(), err)
		}
		l.next = spare.head.number
		l.nextBytes = min(max(int64(spare.head.size), minSegmentBytes), l.cfg.SegmentBytes)
	}
	return nil
}

func (s *segment) damage(off int64, reason string) error {
	return &disk.DamageError{File: s.name(), Offset: off, Reason: reason}
}

// ending classifies the bytes after the last valid batch. All zeros is a clean end. A
// later batch, or a single flipped bit, shows that the invalid batch was once durable,
// which is reported as corruption. Anything else is a torn write.
func (s *segment) ending(b []byte, off int64, number uint64) (*bad, error) {
	if allZero(b[off:]) {
		return &bad{offset: off}, nil
	}
	for at := off + sectorBytes; at < int64(len(b)); at += sectorBytes {
		if bh, err := s.head.decodeBatchHead(b[at:], at); err == nil && bh.number > number {
			return nil, s.damage(off, fmt.Sprintf("no valid batch here, but batch %d follows at offset %d", bh.number, at))
		}
	}
	reason := "batch header is incomplete"
	if bh, err := s.head.decodeBatchHead(b[off:], off); err == nil {
		reason = "batch is incomplete"
		p := b[off+batchHeader:]
		if int64(bh.length) <= int64(len(p)) {
			p = p[:bh.length]
			if bit := flippedBit(p, s.head.place(off), bh.sum); bit >= 0 && s.isRot(b, off, bh, bit) {
				return nil, s.damage(off+batchHeader+int64(bit/8), "one bit of a complete batch has flipped")
			}
		}
	} else if s.headFlipped(b[off:], off) {
		return nil, s.damage(off, "one bit of a complete batch header has flipped")
	}
	return &bad{offset: off, reason: reason}, nil
}

// headFlipped reports whether the batch header is one bit away from being valid.
func (s *segment) headFlipped(b []byte, off int64) bool {
	if len(b) < batchHeader {
		return false
	}
	h := slices.Clone(b[:batchHeader])
	for i := range batchHeader * 8 {
		h[i/8] ^= 1 << (i % 8)
		if _, err := s.head.decodeBatchHead(h, off); err == nil {
			return true
		}
		h[i/8] ^= 1 << (i % 8)
	}
	return false
}

// flippedBit returns the index of the single bit that would make b match its checksum,
// or -1. A CRC is linear, so the XOR of the two checksums equals the CRC of that bit
// alone, advanced by one polynomial step for each bit that follows it.
func flippedBit(b []byte, seed, sum uint32) int {
	diff := crcUpdate(seed, b) ^ sum
	one := uint32(1) // the top bit of the last byte, before its last step
	for i := len(b)*8 - 1; i >= 0; i-- {
		one = one>>1 ^ castagnoliPoly&-(one&1)
		if one == diff {
			return i
		}
	}
	return -1
}

// isRot reports whether flipping the given bit restores the batch, which indicates bit
// rot instead of a torn write. The caller has found that the flip satisfies the
// batch's first checksum. That also happens by chance in about one of 500 torn 1 MiB
// batches, so isRot tests the second checksum. Batches from older builds have no
// second checksum, and count as bit rot unless the rest of the bit's sector is all
// zeros.
func (s *segment) isRot(b []byte, off int64, bh batchHead, bit int) bool {
	at := off + batchHeader + int64(bit/8)
	if bh.second == 0 {
		return !lostSector(b, at)
	}
	b[at] ^= 1 << (bit % 8)
	defer func() { b[at] ^= 1 << (bit % 8) }()
	p := b[off+batchHeader : off+batchHeader+int64(bh.length)]
	return crc32.Update(s.head.place(off), crc32.IEEETable, p) == bh.second
}

// restoreBit repairs a segment's last batch if its only defect is a sector that reads
// as all zeros but should have exactly one bit set. Either a power loss dropped the
// write of that sector or the bit was corrupted later, and there is no way to tell
// which. Keeping the batch is correct in both cases, and its two checksums confirm the
// repaired content.
func (s *segment) restoreBit(b []byte, off int64, bh batchHead, payload []byte) (bool, error) {
	bit := flippedBit(payload, s.head.place(off), bh.sum)
	at := off + batchHeader + int64(bit/8)
	if bit < 0 || bh.second == 0 || b[at] != 0 || !lostSector(b, at) || !allZero(b[off+batchHeader+int64(bh.length):]) || !s.isRot(b, off, bh, bit) {
		return false, nil
	}
	b[at] = 1 << (bit % 8)
	from := at / sectorBytes * sectorBytes
	_, err := s.file.WriteAt(b[from:min(from+sectorBytes, int64(len(b)))], from)
	if err == nil {
		err = s.file.Sync()
	}
	if err != nil {
		return false, fmt.Errorf("complete the last batch of %s: %w", s.name(), err)
	}
	return true, nil
}

// lostSector reports whether the sector is all zeros, ignoring the byte b[at]. If so,
// a lost write is more likely than a flipped bit.
func lostSector(b []byte, at int64) bool {
	from := at / sectorBytes * sectorBytes
	return allZero(b[from:at]) && allZero(b[at+1:min(from+sectorBytes, int64(len(b)))])
}

func allZero(b []byte) bool {
	for len(b) >= 8 {
		if b[0]|b[1]|b[2]|b[3]|b[4]|b[5]|b[6]|b[7] != 0 {
			return false
		}
		b = b[8:]
	}
	for _, c := range b {
		if c != 0 {
			return false
		}
	}
	return true
}
