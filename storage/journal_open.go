package storage

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/internal/util/durable"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

const (
	markName   = "synced"
	resetName  = "reset"
	stagedName = "staged"
	// incomingMark is the file name prefix of a segment that is being received.
	incomingMark = "incoming-"
)

// syncMark is the position up to which the journal is known to be durable. Invalid
// data before it is corruption. Invalid data after it is a torn write and is
// truncated.
type syncMark struct {
	first  uint64 // first sequence of the segment
	offset int64
}

func (j *Journal) writeMark(m syncMark) error {
	b := binary.BigEndian.AppendUint32(nil, j.cfg.Shard)
	b = binary.BigEndian.AppendUint64(b, m.first)
	b = binary.BigEndian.AppendUint64(b, uint64(m.offset))
	return j.writeFile(markName, seal(markName, b))
}

func (j *Journal) readMark() (syncMark, error) {
	raw, err := j.readFile(markName)
	if errors.Is(err, os.ErrNotExist) {
		return syncMark{}, nil
	}
	if err != nil {
		return syncMark{}, err
	}
	b, err := unseal(markName, raw)
	if err == nil {
		d := decoder{b: b}
		shard := d.uint32()
		m := syncMark{first: d.uint64(), offset: int64(d.uint64())}
		if err = d.finish(); err == nil && shard != j.cfg.Shard {
			err = fmt.Errorf("it belongs to shard %d", shard)
		}
		if err == nil {
			return m, nil
		}
	}
	if errors.Is(err, ErrNewerFormat) {
		return syncMark{}, err
	}
	return syncMark{}, &DamageError{File: markName, Group: j.cfg.Shard, Offset: 0, Reason: err.Error()}
}

func (j *Journal) open() error {
	if j.files == nil {
		if err := durable.MakeDirs(j.cfg.Dir); err != nil {
			return err
		}
		j.files = journalDir{disk.Dir(j.cfg.Dir)}
	}
	if _, err := j.listStaged(); err != nil {
		return err
	}
	err := j.finishReset()
	var damage *DamageError
	if j.cfg.SetAside && errors.As(err, &damage) && damage.File == resetName {
		// Dropping the corrupt plan is safe. The caller will notice that the journal
		// still lacks data, and will call ResetTo again.
		j.note(0, "discarding the damaged plan of an interrupted journal reset", "shard", j.cfg.Shard, "error", err)
		err = j.files.Remove(resetName)
	}
	if err != nil {
		return err
	}
	j.localScrubbed = j.readScrubbed()
	return j.loadFiles(j.cfg.VerifySegments)
}

// loadFiles loads the segments in the directory. It recomputes the digests of the
// newest verify sealed segments: all if verify is 0, and none if it is negative.
// Unsynced segments are always verified. The caller must hold syncing or have
// exclusive access.
func (j *Journal) loadFiles(verify int) error {
	firsts, err := j.listSegments()
	if err != nil {
		return err
	}
	l := loading{j: j}
	if firsts, err = l.index(firsts); err != nil {
		return err
	}
	mark, err := j.readMark()
	if j.cfg.SetAside && (isDataLoss(err) || err == nil && mark.first == 0) {
		if err != nil {
			j.note(0, "discarding the journal's damaged sync mark", "shard", j.cfg.Shard, "error", err)
		}
		mark, err = j.guessMark(firsts), nil
	}
	if err != nil {
		return err
	}
	l.mark = mark
	for i, first := range firsts {
		check := verify == 0 || verify > 0 && i >= len(firsts)-1-verify
		more, err := l.segment(first, check)
		if err == nil {
			err = l.checkJoin()
		}
		if err == nil && !more {
			err = l.dropFrom(firsts[i:])
		}
		if j.cfg.SetAside && err != nil && isDataLoss(err) {
			more, err = false, l.setAside(j.shape.end(l.indexed+uint64(i))+1, err)
		}
		if err != nil {
			l.close()
			return err
		}
		if !more {
			break
		}
	}
	err = l.checkMark()
	if j.cfg.SetAside && err != nil && isDataLoss(err) {
		err = l.setAside(l.next(), err)
	}
	if err != nil {
		l.close()
		return err
	}
	l.publish()
	if a := l.active; a != nil && len(a.offsets) == int(j.cfg.SegmentRecords) {
		if err := j.seal(a); err != nil { // the crash came between the last record and the trailer
			return err
		}
	}
	return j.syncAll()
}

// loading is the state of loadFiles.
type loading struct {
	j        *Journal
	mark     syncMark
	sealed   []sealedSegment
	unsynced []unsyncedSegment
	active   *activeSegment
	changed  bool // files were removed

	indexed      uint64
	indexedHash  [32]byte
	inventory    inventory
	pruning      pruning
	local, loose Ranges
	packs        map[uint64]packFile
	localBytes   int64
}

