package restore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/predecessor"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/objectstore"
)

const defaultSegmentRecords = 4096

type segment struct {
	ref     journal.SegmentRef
	content []byte
	// forVoters is true if a restored voter could have decrypted it.
	forVoters bool
}

// installSegments downloads the segments that hold fromSeq to sealedSeq. The newest goes
// first, so that the journal can check each against the hash chain of its successor.
func (r *run) installSegments(ctx context.Context, shard uint32, j *journal.Journal, fromSeq, sealedSeq uint64) error {
	if err := j.Prune(r.boundaries[shard]); err != nil {
		return fmt.Errorf("%w: %w", backup.ErrChainMismatch, err)
	}
	if fromSeq = max(fromSeq, r.pruned(shard).Last+1); fromSeq > sealedSeq {
		return nil
	}
	head, err := r.newest.Head(ctx, shard)
	if r.tolerate(err) != nil {
		return err
	}
	records := r.newest.segmentRecords()
	count := (sealedSeq-fromSeq)/records + 1
	r.total.Add(count)
	fetch := func(ctx context.Context, i int) (segment, error) {
		return r.readSegment(ctx, shard, sealedSeq-uint64(i+1)*records+1)
	}
	lastSeq := sealedSeq
	for s, err := range backup.Prefetch(ctx, int(count), readAhead, fetch) {
		if err != nil && ctx.Err() == nil && r.omitUnreadable(shard, j, lastSeq, err) {
			fromSeq = lastSeq + 1
			break
		}
		lastSeq -= records
		if err == nil {
			err = j.InstallSegment(s.ref, bytes.NewReader(s.content))
		}
		if _, diverged := errors.AsType[*journal.DivergenceError](err); diverged {
			err = fmt.Errorf("%w: %w", backup.ErrChainMismatch, err)
		}
		if !errors.Is(err, backup.ErrMissingManifest) && r.tolerate(err) != nil {
			return err
		}
		r.step()
	}
	for _, lost := range j.Unavailable().Within(journal.Range{First: fromSeq, Last: sealedSeq}).Without(head.WrittenOff...) {
		if err := r.tolerate(missingSegments(shard, lost.First, lost.Last)); err != nil {
			return err
		}
	}
	return nil
}

// omitUnreadable leaves a shard's segments up to lastSeq in the backup if the last one is cold, or in
// a predecessor's target that is unreachable. The records that a restore undoes are always needed.
func (r *run) omitUnreadable(id uint32, journal *journal.Journal, lastSeq uint64, cause error) bool {
	s := r.shardByID(id)
	mayReturn := errors.Is(cause, objectstore.ErrCold) || backup.DefectOf(cause) == "" && lastSeq <= r.inheritedSeq(id)
	if !mayReturn || r.cfg.Segments == 0 || journal != s.journal {
		return false
	}
	s.OmittedSeq = lastSeq
	return true
}

func (j *Job) readSegment(ctx context.Context, shard uint32, firstSeq uint64) (segment, error) {
	m, content, err := predecessor.Read(ctx, j.history, shard, firstSeq, j.cfg.Identities)
	return segment{m.Segment(), content, j.votersDecrypt(m)}, err
}

// findSegment returns the manifest of a segment.
func (j *Job) findSegment(ctx context.Context, shard uint32, firstSeq uint64) (m backup.Manifest, err error) {
	for _, b := range j.history {
		for _, from := range b.Holding(shard, firstSeq) {
			m, err = from.Manifest(ctx, from.NameOf(backup.Manifest{Kind: backup.KindSegment, Group: shard, First: firstSeq}))
			if !errors.Is(err, backup.ErrMissingManifest) {
				return m, err
			}
		}
	}
	return m, err
}

func (s *source) segmentRecords() uint64 {
	return uint64(cmp.Or(s.Keys.SegmentRecords, defaultSegmentRecords))
}

func missingSegments(shard uint32, first, last uint64) error {
	return fmt.Errorf("%w: the backup lacks sequences %d to %d of shard %d's journal", ErrMissingSegment, first, last, shard)
}
