package restore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// sampledSegments is how many of a shard's omitted segments CheckOmitted downloads.
const sampledSegments = 32

// omittedSeq returns the last sequence number that Config.Segments leaves in the backup.
func (j *Job) omittedSeq(shard uint32) uint64 {
	records := j.wanted.segmentRecords()
	sealed := j.wanted.chains[shard].Snapshot.SealedSeq / records
	if j.cfg.Segments == 0 || j.cfg.Segments >= sealed || (sealed-j.cfg.Segments)*records <= j.pruned(shard).Last {
		return 0
	}
	return (sealed - j.cfg.Segments) * records
}

// fetchOmitted installs the segment with seq if it was omitted and the backup has it.
func (r *run) fetchOmitted(ctx context.Context, s *shard, seq uint64) error {
	if seq > s.OmittedSeq || !s.journal.Unavailable().Contains(seq) {
		return nil
	}
	found, err := r.readSegment(ctx, s.Shard, seq-(seq-1)%r.newest.segmentRecords())
	if errors.Is(err, backup.ErrMissingManifest) {
		return nil
	}
	if err != nil {
		return r.tolerate(err)
	}
	return s.journal.InstallSegment(found.ref, bytes.NewReader(found.content))
}

// Sample is the result of CheckOmitted.
type Sample struct {
	// Listed counts the omitted segments. Each sampled one is Intact or Cold.
	Listed, Intact, Cold int
	// NeedIdentity counts the intact ones that restored voters could not decrypt.
	NeedIdentity int
}

// CheckOmitted checks that the backup lists every segment that Run omitted, and verifies a
// random sample of them.
func (j *Job) CheckOmitted(ctx context.Context, restored *Result) (sample Sample, _ error) {
	for _, s := range restored.Shards {
		firsts, err := j.storedSegments(ctx, s.Shard, s.OmittedSeq)
		if err != nil {
			return sample, err
		}
		sample.Listed += len(firsts)
		rand.Shuffle(len(firsts), func(a, b int) { firsts[a], firsts[b] = firsts[b], firsts[a] })
		read := func(ctx context.Context, i int) (segment, error) { return j.readSegment(ctx, s.Shard, firsts[i]) }
		for found, err := range backup.Prefetch(ctx, min(len(firsts), sampledSegments), readAhead, read) {
			switch {
			case errors.Is(err, objectstore.ErrCold):
				sample.Cold++
				continue
			case err != nil:
				return sample, err
			case !found.forVoters:
				sample.NeedIdentity++
			}
			sample.Intact++
		}
	}
	return sample, nil
}

// storedSegments returns the first sequence number of each segment up to lastSeq, newest
// first. A segment without a manifest or an object is a defect unless it was written off or pruned.
func (j *Job) storedSegments(ctx context.Context, shard uint32, lastSeq uint64) (firsts []uint64, _ error) {
	if lastSeq == 0 {
		return nil, nil
	}
	head, err := j.newest.Head(ctx, shard)
	if j.tolerate(err) != nil {
		return nil, err
	}
	stored, err := j.listSegments(ctx, shard)
	if err != nil {
		return nil, err
	}
	stored = stored.Without(j.pruned(shard))
	for _, lost := range (journal.Ranges{{First: 1, Last: lastSeq}}).Without(stored.With(head.WrittenOff...).With(j.pruned(shard))...) {
		if err := j.tolerate(missingSegments(shard, lost.First, lost.Last)); err != nil {
			return nil, err
		}
	}
	for records := j.newest.segmentRecords(); lastSeq >= records; lastSeq -= records {
		if stored.Contains(lastSeq) {
			firsts = append(firsts, lastSeq-records+1)
		}
	}
	return firsts, nil
}

func (j *Job) listSegments(ctx context.Context, shard uint32) (stored journal.Ranges, _ error) {
	for _, b := range j.history {
		for _, from := range b.Holding(shard, 1) {
			found, err := j.listSeries(ctx, from, shard)
			if err != nil {
				return nil, err
			}
			stored = stored.With(found.Within(journal.Range{First: 1, Last: b.LastSeq[shard]})...)
		}
	}
	return stored, nil
}

// listSeries returns the segments that have both a manifest and an object.
func (j *Job) listSeries(ctx context.Context, from backup.Series, shard uint32) (journal.Ranges, error) {
	var manifests, objects journal.Ranges
	dir, _ := path.Split(from.NameOf(backup.Manifest{Kind: backup.KindSegment, Group: shard}))
	for o, err := range from.Store.List(ctx, dir, "") {
		if err != nil {
			return nil, err
		}
		stem, extension, _ := strings.Cut(path.Base(o.Name), ".")
		first, _ := strconv.ParseUint(stem, 10, 64)
		switch span := (journal.Range{First: first, Last: first + j.newest.segmentRecords() - 1}); {
		case first == 0: // not a file of the backup
		case extension == "json":
			manifests = manifests.With(span)
		default:
			objects = objects.With(span)
		}
	}
	return manifests.Within(objects...), nil
}

// History is the result of CopyHistory.
type History struct {
	Schema  int   `json:"schema"`
	Copied  int64 `json:"copied"`  // segments that were downloaded
	Present int64 `json:"present"` // segments that the directory already had
	// Missing describes the defects that --allow-missing let pass.
	Missing []string `json:"missing"`
}

// CopyHistory writes the sealed segments to an archive in the layout of
// storage.archive.folder. The newest go first, which is the order in which voters verify them.
func (j *Job) CopyHistory(ctx context.Context, archive objectstore.Store) (*History, error) {
	var copied, present atomic.Int64
	shards := j.newest.Keys.Shards
	err := parallel(ctx, len(shards), func(ctx context.Context, n int) error {
		firsts, err := j.storedSegments(ctx, shards[n], j.newest.chains[shards[n]].Snapshot.SealedSeq)
		if err != nil {
			return err
		}
		j.total.Add(uint64(len(firsts)))
		return parallel(ctx, len(firsts), func(ctx context.Context, i int) error {
			defer j.step()
			written, err := j.copySegment(ctx, archive, shards[n], firsts[i])
			if err == nil && written {
				copied.Add(1)
			} else if err == nil {
				present.Add(1)
			}
			return j.tolerate(err)
		})
	})
	return &History{Schema: 1, Copied: copied.Load(), Present: present.Load(), Missing: j.Outline().Missing}, err
}

func (j *Job) copySegment(ctx context.Context, archive objectstore.Store, shard uint32, firstSeq uint64) (written bool, _ error) {
	m, err := j.findSegment(ctx, shard, firstSeq)
	if err != nil {
		return false, err
	}
	name := fmt.Sprintf("%08x/%s", shard, m.Segment().ArchiveName())
	if have, err := archive.Stat(ctx, name); err == nil && have.Size == m.Object.PlainBytes {
		return false, nil
	}
	found, err := j.readSegment(ctx, shard, firstSeq)
	if err != nil {
		return false, err
	}
	return true, archive.Put(ctx, name, bytes.NewReader(found.content))
}