// next returns the sequence number after the sealed segments that are loaded so far.
func (l *loading) next() uint64 { return l.j.shape.end(l.indexed+uint64(len(l.sealed))) + 1 }

// index opens the index and notes which of its segments are among the local files firsts.
// It returns the files that follow the index.
func (l *loading) index(firsts []uint64) (_ []uint64, err error) {
	j := l.j
	if l.indexed, err = j.openIndex(); err != nil {
		return nil, err
	}
	for l.indexed > 0 {
		last, _, err := j.readItems(l.indexed-1, l.indexed)
		if err != nil {
			return nil, err
		}
		if l.indexedHash = last[0].after; last[0].known() || l.indexedHash != [32]byte{} {
			break
		}
		// The last item may be torn. In that case its segment is still on local disk.
		if !slices.Contains(firsts, last[0].ref.First) {
			return nil, j.indexDamage(fmt.Sprintf("neither copy of the index has segment %d", l.indexed))
		}
		l.indexed--
		if err := j.truncateIndex(l.indexed); err != nil {
			return nil, err
		}
	}
	if l.pruning, err = j.readPruning(l.indexed); err != nil {
		return nil, err
	}
	l.inventory, err = j.readInventory(l.indexed)
	for ; err == nil && len(firsts) > 0 && firsts[0] < l.next(); firsts = firsts[1:] {
		err = l.indexedFile(firsts[0])
	}
	if err != nil {
		return nil, err
	}
	return firsts, l.packFiles()
}

// indexedFile checks a local file's trailer against the index. If the index lacks its
// reference, the file is left to Repair.
func (l *loading) indexedFile(first uint64) error {
	number := l.j.shape.number(first)
	item, _, err := l.j.readItems(number, number+1)
	if err != nil || !item[0].known() {
		return err
	}
	s, err := l.j.loadSealed(first, false)
	if err != nil && !isDataLoss(err) {
		return err
	}
	ref := item[0].ref
	if s.ref != ref {
		l.j.note(0, "journal segment is corrupt or unreadable", "shard", l.j.cfg.Shard, "file", segmentName(first), "error", err)
		l.inventory.corrupt = l.inventory.corrupt.With(ref.span())
	}
	l.loose, l.localBytes = l.loose.With(ref.span()), l.localBytes+ref.Bytes
	return nil
}

// publish makes the loaded files the journal's state.
func (l *loading) publish() {
	j, v, end := l.j, l.inventory, l.j.shape.end(l.indexed)
	j.mu.Lock()
	defer j.mu.Unlock()
	v.unarchived = v.unarchived.upTo(end)
	missing := v.unarchived.Without(l.local...)
	v.corrupt = v.corrupt.upTo(end).With(j.corrupt.upTo(l.next() - 1)...).Without(missing...)
	j.inventory, j.indexed, j.indexedHash, j.local, j.sealedBytes = v, l.indexed, l.indexedHash, l.local, l.localBytes
	j.loose, j.packs, j.worn = l.loose, l.packs, j.worn.Within(l.local...)
	for _, s := range l.sealed {
		j.sealedBytes += s.ref.Bytes
	}
	j.sealed, j.active, j.unsynced, j.marked, j.newNames = l.sealed, l.active, l.unsynced, l.mark, l.changed
	j.pruning = l.pruning
	j.forgetPrunedLocked()
	j.keepsDamaged = len(missing) > 0
}

// segment loads one segment and reports whether loading should continue. l.mark is the
// position up to which the journal was synced, so any defect before it is corruption.
// After that position, a power loss may have dropped any pages or files. The journal
// then ends at the first defect, and the Raft log still holds the later records.
func (l *loading) segment(first uint64, check bool) (more bool, err error) {
	j := l.j
	want := l.next()
	sure := want < l.mark.first
	if first != want {
		if sure || l.mark.first == want && l.mark.offset > 0 {
			return false, &DamageError{File: segmentName(want), Group: j.cfg.Shard, Index: want, Offset: -1, Reason: "segment is missing"}
		}
		return false, nil
	}
	s, err := j.loadSealed(first, check || !sure)
	var damage *DamageError
	switch {
	case err == nil && sure:
		l.sealed = append(l.sealed, s)
		return true, nil
	case err == nil:
		l.sealed = append(l.sealed, s)
		return true, l.again(s)
	case sure || !errors.As(err, &damage):
		return false, err
	}
	l.active, err = j.loadActive(first, l.mark)
	l.changed = l.changed || l.active == nil
	return false, err
}

