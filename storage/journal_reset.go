package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// ResetTo makes the journal consist of exactly the segments in refs, which must be
// present or installed, followed by the records in tail. Later records are dropped,
// and the log replay appends them again. A crash leaves either the old journal or the
// new one. If a record differs between the two, ResetTo returns a *DivergenceError and
// changes nothing.
func (j *Journal) ResetTo(refs []SegmentRef, tail []byte) error {
	j.installing <- struct{}{}
	defer func() { <-j.installing }()
	j.turn <- struct{}{}
	defer func() { <-j.turn }()
	j.syncing <- struct{}{}
	defer func() { <-j.syncing }()
	if err := j.refused(); err != nil {
		return err
	}
	plan := resetPlan{refs: refs, tail: tail}
	end, err := j.checkPlan(&plan)
	if err != nil {
		return fmt.Errorf("reset journal of shard %d: %w", j.cfg.Shard, err)
	}
	if err := j.syncAll(); err != nil { // the plan assumes that existing segments are durable
		return fmt.Errorf("reset journal of shard %d: %w", j.cfg.Shard, j.fail(err))
	}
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
		if ref, ok := j.SegmentAt(first); ok {
			_ = j.VerifySegment(ref) // reports corruption through markCorrupt
		}
	}
}

// resetPlan holds the arguments of a reset. It is persisted first, so that the next
// open can finish an interrupted reset.
type resetPlan struct {
	refs []SegmentRef
	tail []byte
	// archived is the number of leading refs that are in the archive.
	archived uint32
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
	if p.archived > 0 {
		b = binary.BigEndian.AppendUint32(b, p.archived)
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
		p.archived = d.uint32()
	}
	return p, d.finish()
}

// checkPlan validates a plan and returns the last sequence number of the resulting
// journal.
func (j *Journal) checkPlan(p *resetPlan) (end uint64, err error) {
	after, err := j.checkRefs(p)
	if err != nil {
		return 0, err
	}
	t, frames, err := j.shape.decodeTail(p.tail)
	if err != nil {
		return 0, fmt.Errorf("tail: %w", err)
	}
	if want := uint64(len(p.refs))*uint64(j.cfg.SegmentRecords) + 1; t.first != want {
		return 0, fmt.Errorf("tail begins at %d, the segments end before %d", t.first, want)
	}
	if len(p.refs) > 0 && !t.continues(after) {
		return 0, &DivergenceError{j.cfg.Shard, t.first, "chain hash of the tail does not continue the segments"}
	}
	return t.next() - 1, j.checkOverlap(t, frames)
}

// checkRefs checks that the plan's segments are available, locally or as an archived
// prefix, and that they form one hash chain. It returns the final chain hash.
func (j *Journal) checkRefs(p *resetPlan) (after [32]byte, err error) {
	j.mu.Lock()
	p.archived = uint32(min(j.archived, uint64(len(p.refs))))
	j.mu.Unlock()
	inArchive := -1
	for i, ref := range p.refs {
		if want := uint64(i)*uint64(j.cfg.SegmentRecords) + 1; ref.First != want {
			return after, fmt.Errorf("segment list has %d where %d belongs", ref.First, want)
		}
		s, ok := j.sealedAt(ref.First)
		if !ok && inArchive < 0 {
			inArchive = j.archivePrefix(p.refs)
		}
		if !ok && i < inArchive {
			p.archived, after = uint32(i)+1, [32]byte{}
			continue
		}
		if !ok {
			s, ok = j.neighbour(ref.First)
		}
		switch {
		case !ok:
			return after, fmt.Errorf("segment at %d is not installed: %w", ref.First, ErrNotFound)
		case s.ref != ref:
			return after, &DivergenceError{j.cfg.Shard, ref.First, "a segment with another digest is present"}
		case i > 0 && !s.continues(after):
			return after, &DivergenceError{j.cfg.Shard, ref.First, "chain hash does not continue the previous segment"}
		}
		after = s.after
		if err := j.checkActive(s); err != nil {
			return after, err
		}
	}
	return after, nil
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
		if seq > last {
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
		ours, err := j.frameOf(seq)
		if err == nil {
			err = j.same([]Record{theirs}, ours)
		}
		if err != nil && !isDataLoss(err) && !errors.Is(err, ErrArchived) { // a corrupt record is about to be replaced from the snapshot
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
	if err := j.resetArchived(p, t); err != nil {
		return err
	}
	for _, ref := range p.refs[p.archived:] {
		// If the journal already has this segment, keep it. A copy in the staging
		// directory may be an unchecked leftover from setAside, made before a log
		// replay wrote the segment again.
		if have, err := j.loadSealed(ref.First, false); err == nil && have.ref == ref {
			continue
		}
		err := j.files.Rename(stagedSegment(ref.First), segmentName(ref.First))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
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
	for _, name := range []string{stagedName, damagedName} {
		if err := j.drop(name); err != nil {
			return err
		}
	}
	if err := j.files.Remove(resetName); err != nil {
		return err
	}
	return j.syncNames(".")
}
