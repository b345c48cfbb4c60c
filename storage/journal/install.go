package journal

import (
	"context"
	"errors"
	"fmt"
	"io"
)

// InstallSegment reads a sealed segment, verifies its digest, records and hash chain, and
// stores it durably. A segment that is missing or marked as damaged is readable
// immediately. One beyond the journal's sealed segments waits in the staging directory for
// Restore. If the segment contradicts the journal, InstallSegment returns a
// *DivergenceError.
func (j *Journal) InstallSegment(ref SegmentRef, r io.Reader) error {
	if err := j.repairer.receive(j.lifetime, ref, r); err != nil {
		return fmt.Errorf("install segment %d to %d of shard %d: %w", ref.First, ref.Last, j.cfg.Shard, err)
	}
	return nil
}

func (rp *repairer) receive(ctx context.Context, ref SegmentRef, r io.Reader) error {
	if ref.First == 0 || ref.span() != rp.shape.rangeOf(ref.First) {
		return errors.New("range does not match segment boundaries")
	}
	if needed, err := rp.store.needs(ref); !needed {
		return err
	}
	if err := rp.checkRoom(ref); err != nil {
		return err
	}
	data, err := io.ReadAll(io.LimitReader(r, ref.Bytes+1))
	if err != nil {
		return fmt.Errorf("receive: %w", err)
	}
	if int64(len(data)) != ref.Bytes {
		return fmt.Errorf("received %d bytes, expected %d", len(data), ref.Bytes)
	}
	return rp.install(ctx, ref, data)
}

func (rp *repairer) checkRoom(ref SegmentRef) error {
	if _, packed := rp.table.packFileOf(ref.First); rp.room == nil || rp.table.isCorrupt(ref.First) && !packed { // that repair only replaces a file
		return nil
	}
	return rp.room(ref.Bytes)
}

// install verifies a segment and stores it where it belongs.
func (rp *repairer) install(ctx context.Context, ref SegmentRef, data []byte) error {
	s, err := rp.shape.checkSegment(data, ref)
	if err == nil {
		err = rp.store.checkLinks(s)
	}
	if err != nil {
		return err
	}
	if rp.table.locationOf(ref.First) == inArchive {
		if err := rp.archive.putSegment(ctx, ref, data); err != nil {
			return err
		}
		return rp.store.whileInstalling(func() error { return rp.store.adoptArchived(s) })
	}
	return rp.store.whileInstalling(func() error { return rp.store.installLocal(s, data) })
}
