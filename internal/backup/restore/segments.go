package restore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/internal/backup"
	"github.com/edgereel/edgereel/storage"
)

const defaultSegmentRecords = 4096

type segment struct {
	ref     storage.SegmentRef
	content []byte
}

// installSegments downloads the segments that hold fromSeq to sealedSeq. The newest goes
// first, so that the journal can check each against the hash chain of its successor.
func (r *run) installSegments(ctx context.Context, shard uint32, journal *storage.Journal, fromSeq, sealedSeq uint64) error {
	if fromSeq > sealedSeq {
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
	for s, err := range prefetch(ctx, int(count), fetch) {
		if err == nil {
			err = journal.InstallSegment(s.ref, bytes.NewReader(s.content))
		}
		if _, diverged := errors.AsType[*storage.DivergenceError](err); diverged {
			err = fmt.Errorf("%w: %w", backup.ErrChainMismatch, err)
		}
		if !errors.Is(err, backup.ErrMissingManifest) && r.tolerate(err) != nil {
			return err
		}
		r.step()
	}
	for _, lost := range journal.Unavailable().Within(storage.Range{First: fromSeq, Last: sealedSeq}).Without(head.WrittenOff...) {
		if err := r.tolerate(missingSegments(shard, lost.First, lost.Last)); err != nil {
			return err
		}
	}
	return nil
}

func (j *Job) readSegment(ctx context.Context, shard uint32, firstSeq uint64) (segment, error) {
	from, m, err := j.findSegment(ctx, shard, firstSeq)
	if err != nil {
		return segment{}, err
	}
	content, err := from.ReadAll(ctx, m)
	return segment{m.Segment(), content}, err
}

// findSegment searches all series, because a new one uploads the history gradually.
func (j *Job) findSegment(ctx context.Context, shard uint32, firstSeq uint64) (from *backup.Reader, m backup.Manifest, err error) {
	for _, from = range j.series {
		m, err = from.Manifest(ctx, from.NameOf(backup.Manifest{Kind: backup.KindSegment, Group: shard, First: firstSeq}))
		if !errors.Is(err, backup.ErrMissingManifest) {
			break
		}
	}
	return from, m, err
}

func (s *source) segmentRecords() uint64 {
	return uint64(cmp.Or(s.Keys.SegmentRecords, defaultSegmentRecords))
}

func missingSegments(shard uint32, first, last uint64) error {
	return fmt.Errorf("%w: the backup lacks sequences %d to %d of shard %d's journal", ErrMissingSegment, first, last, shard)
}
