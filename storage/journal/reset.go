package journal

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// resetter makes a journal match a snapshot. It checks a plan, stores it and applies it.
type resetter struct {
	lifetime context.Context
	shape    segmentShape
	status   *journalStatus
	files    *journalFiles
	index    *segmentIndex
	table    *segmentTable
	head     *journalHead
	gaps     *gapReporter
	store    *segmentStore
	reader   *journalReader
	scrubber *scrubber
	loader   *journalLoader
}

// Restore brings the journal up to a snapshot, given its tail and, if it lists them, the
// references of its sealed segments. It uses only the local disk. Segments that are not
// there become missing, and Repair fetches them. A journal that already extends further
// normally keeps its extra records. A crash leaves either the old journal or the new one. If a record
// differs between the two, Restore returns a *DivergenceError and changes nothing.
func (j *Journal) Restore(refs []SegmentRef, tail []byte) error {
	if covered, err := j.resetter.covers(refs, tail); covered || err != nil {
		return err
	}
	return j.resetter.reset(resetPlan{refs: refs, tail: tail})
}

// covers reports whether the journal already contains a snapshot's records.
func (rs *resetter) covers(refs []SegmentRef, tail []byte) (bool, error) {
	t, _, err := rs.shape.decodeTail(tail)
	if err != nil {
		return false, fmt.Errorf("tail: %w", err)
	}
	seq := t.next() - 1
	if last, _ := rs.head.last(); last < seq {
		return false, nil
	}
	if err := rs.checkRefs(refs, t); err != nil {
		return false, err
	}
	if len(t.offsets) == 0 || rs.table.locationOf(seq) != onDisk {
		return true, nil // any divergence will show in the chain hash of later records
	}
	ours, _ := rs.reader.tailAt(rs.reader.openLocal, seq)
	return bytes.Equal(ours, tail), nil
}

// Truncate drops the records after seq.
func (j *Journal) Truncate(seq uint64) error {
	tail, err := j.reader.tailAt(j.reader.openAnywhere, seq)
	if err != nil {
		return err
	}
	return j.resetter.reset(resetPlan{tail: tail})
}

func (rs *resetter) reset(plan resetPlan) error {
	defer rs.gaps.wakeRepair()
	rs.store.lock()
	defer rs.store.unlock()
	rs.head.pause()
	defer rs.head.resume()
	if err := rs.status.refused(); err != nil {
		return err
	}
	end, err := rs.checkPlan(&plan)
	if err != nil {
		return fmt.Errorf("reset journal of shard %d: %w", rs.shape.shard, err)
	}
	if err := rs.head.syncAll(); err != nil { // the plan assumes that existing segments are durable
		return fmt.Errorf("reset journal of shard %d: %w", rs.shape.shard, rs.status.fail(err))
	}
	rs.store.invalidateDrafts()
	err = rs.files.writeFile(resetName, disk.Seal(resetName, plan.encode()))
	rs.table.beginDoubts()
	defer rs.settleDoubts()
	if err == nil {
		a := rs.head.current()
		err = rs.apply(plan)
		if a != nil {
			_ = a.file.Close()
		}
	}
	if err == nil {
		err = rs.loader.loadFiles(-1)
	}
	rs.store.setKeepsDamaged(true)
	if last, _ := rs.head.last(); err == nil && last != end {
		err = fmt.Errorf("the journal ends at %d after a reset to %d", last, end)
	}
	if err != nil {
		return fmt.Errorf("reset journal of shard %d: %w", rs.shape.shard, rs.status.fail(err))
	}
	return nil
}

// settleDoubts verifies the segments that readers failed to read while a reset was
// running. They were not marked as corrupt at the time, because a reset may merely
// have removed their files.
func (rs *resetter) settleDoubts() {
	for first := range rs.table.endDoubts() {
		if rs.table.locationOf(first) == onDisk {
			_ = rs.scrubber.verifyAt(rs.lifetime, first) // reports corruption through markCorrupt
		}
	}
}

// resetPlan holds the arguments of a reset. It is persisted first, so that the next
// open can finish an interrupted reset.
type resetPlan struct {
	refs []SegmentRef // all sealed segments, or none
	tail []byte
	// indexed is the size of the index after the reset. All later segments are local.
	indexed uint32
}

func (p resetPlan) encode() []byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(len(p.refs)))
	for _, r := range p.refs {
		b = binary.BigEndian.AppendUint64(b, r.First)
		b = binary.BigEndian.AppendUint64(b, r.Last)
		b = append(b, r.Digest[:]...)
		b = binary.BigEndian.AppendUint64(b, uint64(r.Bytes))
	}
	b = disk.AppendBytes(b, p.tail)
	if p.indexed > 0 {
		b = binary.BigEndian.AppendUint32(b, p.indexed)
	}
	return b
}

