package restore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/journal"
)

// ErrMissingRoots means that the backup lacks Merkle roots of pruned history. A cluster that is
// restored without them can sign no checkpoints of that shard.
const ErrMissingRoots backup.Defect = "missing_roots"

// rootsDir is the directory of the roots files, in a voter's data directory and in workDir.
const rootsDir = "roots"

func missingRoots(shard uint32, lost journal.Range) error {
	return fmt.Errorf("%w: the backup lacks the Merkle roots of the pruned sequences %s of shard %d", ErrMissingRoots, lost, shard)
}

// findBoundaries reads how far each shard's segments have been deleted from the backup.
func (j *Job) findBoundaries(ctx context.Context) error {
	j.boundaries = map[uint32]journal.Boundary{}
	for _, shard := range j.newest.Keys.Shards {
		b, err := j.newest.Boundary(ctx, shard)
		if j.tolerate(err) != nil {
			return err
		}
		j.boundaries[shard] = b
	}
	return nil
}

// pruned returns the records of a shard that the backup no longer has to hold.
func (j *Job) pruned(shard uint32) journal.Range {
	return journal.Range{First: 1, Last: j.boundaries[shard].Seq}
}

// loadRoots writes each shard's roots file, as far as the backup has it. The voters compute the
// rest from their journals, and discard what does not belong to those.
func (r *run) loadRoots(ctx context.Context) error {
	if err := os.MkdirAll(filepath.Join(r.workDir, rootsDir), 0o700); err != nil {
		return err
	}
	return r.eachShard(ctx, func(ctx context.Context, s *shard) error {
		var found journal.Ranges
		for _, from := range r.series {
			for m, err := range from.Manifests(ctx, backup.KindRoots, s.Shard) {
				if err == nil {
					err = r.copyRoots(ctx, from, m)
				}
				if err == nil {
					found = found.With(journal.Range{First: m.First, Last: m.Seq})
				} else if backup.DefectOf(err) == "" { // another object may have the same roots
					return err
				}
			}
		}
		for _, lost := range (journal.Ranges{}).With(r.pruned(s.Shard)).Without(found...) {
			if err := r.tolerate(missingRoots(s.Shard, lost)); err != nil {
				return err
			}
		}
		return nil
	})
}

func (r *run) copyRoots(ctx context.Context, from *backup.Reader, m backup.Manifest) error {
	entries, err := from.ReadAll(ctx, m)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(rootsFile(r.workDir, m.Group), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(entries, tree.Offset(m.First/r.newest.segmentRecords()))
	return errors.Join(err, f.Close())
}

func rootsFile(dir string, shard uint32) string {
	return filepath.Join(dir, rootsDir, fmt.Sprint(shard))
}

// checkPruned checks the roots of a shard's pruned history, and returns that range. It must follow
// the listing of the segments, because a running cluster may prune meanwhile.
func (v *verifier) checkPruned(ctx context.Context, shard uint32) (journal.Range, error) {
	b, err := v.series.Boundary(ctx, shard)
	pruned := journal.Range{First: 1, Last: b.Seq}
	if v.note(err) != nil {
		return pruned, err
	}
	absent := journal.Ranges{}.With(pruned)
	err = v.checkAll(ctx, backup.KindRoots, shard, func(m backup.Manifest) { absent = absent.Without(journal.Range{First: m.First, Last: m.Seq}) })
	if err == nil && len(absent) > 0 && !v.former { // only the current series gets new roots
		_ = v.note(missingRoots(shard, absent[0]))
	}
	return pruned, err
}
