package storage

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// unopened gives access to the segment files in the directory of a closed journal.
func unopened(cfg JournalConfig) *Journal {
	return &Journal{cfg: cfg, files: journalDir{disk.Dir(cfg.Dir)}, shape: segmentShape{cfg.Shard, cmp.Or(cfg.SegmentRecords, defaultSegmentRecords)}}
}

// PeekJournal returns the last intact sequence number in the newest segment file of
// cfg.Dir. It is for a closed journal that is too damaged to open without SetAside.
func PeekJournal(cfg JournalConfig) (lastSeq uint64, err error) {
	j := unopened(cfg)
	firsts, err := j.listSegments()
	if len(firsts) == 0 {
		return 0, err
	}
	newest := firsts[len(firsts)-1]
	b, err := j.readFile(segmentName(newest))
	if err != nil && !isDataLoss(err) {
		return 0, err
	}
	intact, _ := j.shape.parse(b, segmentHeader, newest, nil)
	return intact.next() - 1, nil
}

// Salvage copies unavailable segments from the directory of another replica's closed
// journal. It skips files that are corrupt or belong to another hash chain.
func (j *Journal) Salvage(ctx context.Context, dir string) error {
	other := unopened(JournalConfig{Dir: dir, Shard: j.cfg.Shard, SegmentRecords: j.cfg.SegmentRecords})
	firsts, err := other.listSegments()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	unavailable := j.Unavailable()
	for _, first := range slices.Backward(firsts) {
		if !unavailable.Contains(first) {
			continue
		}
		want, err := j.segmentOf(first)
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		found, err := other.findCopy(ctx, want, nil)
		if err == nil {
			err = j.install(ctx, found.ref, found.data)
		}
		if err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
	}
	return nil
}
