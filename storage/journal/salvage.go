package journal

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// unopened gives access to the segment files and packs in the directory of a closed journal.
// It also returns the records that their names stand for.
func unopened(cfg Config) (*Journal, Ranges, error) {
	j := newJournal(Config{Dir: cfg.Dir, Shard: cfg.Shard, SegmentRecords: cfg.SegmentRecords})
	firsts, listErr := j.files.listSegments()
	packs, err := j.files.listPacks()
	var spans []Range
	for _, first := range firsts {
		spans = append(spans, j.shape.rangeOf(first))
	}
	for _, p := range packs {
		j.table.addPack(p)
		spans = append(spans, j.shape.packOf(p.first))
	}
	return j, Ranges{}.With(spans...), errors.Join(listErr, err)
}

// Peek returns the last intact sequence number in the newest segment file of
// cfg.Dir. It is for a closed journal that is too damaged to open without SetAside.
func Peek(cfg Config) (lastSeq uint64, err error) {
	j, stored, err := unopened(cfg)
	if err != nil || len(stored) == 0 {
		return 0, err
	}
	end := stored[len(stored)-1].Last
	if _, packed := j.table.packFileOf(end); packed {
		return end, nil
	}
	newest := j.shape.firstOf(end)
	b, err := j.files.readFile(segmentName(newest))
	if err != nil && !disk.IsDataLoss(err) {
		return 0, err
	}
	intact, _ := j.shape.parse(b, segmentHeader, newest, nil)
	return intact.next() - 1, nil
}

// Salvage copies unavailable segments from the directory of another replica's closed
// journal. It skips files that are corrupt or belong to another hash chain.
func (j *Journal) Salvage(ctx context.Context, dir string) error {
	other, stored, err := unopened(Config{Dir: dir, Shard: j.cfg.Shard, SegmentRecords: j.cfg.SegmentRecords})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, first := range slices.Backward(slices.Collect(j.shape.firsts(j.Unavailable().Within(stored...)))) {
		want, err := j.table.segmentOf(first)
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		found, err := other.repairer.findCopy(ctx, want, listing{})
		if err == nil {
			err = j.repairer.install(ctx, found.ref, found.data)
		}
		if err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
	}
	return nil
}
