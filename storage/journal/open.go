package journal

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

func (j *Journal) open() error {
	if j.cfg.FS == nil {
		if err := durable.MakeDirs(j.cfg.Dir); err != nil {
			return err
		}
	}
	if _, err := j.files.listStaged(); err != nil {
		return err
	}
	err := j.resetter.finishReset()
	var damage *disk.DamageError
	if j.cfg.SetAside && errors.As(err, &damage) && damage.File == resetName {
		// Dropping the corrupt plan is safe. The caller will notice that the journal
		// still lacks data, and will call Restore again.
		j.status.note(0, "discarding the damaged plan of an interrupted journal reset", "shard", j.cfg.Shard, "error", err)
		err = j.files.Remove(resetName)
	}
	if err != nil {
		return err
	}
	j.scrubber.loadPosition()
	return j.loader.loadFiles(j.cfg.VerifySegments)
}

// journalLoader rebuilds a journal's state from its files, when it is opened and after a reset.
type journalLoader struct {
	shape     segmentShape
	status    *journalStatus
	files     *journalFiles
	index     *segmentIndex
	table     *segmentTable
	head      *journalHead
	store     *segmentStore
	pruner    *pruner
	setsAside bool // see Config.SetAside
}

// loadFiles loads the segments in the directory. It recomputes the digests of the
// newest verify sealed segments: all if verify is 0, and none if it is negative.
// Unsynced segments are always verified. The caller must hold installing and syncing
// or have exclusive access.
func (ld *journalLoader) loadFiles(verify int) error {
	if err := ld.files.removeTempFiles(); err != nil {
		return err
	}
	firsts, err := ld.files.listSegments()
	if err != nil {
		return err
	}
	l := loading{journalLoader: ld}
	if firsts, err = l.loadIndex(firsts); err != nil {
		return err
	}
	mark, err := ld.files.readMark()
	if ld.setsAside && (disk.IsDataLoss(err) || err == nil && mark.first == 0) {
		if err != nil {
			ld.status.note(0, "discarding the journal's damaged sync mark", "shard", ld.shape.shard, "error", err)
		}
		mark, err = guessMark(firsts), nil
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
		if ld.setsAside && err != nil && disk.IsDataLoss(err) {
			more, err = false, l.setAside(ld.shape.end(l.indexed+uint64(i))+1, err)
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
	if ld.setsAside && err != nil && disk.IsDataLoss(err) {
		err = l.setAside(l.next(), err)
	}
	if err != nil {
		l.close()
		return err
	}
	missing := ld.head.publish(l.foundFiles)
	ld.store.setKeepsDamaged(len(missing) > 0)
	if a := l.active; a != nil && len(a.offsets) == int(ld.shape.records) {
		if err := ld.head.seal(a); err != nil { // the crash came between the last record and the trailer
			return err
		}
	}
	return ld.head.syncAll()
}

// loading is the state of loadFiles.
type loading struct {
	*journalLoader
	foundFiles
}

// foundFiles describes the files that loadFiles has found.
type foundFiles struct {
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
func (l *loading) next() uint64 { return l.shape.end(l.indexed+uint64(len(l.sealed))) + 1 }

// loadIndex opens the index and notes which of its segments are among the local files firsts.
// It returns the files that follow the index.
func (l *loading) loadIndex(firsts []uint64) (_ []uint64, err error) {
	if l.indexed, err = l.index.open(); err != nil {
		return nil, err
	}
	for l.indexed > 0 {
		last, _, err := l.index.readItems(l.indexed-1, l.indexed)
		if err != nil {
			return nil, err
		}
		if l.indexedHash = last[0].after; last[0].known() || l.indexedHash != [32]byte{} {
			break
		}
		// The last item may be torn. In that case its segment is still on local disk.
		if !slices.Contains(firsts, last[0].ref.First) {
			return nil, l.shape.indexDamage(fmt.Sprintf("neither copy of the index has segment %d", l.indexed))
		}
		l.indexed--
		if err := l.index.truncate(l.indexed); err != nil {
			return nil, err
		}
	}
	if l.pruning, err = l.pruner.readPruning(l.indexed); err != nil {
		return nil, err
	}
	l.inventory, err = l.store.readInventory(l.indexed)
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
	number := l.shape.number(first)
	item, _, err := l.index.readItems(number, number+1)
	if err != nil || !item[0].known() {
		return err
	}
	s, err := l.files.loadSealed(first, false)
	if err != nil && !disk.IsDataLoss(err) {
		return err
	}
	ref := item[0].ref
	if s.ref != ref {
		l.status.note(0, "journal segment is corrupt or unreadable", "shard", l.shape.shard, "file", segmentName(first), "error", err)
		l.inventory.corrupt = l.inventory.corrupt.With(ref.span())
	}
	l.loose, l.localBytes = l.loose.With(ref.span()), l.localBytes+ref.Bytes
	return nil
}

// segment loads one segment and reports whether loading should continue. l.mark is the
// position up to which the journal was synced, so any defect before it is corruption.
// After that position, a power loss may have dropped any pages or files. The journal
// then ends at the first defect, and the Raft log still holds the later records.
func (l *loading) segment(first uint64, check bool) (more bool, err error) {
	want := l.next()
	sure := want < l.mark.first
	if first != want {
		if sure || l.mark.first == want && l.mark.offset > 0 {
			return false, &disk.DamageError{File: segmentName(want), Group: l.shape.shard, Index: want, Offset: -1, Reason: "segment is missing"}
		}
		return false, nil
	}
	s, err := l.files.loadSealed(first, check || !sure)
	var damage *disk.DamageError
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
	l.active, err = l.loadActive(first, l.mark)
	l.changed = l.changed || l.active == nil
	return false, err
}

// again rewrites an unsynced segment in place, so that the next fsync is sure to write
// it to disk. After a failed fsync in an earlier process, the kernel may have marked
// the cached pages as clean even though they never reached the disk.
func (l *loading) again(s sealedSegment) error {
	f, err := l.files.openToWrite(segmentName(s.ref.First))
	if err != nil {
		return err
	}
	l.unsynced = append(l.unsynced, unsyncedSegment{f, 0})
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
		l.status.note(1, "removed an unsynced journal segment that followed a torn segment", "shard", l.shape.shard, "file", segmentName(first))
		if err := l.files.Remove(segmentName(first)); err != nil {
			return err
		}
	}
	return l.files.syncNames(".")
}

func (l *loading) close() {
	for _, s := range l.unsynced {
		_ = s.file.Close()
	}
	if l.active != nil {
		_ = l.active.file.Close()
	}
}

// loadActive reads the last, unsealed segment and cuts off a torn end. It
// returns nil when not even the header had been written.
func (ld *journalLoader) loadActive(first uint64, mark syncMark) (a *activeSegment, err error) {
	f, err := ld.files.openToWrite(segmentName(first)) // an interrupted call to seal may have left the file read-only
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
		return nil, ld.shape.damage(first, 0, int64(len(b)), fmt.Errorf("%d synced bytes are missing from its end", synced-int64(len(b))))
	}
	if err := ld.shape.checkHeader(b, first); err != nil {
		if synced > 0 || errors.Is(err, disk.ErrNewerFormat) || len(b) >= segmentHeader && !errors.Is(err, disk.ErrBadCRC) && string(b[:4]) == segmentMagic {
			return nil, ld.shape.damage(first, first, 0, err)
		}
		ld.torn(first, 0, int64(len(b)))
		return nil, errors.Join(f.Close(), ld.files.Remove(segmentName(first)))
	}
	r, err := ld.shape.parse(b, segmentHeader, first, nil)
	if err != nil && (r.end < synced || errors.Is(err, errMisplaced) || errors.Is(err, disk.ErrNewerFormat)) {
		return nil, ld.shape.damage(first, r.next(), r.end, err)
	}
	a = &activeSegment{file: f, run: r, synced: synced, digest: sha256.New()}
	_, _ = a.digest.Write(b[:r.end])
	if err := ld.cutTorn(a, b, synced); err != nil {
		return nil, err
	}
	return a, nil
}

// cutTorn truncates the segment after its last complete record. It also rewrites the
// unsynced part, because after a failed fsync the kernel may consider those pages
// clean and never write them to disk.
func (ld *journalLoader) cutTorn(a *activeSegment, b []byte, synced int64) error {
	if size := int64(len(b)); size > a.end {
		ld.torn(a.next(), a.end, size)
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

func (ld *journalLoader) torn(seq uint64, from, to int64) {
	ld.status.note(1, "torn unsynced tail of the journal truncated",
		"shard", ld.shape.shard, "file", segmentName(ld.shape.firstOf(seq)), "sequence", seq, "offset", from, "bytes", to-from)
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
		return l.shape.damage(active.first, active.first, segmentHeader, broken)
	case active == nil && n > 0 && !joins(hashAfter(n-1), l.sealed[n-1].before):
		return l.shape.damage(l.sealed[n-1].ref.First, l.sealed[n-1].ref.First, segmentHeader, broken)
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
	return l.shape.damage(m.first, m.first, -1, errors.New("a synced segment is missing"))
}

// packFiles counts the packs as local segments, without opening them.
func (l *loading) packFiles() error {
	found, err := l.files.listPacks()
	if err != nil {
		return err
	}
	var spans []Range
	l.packs = map[uint64]packFile{}
	for _, p := range found {
		if _, twice := l.packs[p.first]; !twice {
			l.packs[p.first], l.localBytes, spans = p, l.localBytes+p.size, append(spans, l.shape.packOf(p.first))
			continue
		}
		// A crash interrupted the replacement of a pack. Either file will do, because the
		// repaired segments' own files are removed last.
		if err := l.files.syncNames("."); err != nil {
			return err
		}
		if err := l.files.keepDamaged(p.name(), p.name()); err != nil {
			return err
		}
	}
	l.local = l.loose.With(spans...).upTo(l.shape.end(l.indexed))
	return nil
}
