package storage

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// Restore brings the journal up to a snapshot, given its tail and, if it lists them, the
// references of its sealed segments. It uses only the local disk. Segments that are not
// there become missing, and Repair fetches them. A journal that already extends further
// normally keeps its extra records. In other respects, Restore is like ResetTo.
func (j *Journal) Restore(refs []SegmentRef, tail []byte) error {
	if covered, err := j.covers(refs, tail); covered || err != nil {
		return err
	}
	return j.reset(resetPlan{refs: refs, tail: tail})
}

// covers reports whether the journal already contains a snapshot's records.
func (j *Journal) covers(refs []SegmentRef, tail []byte) (bool, error) {
	t, _, err := j.shape.decodeTail(tail)
	if err != nil {
		return false, fmt.Errorf("tail: %w", err)
	}
	seq := t.next() - 1
	if last, _ := j.Last(); last < seq {
		return false, nil
	}
	if err := j.checkRefs(refs, t); err != nil {
		return false, err
	}
	if len(t.offsets) == 0 || j.locationOf(seq) != onDisk {
		return true, nil // any divergence will show in the chain hash of later records
	}
	ours, _ := j.TailAt(seq)
	return bytes.Equal(ours, tail), nil
}

// Truncate drops the records after seq.
func (j *Journal) Truncate(seq uint64) error {
	tail, err := j.tailAt(j.openAnywhere, seq)
	if err != nil {
		return err
	}
	return j.reset(resetPlan{tail: tail})
}

// ResetTo makes the journal consist of exactly the segments in refs, which must be
// present or installed, followed by the records in tail. Later records are dropped,
// and the log replay appends them again. A crash leaves either the old journal or the
// new one. If a record differs between the two, ResetTo returns a *DivergenceError and
// changes nothing.
func (j *Journal) ResetTo(refs []SegmentRef, tail []byte) error {
	if t, _, err := j.shape.decodeTail(tail); err == nil && len(refs) == 0 && t.first > 1 {
		return fmt.Errorf("reset journal of shard %d: no segments precede the tail at %d", j.cfg.Shard, t.first)
	}
	archived := j.findArchived(refs)
	for _, ref := range refs {
		if _, ok := j.neighbour(ref.First); !ok && !archived.Contains(ref.First) {
			return fmt.Errorf("reset journal of shard %d: segment at %d is not installed: %w", j.cfg.Shard, ref.First, ErrNotFound)
		}
	}
	if err := j.reset(resetPlan{refs: refs, tail: tail}); err != nil {
		return err
	}
	return j.whileInstalling(func() error { return j.noteArchived(archived...) })
}

func (j *Journal) reset(plan resetPlan) error {
	defer j.wakeRepair()
	j.installing <- struct{}{}
	defer func() { <-j.installing }()
	j.turn <- struct{}{}
	defer func() { <-j.turn }()
	j.syncing <- struct{}{}
	defer func() { <-j.syncing }()
	if err := j.refused(); err != nil {
		return err
	}
	end, err := j.checkPlan(&plan)
	if err != nil {
		return fmt.Errorf("reset journal of shard %d: %w", j.cfg.Shard, err)
	}
	if err := j.syncAll(); err != nil { // the plan assumes that existing segments are durable
		return fmt.Errorf("reset journal of shard %d: %w", j.cfg.Shard, j.fail(err))
	}
	j.resets++
	err = j.writeFile(resetName, seal(resetName, plan.encode()))
	j.mu.Lock()
	j.doubted = map[uint64]bool{}
	j.mu.Unlock()
	defer j.settleDoubts()
	if err == nil {
		j.mu.Lock()
		a := j.active
		j.mu.Unlock()
		err = j.apply(plan)
		if a != nil {
			_ = a.file.Close()
		}
	}
	if err == nil {
		err = j.loadFiles(-1)
	}
	j.keepsDamaged = true
	if last, _ := j.Last(); err == nil && last != end {
		err = fmt.Errorf("the journal ends at %d after a reset to %d", last, end)
	}
	if err != nil {
		return fmt.Errorf("reset journal of shard %d: %w", j.cfg.Shard, j.fail(err))
	}
	return nil
}

