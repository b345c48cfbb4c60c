package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// needsIdentity lists what a verification without a key leaves open.
var needsIdentity = []string{
	"that your key decrypts the backup, and that its entries replay",
	"that it has the game modules and keys that the ledger needs",
	"the other clusters' backups that a restore reads for player blocks and old history",
}

// checkRestorable takes the path of a restore as far as that reads the backup.
func (v *verifier) checkRestorable(ctx context.Context, cfg Config) error {
	if len(cfg.Identities) == 0 {
		v.NotChecked = append(v.NotChecked, needsIdentity...)
		return nil
	}
	cfg.Segments, cfg.Rehearsal = 1, true // the older segments are read with all other objects
	job, err := Open(ctx, cfg)
	if err != nil {
		return v.note(err)
	}
	v.job, v.DependsOn = job, job.dependsOn()
	if err := v.note(job.rehearse(ctx)); err != nil {
		return err
	}
	v.NotChecked = append(v.NotChecked, job.Outline().Unread...)
	return nil
}

// checkAbsent reports the segments that the series lacks, unless a predecessor's backup has them.
func (v *verifier) checkAbsent(ctx context.Context, shard uint32, absent journal.Ranges) error {
	var firsts []uint64
	if v.job != nil {
		inherited := absent.Within(journal.Range{First: 1, Last: v.job.inheritedSeq(shard)})
		absent = absent.Without(inherited...)
		for _, r := range inherited {
			for first := r.First; first <= r.Last; first += v.job.newest.segmentRecords() {
				firsts = append(firsts, first)
			}
		}
	}
	v.total += uint64(len(firsts))
	read := func(ctx context.Context, i int) (uint64, error) {
		_, err := v.job.readSegment(ctx, shard, firsts[i])
		return firsts[i], err
	}
	for first, err := range backup.Prefetch(ctx, len(firsts), readAhead, read) {
		switch v.step(); {
		case errors.Is(err, backup.ErrMissingManifest):
			absent = absent.With(journal.Range{First: first, Last: first + v.job.newest.segmentRecords() - 1})
		case errors.Is(err, objectstore.ErrCold):
			v.Cold++
		case v.note(err) != nil:
			return err
		}
	}
	for _, lost := range absent {
		_ = v.note(missingSegments(shard, lost.First, lost.Last))
	}
	return nil
}

// conclude sets the verdict.
func (v *verifier) conclude() {
	if v.Cold > 0 {
		v.NotChecked = append(v.NotChecked, fmt.Sprintf("the content of %d segments in cold storage, which only a restore with --segments can do without", v.Cold))
	}
	v.OK = v.Defects == 0
	v.Restorable = v.OK && v.job != nil
}

// checkEnds does without a key what Open does with one.
func (v *verifier) checkEnds() {
	if !v.former && !slices.ContainsFunc(v.Findings, func(f Finding) bool { return f.Defect == string(ErrUnevenEnds) }) {
		_ = v.note(checkEnds(v.chains, v.beganMS))
	}
}