func decodeResetPlan(b []byte) (resetPlan, error) {
	d := disk.Decoder{Rest: b}
	var p resetPlan
	for n := d.Uint32(); n > 0 && !d.Bad; n-- {
		p.refs = append(p.refs, SegmentRef{d.Uint64(), d.Uint64(), d.Hash(), int64(d.Uint64())})
	}
	if p.tail = d.Bytes(); len(d.Rest) > 0 {
		p.indexed = d.Uint32()
	}
	return p, d.Finish()
}

// checkPlan validates and completes a plan, and returns the last sequence number of the
// resulting journal.
func (rs *resetter) checkPlan(p *resetPlan) (end uint64, err error) {
	t, frames, err := rs.shape.decodeTail(p.tail)
	if err != nil {
		return 0, fmt.Errorf("tail: %w", err)
	}
	if err := rs.checkRefs(p.refs, t); err != nil {
		return 0, err
	}
	// Walk back from the tail for as long as the segments are intact local files.
	count, hash := rs.shape.number(t.first), t.before
	for ; count > rs.table.indexedCount(); count-- {
		s, ok := rs.store.neighbour(rs.shape.end(count-1) + 1)
		if !ok || !p.allows(rs.shape, s) || rs.table.isCorrupt(s.ref.First) {
			break
		}
		if !joins(s.after, hash) {
			return 0, &DivergenceError{rs.shape.shard, s.ref.Last + 1, "chain hash does not continue the previous segment"}
		}
		if err := rs.checkActive(s); err != nil {
			return 0, err
		}
		hash = s.before
	}
	p.indexed = uint32(count)
	return t.next() - 1, errors.Join(rs.table.checkHashAt(rs.shape.end(count), hash), rs.checkOverlap(t, frames))
}

// allows reports whether s is a valid segment that does not contradict the plan.
func (p resetPlan) allows(shape segmentShape, s sealedSegment) bool {
	number := shape.number(s.ref.First)
	return s.known() && (number >= uint64(len(p.refs)) || p.refs[number] == s.ref)
}

// checkRefs compares a snapshot's references, if it has any, and the chain hash before its
// tail with the journal's sealed segments.
func (rs *resetter) checkRefs(refs []SegmentRef, tail run) error {
	if want := rs.shape.end(uint64(len(refs))) + 1; len(refs) > 0 && tail.first != want {
		return fmt.Errorf("tail begins at %d, the segments end before %d", tail.first, want)
	}
	for i, ref := range refs {
		if want := rs.shape.end(uint64(i)) + 1; ref.First != want {
			return fmt.Errorf("segment list has %d where %d belongs", ref.First, want)
		}
	}
	ours, err := rs.table.knownRefs(uint64(len(refs)))
	for _, ref := range ours {
		if ref != refs[rs.shape.number(ref.First)] {
			return &DivergenceError{rs.shape.shard, ref.First, "a segment with another digest is present"}
		}
	}
	return errors.Join(err, rs.table.checkHashAt(tail.first-1, tail.before))
}

// checkActive compares the active segment's records with the staged segment that will
// replace it.
func (rs *resetter) checkActive(s sealedSegment) error {
	a := rs.head.current()
	if a == nil || a.first != s.ref.First || len(a.offsets) == 0 {
		return nil
	}
	b, err := rs.files.readFile(stagedSegment(a.first))
	if err != nil {
		return err
	}
	r, err := rs.shape.parse(b, segmentHeader, a.first, nil)
	if err != nil {
		return err
	}
	return rs.checkOverlap(r, b)
}

// checkOverlap compares the records in b with the journal's records that have the same
// sequence numbers.
func (rs *resetter) checkOverlap(r run, b []byte) error {
	last, _ := rs.head.last()
	for i, start := range r.offsets {
		seq := r.first + uint64(i)
		if seq > last || rs.table.locationOf(seq) != onDisk {
			break
		}
		end := r.end
		if i+1 < len(r.offsets) {
			end = r.offsets[i+1]
		}
		theirs, _, err := rs.shape.record(b[start:end])
		if err != nil {
			return err
		}
		ours, _, err := rs.reader.framesOf(rs.reader.openLocal, seq, seq)
		if err == nil {
			err = rs.shape.same([]Record{theirs}, ours)
		}
		if err != nil && !disk.IsDataLoss(err) { // a corrupt record is about to be replaced from the snapshot
			return err
		}
	}
	return nil
}

// finishReset completes a reset that a crash interrupted.
func (rs *resetter) finishReset() error {
	raw, err := rs.files.readFile(resetName)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var p resetPlan
	b, err := disk.Unseal(resetName, raw)
	if err == nil {
		p, err = decodeResetPlan(b)
	}
	if err != nil {
		return &disk.DamageError{File: resetName, Group: rs.shape.shard, Offset: 0, Reason: err.Error()}
	}
	rs.status.note(0, "finishing an interrupted reset of the journal", "shard", rs.shape.shard)
	return rs.apply(p)
}

