package journal

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// RefsAt returns the references of all segments that are sealed as of seq.
func (j *Journal) RefsAt(seq uint64) ([]SegmentRef, error) {
	count := j.shape.number(seq + 1)
	if j.table.sealedCount() < count {
		// Append makes a segment's last record visible just before it seals the segment.
		j.head.awaitAppend()
	}
	refs, err := j.table.knownRefs(count)
	if err != nil || uint64(len(refs)) == count {
		return refs, err
	}
	gap := uint64(1)
	for ; len(refs) > 0 && refs[0].First == gap; refs = refs[1:] {
		gap = refs[0].Last + 1
	}
	_, err = j.gaps.describedSegment(gap) // makes Repair fetch the reference
	return nil, errors.Join(fmt.Errorf("journal of shard %d lacks the reference of the segment at %d", j.cfg.Shard, gap), err)
}

// TailAt encodes the records that are unsealed as of seq, together with the number of
// sealed records and the chain hash after them. That is all that Restore needs. Records
// are immutable, so a snapshot can save its sequence number first and call TailAt later.
// It fails if they have been archived since.
func (j *Journal) TailAt(seq uint64) ([]byte, error) { return j.reader.tailAt(j.reader.openLocal, seq) }

func (rd *journalReader) tailAt(open opener, seq uint64) (tail []byte, err error) {
	if last, _ := rd.head.last(); seq > last {
		return nil, fmt.Errorf("journal of shard %d ends at %d, not at %d: %w", rd.shape.shard, last, seq, ErrNotFound)
	}
	if first := rd.shape.firstOf(seq + 1); first > seq {
		tail, err = rd.emptyTail(open, seq)
	} else {
		tail, err = rd.readTail(open, first, seq)
	}
	if err != nil {
		return nil, fmt.Errorf("read journal of shard %d as of %d: %w", rd.shape.shard, seq, err)
	}
	return tail, nil
}

// emptyTail returns the tail at seq, which is 0 or ends a segment.
func (rd *journalReader) emptyTail(open opener, seq uint64) ([]byte, error) {
	s, _ := rd.table.segmentOf(seq)
	if seq > 0 && s.after == [32]byte{} { // the index lacks the hash
		frame, _, err := rd.framesOf(open, seq, seq)
		if err != nil {
			return nil, err
		}
		r, err := rd.shape.parse(frame, 0, seq, nil)
		if err != nil {
			return nil, err
		}
		s.after = r.after
	}
	return rd.shape.encodeTail(seq+1, s.after, 0, nil), nil
}

// readTail encodes the records first through last of the segment that starts at first.
func (rd *journalReader) readTail(open opener, first, last uint64) ([]byte, error) {
	frames, _, err := rd.framesOf(open, first, last)
	if err != nil {
		return nil, rd.gaps.markCorrupt(first, err)
	}
	r, err := rd.shape.parse(frames, 0, first, nil)
	if err == nil && r.next() != last+1 {
		err = disk.ErrShortRecord
	}
	if err != nil { // a corrupt tail would make the snapshot unusable
		bad := min(r.next(), last)
		return nil, rd.gaps.markCorrupt(bad, rd.shape.damage(first, bad, -1, err))
	}
	return rd.shape.encodeTail(first, r.before, uint32(last-first+1), frames), nil
}

func (s segmentShape) encodeTail(first uint64, before [32]byte, count uint32, frames []byte) []byte {
	b := append(make([]byte, 0, tailHeader+len(frames)+disk.CRCSize), tailVersion)
	b = binary.BigEndian.AppendUint32(b, s.shard)
	b = binary.BigEndian.AppendUint64(b, first)
	b = append(b, before[:]...)
	b = binary.BigEndian.AppendUint32(b, count)
	b = append(b, frames...)
	return binary.BigEndian.AppendUint32(b, disk.GroupCRC(s.shard, b))
}

// decodeTail verifies and decodes the output of Journal.TailAt. frames holds the encoded
// records and points into b. An empty b represents an empty journal.
func (s segmentShape) decodeTail(b []byte) (r run, frames []byte, err error) {
	if len(b) == 0 {
		return run{first: 1}, nil, nil
	}
	if len(b) < tailHeader+disk.CRCSize {
		return run{}, nil, disk.ErrShortRecord
	}
	body := b[:len(b)-disk.CRCSize]
	if disk.GroupCRC(s.shard, body) != binary.BigEndian.Uint32(b[len(body):]) {
		return run{}, nil, disk.ErrBadCRC
	}
	if b[0] != tailVersion {
		return run{}, nil, fmt.Errorf("tail has version %d: %w", b[0], disk.ErrNewerFormat)
	}
	d := disk.Decoder{Rest: body[1:]}
	shard, first, before, count := d.Uint32(), d.Uint64(), d.Hash(), d.Uint32()
	if shard != s.shard || first == 0 || s.firstOf(first) != first || count > s.records {
		return run{}, nil, fmt.Errorf("tail of shard %d from sequence %d with %d records does not fit shard %d", shard, first, count, s.shard)
	}
	r, err = s.parse(d.Rest, 0, first, &before)
	if err == nil && (len(r.offsets) != int(count) || r.end != int64(len(d.Rest))) {
		err = fmt.Errorf("tail holds %d records, not %d", len(r.offsets), count)
	}
	return r, d.Rest, err
}
