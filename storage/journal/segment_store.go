package journal

import (
	"errors"
	"strconv"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// segmentStore adds and removes sealed segments and packs. It changes the files, the index, the
// inventory and the table in an order that survives a crash.
type segmentStore struct {
	shape  segmentShape
	status *journalStatus
	files  *journalFiles
	index  *segmentIndex
	table  *segmentTable
	head   *journalHead

	// installing is a lock that guards the sealed files, the index's files and the fields below.
	installing     chan struct{}
	savedInventory []byte
	keepsDamaged   bool   // Repair removes the damaged directory once nothing is missing
	resets, drafts uint64 // how many have been begun
}

func (ss *segmentStore) lock() { ss.installing <- struct{}{} }

func (ss *segmentStore) unlock() { <-ss.installing }

// whileInstalling calls fn with installing held, unless the journal has failed or is closed.
func (ss *segmentStore) whileInstalling(fn func() error) error {
	ss.lock()
	defer ss.unlock()
	if err := ss.status.refused(); err != nil {
		return err
	}
	return fn()
}

// needs reports whether the journal lacks an intact copy of a segment.
func (ss *segmentStore) needs(ref SegmentRef) (bool, error) {
	if err := ss.status.refused(); err != nil {
		return false, err
	}
	have, ok := ss.table.refAt(ref.First)
	if ok && have != ref {
		return false, &DivergenceError{ss.shape.shard, ref.First, "a sealed segment with another digest is already present"}
	}
	return !ok && ref.First > ss.table.currentBoundary().Seq || ss.table.unavailable().Contains(ref.First), nil
}

// checkLinks compares a segment's chain hashes with those that the journal knows.
func (ss *segmentStore) checkLinks(s sealedSegment) error {
	have, err := ss.table.segmentOf(s.ref.First)
	if errors.Is(err, ErrNotFound) {
		previous, _ := ss.neighbour(s.ref.First - uint64(ss.shape.records))
		next, _ := ss.neighbour(s.ref.Last + 1)
		have.before, have.after, err = previous.after, next.before, nil
	}
	if err == nil && (!joins(have.before, s.before) || !joins(have.after, s.after)) {
		return &DivergenceError{ss.shape.shard, s.ref.First, "chain hash does not join the adjacent segments"}
	}
	return err
}

// neighbour returns the sealed or staged segment that starts at first.
func (ss *segmentStore) neighbour(first uint64) (sealedSegment, bool) {
	if s, ok := ss.table.sealedAt(first); ok {
		return s, true
	}
	s, err := ss.files.readStaged(first, false)
	return s, err == nil && s.ref.First != 0 && s.ref.First == first
}

// installLocal writes a verified segment to the disk. The caller holds installing.
func (ss *segmentStore) installLocal(s sealedSegment, data []byte) error {
	if needed, err := ss.needs(s.ref); !needed {
		return err
	}
	number := ss.shape.number(s.ref.First)
	if number >= ss.table.sealedCount() {
		return ss.files.writeSegment(stagedSegment(s.ref.First), data)
	}
	if number < ss.table.indexedCount() {
		if err := ss.index.add(s); err != nil {
			return ss.status.fail(err)
		}
	}
	if err := ss.files.writeSegment(segmentName(s.ref.First), data); err != nil {
		return err
	}
	ss.table.addLoose(s.ref)
	ss.table.markRepaired(s.ref)
	return ss.saveInventory()
}

// indexThrough moves the segments up to lastSeq from memory to the index, as local ones that
// are not archived. The caller holds installing.
func (ss *segmentStore) indexThrough(lastSeq uint64) error {
	if err := ss.head.sync(); err != nil { // everything up to the end of the index must be durable
		return err
	}
	moved, v := ss.table.unindexedThrough(lastSeq)
	if len(moved) == 0 {
		return nil
	}
	// The inventory comes first. Otherwise a crash would make the new items look archived.
	v.unarchived, v.corrupt = v.unarchived.With(Range{moved[0].ref.First, lastSeq}), v.corrupt.upTo(lastSeq)
	if err := ss.writeInventory(v); err != nil {
		return ss.status.fail(err)
	}
	for _, s := range moved { // one at a time, so that only the last item can be torn
		if err := ss.index.add(s); err != nil {
			return ss.status.fail(err)
		}
		ss.table.markIndexed(s)
	}
	return nil
}

// adoptArchived records a verified segment of the archive. The caller holds installing.
func (ss *segmentStore) adoptArchived(s sealedSegment) error {
	if ss.table.locationOf(s.ref.First) == onDisk { // changed by a reset
		return nil
	}
	if err := ss.index.add(s); err != nil {
		return ss.status.fail(err)
	}
	ss.table.markRepaired(s.ref)
	return ss.noteArchived(s.ref.span())
}

// noteArchived records that the archive has indexed segments. The caller holds installing.
func (ss *segmentStore) noteArchived(found ...Range) error {
	ss.table.markArchived(found...)
	return ss.saveInventory()
}

func (ss *segmentStore) checkLocal(ref SegmentRef) error {
	if have, _ := ss.table.refAt(ref.First); have != ref || ss.table.locationOf(ref.First) != onDisk {
		return errors.New("not a local segment")
	}
	return ss.status.refused()
}

// dropLocal records that the segments in span, which ends with last, are archived, and removes
// their files. A pack is removed with the last of its segments. The caller holds installing.
func (ss *segmentStore) dropLocal(span Range, last SegmentRef) error {
	if err := ss.checkLocal(last); err != nil {
		return err
	}
	if err := ss.indexThrough(span.Last); err != nil {
		return err
	}
	if err := ss.noteArchived(span); err != nil {
		return err
	}
	if p, spent := ss.table.forgetLocal(span); spent {
		return errors.Join(ss.files.removeFile(p.name()), ss.removeLoose(span))
	}
	return ss.removeLoose(span)
}

// draft is a pack in a temporary file.
type draft struct {
	name   string
	file   disk.File
	dir    packDirectory
	resets uint64 // segmentStore.resets when the draft was begun
}

// newDraft creates an empty draft.
func (ss *segmentStore) newDraft() (*draft, error) {
	d := &draft{}
	err := ss.whileInstalling(func() (err error) {
		ss.drafts++
		d.name, d.resets = packSuffix+tempMark+strconv.FormatUint(ss.drafts, 10), ss.resets
		d.file, err = ss.files.create(d.name)
		return err
	})
	return d, err
}

// invalidateDrafts makes adoptDraft reject the drafts that exist now. The caller holds installing.
func (ss *segmentStore) invalidateDrafts() { ss.resets++ }

// adoptDraft makes a durable and verified draft the journal's pack. The caller holds installing.
func (ss *segmentStore) adoptDraft(d *draft, span Range) error {
	if d.resets != ss.resets || !ss.table.localRanges().covers(span) {
		return errors.New("the segments were reset or archived meanwhile")
	}
	// The index comes first, because only indexed segments are looked for in packs.
	if err := ss.indexThrough(span.Last); err != nil {
		return err
	}
	p := packFile{span.First, PackSpan{Sizes: d.dir.sizes}.Bytes()}
	if err := ss.files.Rename(d.name, p.name()); err != nil {
		return err
	}
	if err := ss.files.syncNames("."); err != nil {
		return ss.status.fail(err)
	}
	old, replaces := ss.table.addPack(p)
	if replaces && old != p {
		// The old pack must be durably removed before the files that repaired it are.
		if err := errors.Join(ss.files.removeFile(old.name()), ss.files.syncNames(".")); err != nil {
			return ss.status.fail(err)
		}
	}
	return errors.Join(ss.removeLoose(span), ss.saveInventory())
}

// removeLoose removes the own files of indexed segments that are stored elsewhere. The caller
// holds installing.
func (ss *segmentStore) removeLoose(span Range) error {
	segments, err := ss.table.segments(ss.shape.number(span.First), ss.shape.number(span.Last)+1)
	if err != nil {
		return err
	}
	for _, s := range segments {
		if err := ss.files.removeFile(segmentName(s.ref.First)); err != nil {
			return err
		}
		ss.table.forgetLoose(s.ref)
	}
	return nil
}

func (ss *segmentStore) removePack(p packFile) error {
	if err := ss.files.removeFile(p.name()); err != nil {
		return err
	}
	ss.table.forgetPack(p)
	return nil
}

// setKeepsDamaged tells dropDamaged whether it has work. The caller holds installing.
func (ss *segmentStore) setKeepsDamaged(keeps bool) { ss.keepsDamaged = keeps }

// dropDamaged removes the damaged directory if nothing is missing. The caller holds installing.
func (ss *segmentStore) dropDamaged() {
	if len(ss.table.unavailable()) == 0 && ss.keepsDamaged {
		ss.keepsDamaged = ss.files.drop(disk.DamagedName) != nil
	}
}