// apply executes a plan. Every step is idempotent.
func (rs *resetter) apply(p resetPlan) error {
	t, frames, err := rs.shape.decodeTail(p.tail)
	if err != nil {
		return err
	}
	// First clear the record of how far the journal is synced. Otherwise, after a
	// crash, it could claim that data removed by this reset must exist.
	if err := rs.files.writeMark(syncMark{}); err != nil {
		return err
	}
	names, err := rs.files.List()
	if err != nil {
		return err
	}
	slices.Sort(names)
	for _, name := range names {
		if strings.HasSuffix(name, ".seg") && name >= segmentName(t.first) {
			if err := rs.files.Remove(name); err != nil {
				return err
			}
		}
	}
	if err := rs.files.cutPacks(t.first); err != nil {
		return err
	}
	if err := rs.adoptStaged(p, t); err != nil {
		return err
	}
	if err := rs.resetIndex(p, t); err != nil {
		return err
	}
	m := syncMark{first: t.first}
	if len(t.offsets) > 0 {
		file := append(rs.shape.header(t.first), frames...)
		if err := rs.files.writeFile(segmentName(t.first), file); err != nil {
			return err
		}
		m.offset = int64(len(file))
	}
	if err := rs.files.syncNames("."); err != nil {
		return err
	}
	if err := rs.files.writeMark(m); err != nil {
		return err
	}
	if err := rs.files.drop(stagedName); err != nil {
		return err
	}
	if err := rs.files.Remove(resetName); err != nil {
		return err
	}
	return rs.files.syncNames(".")
}

// adoptStaged moves the staged segments before the tail into the journal.
func (rs *resetter) adoptStaged(p resetPlan, tail run) error {
	firsts, err := rs.files.listStaged()
	if err != nil {
		return err
	}
	for _, first := range firsts {
		// If the journal already has this segment, keep it. A copy in the staging
		// directory may be an unchecked leftover from setAside, made before a log
		// replay wrote the segment again.
		if have, _ := rs.files.loadSealed(first, false); first >= tail.first || p.allows(rs.shape, have) {
			continue
		}
		s, err := rs.files.readStaged(first, false)
		if p.allows(rs.shape, s) {
			err = rs.files.Rename(stagedSegment(first), segmentName(first))
			rs.scrubber.verifyLater(s.ref.span())
		} else if err == nil {
			err = rs.files.keepDamaged(stagedSegment(first), segmentName(first))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// resetIndex gives the index the size that the plan requires. Items that neither the plan
// nor a local file describes are left unwritten.
func (rs *resetter) resetIndex(p resetPlan, tail run) error {
	had, err := rs.index.open()
	count := uint64(p.indexed)
	if err == nil && count < had {
		err = rs.index.truncate(count)
	}
	if err != nil || count == 0 {
		return err
	}
	items, err := rs.describeIndexed(p, tail, had)
	if err != nil {
		return err
	}
	// The inventory comes first. Otherwise a crash would make the new items look archived.
	v, err := rs.store.readInventory(had)
	if err != nil {
		return err
	}
	v.unarchived = v.unarchived.With(Range{rs.shape.end(had) + 1, rs.shape.end(count)})
	if err := rs.store.writeInventory(v); err != nil {
		return err
	}
	return rs.index.add(items...)
}

// describeIndexed returns, in order, what the plan and the local files say about the
// indexed segments, of which the index had some before. It moves files that are not sealed
// segments out of the way.
func (rs *resetter) describeIndexed(p resetPlan, tail run, had uint64) ([]sealedSegment, error) {
	end := rs.shape.end(uint64(p.indexed))
	last := sealedSegment{ref: SegmentRef{First: rs.shape.firstOf(end), Last: end}, after: tail.before}
	if end+1 < tail.first {
		next, err := rs.files.loadSealed(end+1, false)
		if err != nil {
			return nil, err
		}
		last.after = next.before
	}
	items := []sealedSegment{last}
	for _, ref := range p.refs[:min(len(p.refs), int(p.indexed))] {
		items = append(items, sealedSegment{ref: ref})
	}
	packed, err := rs.files.describePacks(Range{rs.shape.end(had) + 1, end}) // there are none unless the index was lost
	if err != nil {
		return nil, err
	}
	items = append(items, slices.DeleteFunc(packed, func(s sealedSegment) bool { return !p.allows(rs.shape, s) })...)
	firsts, err := rs.files.listSegments()
	if err != nil {
		return nil, err
	}
	for _, first := range firsts {
		if first > end {
			break
		}
		s, err := rs.files.loadSealed(first, false)
		if p.allows(rs.shape, s) {
			items = append(items, s)
		} else if err == nil || disk.IsDataLoss(err) {
			err = rs.files.keepDamaged(segmentName(first), segmentName(first))
		}
		if err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(items, func(a, b sealedSegment) int { return cmp.Compare(a.ref.First, b.ref.First) })
	return items, nil
}