// again rewrites an unsynced segment in place, so that the next fsync is sure to write
// it to disk. After a failed fsync in an earlier process, the kernel may have marked
// the cached pages as clean even though they never reached the disk.
func (l *loading) again(s sealedSegment) error {
	f, err := l.j.openToWrite(segmentName(s.ref.First))
	if err != nil {
		return err
	}
	l.unsynced = append(l.unsynced, unsyncedSegment{f, s.ref.First, s.ref.Bytes, 0})
	b := make([]byte, s.ref.Bytes)
	if _, err = f.ReadAt(b, 0); err == nil {
		_, err = f.WriteAt(b, 0)
	}
	if err == nil {
		err = setMode(f, 0o400)
	}
	if err != nil {
		return fmt.Errorf("write %s again: %w", segmentName(s.ref.First), err)
	}
	return nil
}

// dropFrom durably removes the segments after the journal's new end. Otherwise they
// would later appear to continue newly appended records.
func (l *loading) dropFrom(firsts []uint64) error {
	if len(firsts) > 0 && l.active != nil && firsts[0] == l.active.first || len(firsts) > 0 && l.changed {
		firsts = firsts[1:]
	}
	if len(firsts) == 0 {
		return nil
	}
	l.changed = true
	for _, first := range slices.Backward(firsts) {
		l.j.note(1, "removed an unsynced journal segment that followed a torn segment", "shard", l.j.cfg.Shard, "file", segmentName(first))
		if err := l.j.files.Remove(segmentName(first)); err != nil {
			return err
		}
	}
	return l.j.syncNames(".")
}

func (l *loading) close() {
	for _, s := range l.unsynced {
		_ = s.file.Close()
	}
	if l.active != nil {
		_ = l.active.file.Close()
	}
}

// listSegments returns the first sequences of the segment files in order.
func (j *Journal) listSegments() ([]uint64, error) {
	names, err := j.files.List()
	if err != nil {
		return nil, fmt.Errorf("list segments: %w", err)
	}
	var firsts []uint64
	for _, name := range names {
		number, ok := strings.CutSuffix(name, ".seg")
		if strings.HasPrefix(name, ".") && strings.Contains(name, tempMark) {
			_ = j.files.Remove(name) // an atomic write that never finished
			continue
		}
		if !ok {
			continue
		}
		first, err := strconv.ParseUint(number, 10, 64)
		if err != nil || first == 0 || segmentName(first) != name {
			return nil, &DamageError{File: name, Group: j.cfg.Shard, Offset: -1, Reason: "invalid segment file name"}
		}
		firsts = append(firsts, first)
	}
	slices.Sort(firsts)
	return firsts, nil
}

// loadSealed reads the trailer of a segment and, when asked, recomputes its
// digest.
func (j *Journal) loadSealed(first uint64, check bool) (sealedSegment, error) {
	f, err := j.files.Open(segmentName(first), false)
	if err != nil {
		return sealedSegment{}, err
	}
	defer func() { _ = f.Close() }() // no unsynced writes
	size, err := f.Size()
	if err != nil {
		return sealedSegment{}, err
	}
	return j.readSealed(f, size, first, check)
}

func (j *Journal) readSealed(f io.ReaderAt, size int64, first uint64, check bool) (sealedSegment, error) {
	at := size - trailerSize
	if at < segmentHeader+j.shape.indexSize() {
		return sealedSegment{}, j.damage(first, first, size, errors.New("segment ends before its trailer"))
	}
	b := make([]byte, trailerSize)
	if _, err := f.ReadAt(b, at); err != nil {
		return sealedSegment{}, err
	}
	t, err := j.shape.trailer(b, first)
	if err != nil {
		return sealedSegment{}, j.damage(first, first, at, fmt.Errorf("trailer: %w", err))
	}
	head := make([]byte, segmentHeader)
	if _, err := f.ReadAt(head, 0); err != nil {
		return sealedSegment{}, err
	}
	if err := j.shape.checkHeader(head, first); err != nil {
		return sealedSegment{}, j.damage(first, first, 0, err)
	}
	if check {
		h := sha256.New()
		if _, err := io.Copy(h, io.NewSectionReader(f, 0, at)); err != nil {
			return sealedSegment{}, fmt.Errorf("read segment: %w", err)
		}
		if !bytes.Equal(h.Sum(nil), t.digest[:]) {
			return sealedSegment{}, j.locate(f, at, first)
		}
	}
	return sealedSegment{SegmentRef{t.first, t.last, t.digest, size}, t.before, t.after}, nil
}