// settleDoubts verifies the segments that readers failed to read while ResetTo was
// running. They were not marked as corrupt at the time, because ResetTo may merely
// have removed their files.
func (j *Journal) settleDoubts() {
	j.mu.Lock()
	doubted := j.doubted
	j.doubted = nil
	j.mu.Unlock()
	for first := range doubted {
		if j.locationOf(first) == onDisk {
			_ = j.verifyAt(j.lifetime, first) // reports corruption through markCorrupt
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
	b = appendBytes(b, p.tail)
	if p.indexed > 0 {
		b = binary.BigEndian.AppendUint32(b, p.indexed)
	}
	return b
}

func decodeResetPlan(b []byte) (resetPlan, error) {
	d := decoder{b: b}
	var p resetPlan
	for n := d.uint32(); n > 0 && !d.bad; n-- {
		p.refs = append(p.refs, SegmentRef{d.uint64(), d.uint64(), d.hash(), int64(d.uint64())})
	}
	if p.tail = d.bytes(); len(d.b) > 0 {
		p.indexed = d.uint32()
	}
	return p, d.finish()
}

// checkPlan validates and completes a plan, and returns the last sequence number of the
// resulting journal.
func (j *Journal) checkPlan(p *resetPlan) (end uint64, err error) {
	t, frames, err := j.shape.decodeTail(p.tail)
	if err != nil {
		return 0, fmt.Errorf("tail: %w", err)
	}
	if err := j.checkRefs(p.refs, t); err != nil {
		return 0, err
	}
	// Walk back from the tail for as long as the segments are intact local files.
	count, hash := j.shape.number(t.first), t.before
	for ; count > j.indexedCount(); count-- {
		s, ok := j.neighbour(j.shape.end(count-1) + 1)
		if !ok || !p.allows(j.shape, s) || j.isCorrupt(s.ref.First) {
			break
		}
		if !joins(s.after, hash) {
			return 0, &DivergenceError{j.cfg.Shard, s.ref.Last + 1, "chain hash does not continue the previous segment"}
		}
		if err := j.checkActive(s); err != nil {
			return 0, err
		}
		hash = s.before
	}
	p.indexed = uint32(count)
	return t.next() - 1, errors.Join(j.checkHashAt(j.shape.end(count), hash), j.checkOverlap(t, frames))
}

// allows reports whether s is a valid segment that does not contradict the plan.
func (p resetPlan) allows(shape segmentShape, s sealedSegment) bool {
	number := shape.number(s.ref.First)
	return s.known() && (number >= uint64(len(p.refs)) || p.refs[number] == s.ref)
}

// checkRefs compares a snapshot's references, if it has any, and the chain hash before its
// tail with the journal's sealed segments.
func (j *Journal) checkRefs(refs []SegmentRef, tail run) error {
	if want := j.shape.end(uint64(len(refs))) + 1; len(refs) > 0 && tail.first != want {
		return fmt.Errorf("tail begins at %d, the segments end before %d", tail.first, want)
	}
	for i, ref := range refs {
		if want := j.shape.end(uint64(i)) + 1; ref.First != want {
			return fmt.Errorf("segment list has %d where %d belongs", ref.First, want)
		}
	}
	ours, err := j.knownRefs(uint64(len(refs)))
	for _, ref := range ours {
		if ref != refs[j.shape.number(ref.First)] {
			return &DivergenceError{j.cfg.Shard, ref.First, "a segment with another digest is present"}
		}
	}
	return errors.Join(err, j.checkHashAt(tail.first-1, tail.before))
}

// checkHashAt fails if a sealed segment ends at seq with a different chain hash.
func (j *Journal) checkHashAt(seq uint64, hash [32]byte) error {
	s, err := j.segmentOf(seq)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	if !joins(s.after, hash) {
		return &DivergenceError{j.cfg.Shard, seq + 1, "chain hash does not continue the previous segment"}
	}
	return nil
}

// checkActive compares the active segment's records with the staged segment that will
// replace it.
func (j *Journal) checkActive(s sealedSegment) error {
	j.mu.Lock()
	a := j.active
	j.mu.Unlock()
	if a == nil || a.first != s.ref.First || len(a.offsets) == 0 {
		return nil
	}
	b, err := j.readFile(stagedSegment(a.first))
	if err != nil {
		return err
	}
	r, err := j.shape.parse(b, segmentHeader, a.first, nil)
	if err != nil {
		return err
	}
	return j.checkOverlap(r, b)
}

// checkOverlap compares the records in b with the journal's records that have the same
// sequence numbers.
func (j *Journal) checkOverlap(r run, b []byte) error {
	last, _ := j.Last()
	for i, start := range r.offsets {
		seq := r.first + uint64(i)
		if seq > last || j.locationOf(seq) != onDisk {
			break
		}
		end := r.end
		if i+1 < len(r.offsets) {
			end = r.offsets[i+1]
		}
		theirs, _, err := j.shape.record(b[start:end])
		if err != nil {
			return err
		}
		ours, _, err := j.framesOf(j.openLocal, seq, seq)
		if err == nil {
			err = j.same([]Record{theirs}, ours)
		}
		if err != nil && !isDataLoss(err) { // a corrupt record is about to be replaced from the snapshot
			return err
		}
	}
	return nil
}

// finishReset completes a reset that a crash interrupted.
func (j *Journal) finishReset() error {
	raw, err := j.readFile(resetName)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var p resetPlan
	b, err := unseal(resetName, raw)
	if err == nil {
		p, err = decodeResetPlan(b)
	}
	if err != nil {
		return &DamageError{File: resetName, Group: j.cfg.Shard, Offset: 0, Reason: err.Error()}
	}
	j.note(0, "finishing an interrupted reset of the journal", "shard", j.cfg.Shard)
	return j.apply(p)
}

// apply executes a plan. Every step is idempotent.
func (j *Journal) apply(p resetPlan) error {
	t, frames, err := j.shape.decodeTail(p.tail)
	if err != nil {
		return err
	}
	// First clear the record of how far the journal is synced. Otherwise, after a
	// crash, it could claim that data removed by this reset must exist.
	if err := j.writeMark(syncMark{}); err != nil {
		return err
	}
	names, err := j.files.List()
	if err != nil {
		return err
	}
	slices.Sort(names)
	for _, name := range names {
		if strings.HasSuffix(name, ".seg") && name >= segmentName(t.first) {
			if err := j.files.Remove(name); err != nil {
				return err
			}
		}
	}
	if err := j.cutPacks(t.first); err != nil {
		return err
	}
	if err := j.adoptStaged(p, t); err != nil {
		return err
	}
	if err := j.resetIndex(p, t); err != nil {
		return err
	}
	m := syncMark{first: t.first}
	if len(t.offsets) > 0 {
		file := append(j.shape.header(t.first), frames...)
		if err := j.writeFile(segmentName(t.first), file); err != nil {
			return err
		}
		m.offset = int64(len(file))
	}
	if err := j.syncNames("."); err != nil {
		return err
	}
	if err := j.writeMark(m); err != nil {
		return err
	}
	if err := j.drop(stagedName); err != nil {
		return err
	}
	if err := j.files.Remove(resetName); err != nil {
		return err
	}
	return j.syncNames(".")
}

// adoptStaged moves the staged segments before the tail into the journal.
func (j *Journal) adoptStaged(p resetPlan, tail run) error {
	firsts, err := j.listStaged()
	if err != nil {
		return err
	}
	for _, first := range firsts {
		// If the journal already has this segment, keep it. A copy in the staging
		// directory may be an unchecked leftover from setAside, made before a log
		// replay wrote the segment again.
		if have, _ := j.loadSealed(first, false); first >= tail.first || p.allows(j.shape, have) {
			continue
		}
		s, err := j.readStaged(first, false)
		if p.allows(j.shape, s) {
			err = j.files.Rename(stagedSegment(first), segmentName(first))
			j.mu.Lock()
			j.unverified = j.unverified.With(s.ref.span())
			j.mu.Unlock()
		} else if err == nil {
			err = j.keepDamaged(stagedSegment(first), segmentName(first))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// keepDamaged moves an incomplete or corrupt file out of the journal. It may hold the last
// copy of some records, so it is kept until no segment is missing.
func (j *Journal) keepDamaged(name, newName string) error {
	if _, err := j.files.Folder(damagedName, true); err != nil {
		return err
	}
	return j.files.Rename(name, damagedName+"/"+newName)
}

// resetIndex gives the index the size that the plan requires. Items that neither the plan
// nor a local file describes are left unwritten.
func (j *Journal) resetIndex(p resetPlan, tail run) error {
	had, err := j.openIndex()
	count := uint64(p.indexed)
	if err == nil && count < had {
		err = j.truncateIndex(count)
	}
	if err != nil || count == 0 {
		return err
	}
	items, err := j.describeIndexed(p, tail, had)
	if err != nil {
		return err
	}
	// The inventory comes first. Otherwise a crash would make the new items look archived.
	v, err := j.readInventory(had)
	if err != nil {
		return err
	}
	v.unarchived = v.unarchived.With(Range{j.shape.end(had) + 1, j.shape.end(count)})
	if err := j.writeInventory(v); err != nil {
		return err
	}
	return j.addToIndex(items...)
}

// describeIndexed returns, in order, what the plan and the local files say about the
// indexed segments, of which the index had some before. It moves files that are not sealed
// segments out of the way.
func (j *Journal) describeIndexed(p resetPlan, tail run, had uint64) ([]sealedSegment, error) {
	end := j.shape.end(uint64(p.indexed))
	last := sealedSegment{ref: SegmentRef{First: j.shape.firstOf(end), Last: end}, after: tail.before}
	if end+1 < tail.first {
		next, err := j.loadSealed(end+1, false)
		if err != nil {
			return nil, err
		}
		last.after = next.before
	}
	items := []sealedSegment{last}
	for _, ref := range p.refs[:min(len(p.refs), int(p.indexed))] {
		items = append(items, sealedSegment{ref: ref})
	}
	packed, err := j.describePacks(Range{j.shape.end(had) + 1, end}) // there are none unless the index was lost
	if err != nil {
		return nil, err
	}
	items = append(items, slices.DeleteFunc(packed, func(s sealedSegment) bool { return !p.allows(j.shape, s) })...)
	firsts, err := j.listSegments()
	if err != nil {
		return nil, err
	}
	for _, first := range firsts {
		if first > end {
			break
		}
		s, err := j.loadSealed(first, false)
		if p.allows(j.shape, s) {
			items = append(items, s)
		} else if err == nil || isDataLoss(err) {
			err = j.keepDamaged(segmentName(first), segmentName(first))
		}
		if err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(items, func(a, b sealedSegment) int { return cmp.Compare(a.ref.First, b.ref.First) })
	return items, nil
}