// locate returns an error that identifies the first corrupt record in a segment with a
// wrong digest.
func (j *Journal) locate(f io.ReaderAt, size int64, first uint64) error {
	b := make([]byte, size)
	if _, err := f.ReadAt(b, 0); err != nil {
		return fmt.Errorf("read segment: %w", err)
	}
	r, err := j.shape.parse(b, segmentHeader, first, nil)
	if err == nil {
		return j.damage(first, r.next()-1, r.end, errors.New("digest of the sealed segment does not match; its index is damaged"))
	}
	return j.damage(first, r.next(), r.end, fmt.Errorf("digest of the sealed segment does not match: %w", err))
}

// loadActive reads the last, unsealed segment and cuts off a torn end. It
// returns nil when not even the header had been written.
func (j *Journal) loadActive(first uint64, mark syncMark) (a *activeSegment, err error) {
	f, err := j.openToWrite(segmentName(first)) // an interrupted call to seal may have left the file read-only
	if err != nil {
		return nil, err
	}
	defer func() {
		if a == nil {
			_ = f.Close()
		}
	}()
	b, err := bytesOf(f)
	if err != nil {
		return nil, err
	}
	synced := int64(0)
	if mark.first == first {
		synced = mark.offset
	}
	if synced > int64(len(b)) {
		return nil, j.damage(first, 0, int64(len(b)), fmt.Errorf("%d synced bytes are missing from its end", synced-int64(len(b))))
	}
	if err := j.shape.checkHeader(b, first); err != nil {
		if synced > 0 || errors.Is(err, ErrNewerFormat) || len(b) >= segmentHeader && !errors.Is(err, errBadCRC) && string(b[:4]) == segmentMagic {
			return nil, j.damage(first, first, 0, err)
		}
		j.torn(first, 0, int64(len(b)))
		return nil, errors.Join(f.Close(), j.files.Remove(segmentName(first)))
	}
	r, err := j.shape.parse(b, segmentHeader, first, nil)
	if err != nil && (r.end < synced || errors.Is(err, errMisplaced) || errors.Is(err, ErrNewerFormat)) {
		return nil, j.damage(first, r.next(), r.end, err)
	}
	a = &activeSegment{file: f, run: r, synced: synced, digest: sha256.New()}
	_, _ = a.digest.Write(b[:r.end])
	if err := j.cutTorn(a, b, synced); err != nil {
		return nil, err
	}
	return a, nil
}

// cutTorn truncates the segment after its last complete record. It also rewrites the
// unsynced part, because after a failed fsync the kernel may consider those pages
// clean and never write them to disk.
func (j *Journal) cutTorn(a *activeSegment, b []byte, synced int64) error {
	j.mu.Lock()
	j.report.Records += len(a.offsets)
	j.mu.Unlock()
	if size := int64(len(b)); size > a.end {
		j.torn(a.next(), a.end, size)
		if err := truncate(a.file, a.end); err != nil {
			return fmt.Errorf("truncate torn tail: %w", err)
		}
	}
	if synced < a.end {
		if _, err := a.file.WriteAt(b[synced:a.end], synced); err != nil {
			return fmt.Errorf("write unsynced records again: %w", err)
		}
	}
	return nil
}

func (j *Journal) torn(seq uint64, from, to int64) {
	j.note(1, "torn unsynced tail of the journal truncated",
		"shard", j.cfg.Shard, "file", segmentName(j.shape.firstOf(seq)), "sequence", seq, "offset", from, "bytes", to-from)
}

func (j *Journal) note(torn int, msg string, args ...any) {
	j.cfg.Logger.Warn(msg, args...) //nolint:sloglint // the callers' messages are constants
	j.mu.Lock()
	defer j.mu.Unlock()
	j.report.add(torn, msg, args...)
}

// checkJoin checks that the newest segment continues the previous segment's hash
// chain.
func (l *loading) checkJoin() error {
	hashAfter := func(n int) [32]byte {
		if n == 0 {
			return l.indexedHash
		}
		return l.sealed[n-1].after
	}
	n, active := len(l.sealed), l.active
	broken := errors.New("chain hash does not continue the previous segment")
	switch {
	case active != nil && len(active.offsets) == 0:
		active.before, active.after = hashAfter(n), hashAfter(n)
	case active != nil && !joins(hashAfter(n), active.before):
		return l.j.damage(active.first, active.first, segmentHeader, broken)
	case active == nil && n > 0 && !joins(hashAfter(n-1), l.sealed[n-1].before):
		return l.j.damage(l.sealed[n-1].ref.First, l.sealed[n-1].ref.First, segmentHeader, broken)
	}
	return nil
}

// checkMark returns an error if a segment is missing before the position up to which the
// journal was synced.
func (l *loading) checkMark() error {
	m := l.mark
	if m.first < l.next() || m == (syncMark{l.next(), 0}) || l.active != nil && m.first <= l.active.first {
		return nil
	}
	return l.j.damage(m.first, m.first, -1, errors.New("a synced segment is missing"))
}
