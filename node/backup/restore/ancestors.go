package restore

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sort"

	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/wallet"
)

// hasRecordedOrigin reports whether the lineage names all ancestors of the selected cluster.
func (j *Job) hasRecordedOrigin() bool { return j.relatives.tree.Of(j.cfg.Cluster).Earlier != nil }

// findAncestors completes the lineage from the journal, for a cluster that was recovered from quorum
// loss or restored by v0.3.0. It then makes the checks that need all ancestors.
func (r *run) findAncestors(ctx context.Context) error {
	rel := &r.relatives
	for i := 0; i < len(r.shards) && !r.hasRecordedOrigin(); i++ {
		if err := r.readEpochs(ctx, r.shards[i]); err != nil {
			return err
		}
	}
	for _, cluster := range slices.Sorted(maps.Keys(rel.undecided)) {
		if err := r.tolerateRelated(cluster, rel.undecided[cluster]); err != nil {
			return err
		}
	}
	return r.checkID(r.plan.Cluster)
}

// readEpochs notes the cluster and the end of each finished epoch. The first record of an epoch
// names its cluster. An epoch is skipped if that record is missing or in cold storage.
func (r *run) readEpochs(ctx context.Context, s *shard) error {
	rel := &r.relatives
	for epoch, firstSeq := uint32(1), uint64(1); epoch < s.state.Shard.Head().Epoch; epoch++ {
		lastSeq, err := r.endOfEpoch(ctx, s, epoch)
		if err != nil {
			return err
		}
		if lastSeq < firstSeq {
			continue // a restore can skip epochs
		}
		cluster, err := r.clusterStartedAt(ctx, s, firstSeq)
		if err != nil {
			return err
		}
		if firstSeq = lastSeq + 1; cluster == "" || cluster == r.cfg.Cluster { // the restore of an area keeps the ID
			continue
		}
		if !slices.Contains(rel.earlier, cluster) {
			rel.earlier = append(rel.earlier, cluster)
		}
		if next, err := r.clusterStartedAt(ctx, s, firstSeq); err != nil {
			return err
		} else if next != "" { // otherwise the end is only an upper bound
			notePosition(rel.merged, cluster, s.Shard, lastSeq)
		}
	}
	return nil
}

func notePosition(all map[string]lineage.Positions, cluster string, shard uint32, seq uint64) {
	if all[cluster] == nil {
		all[cluster] = lineage.Positions{}
	}
	all[cluster][shard] = max(all[cluster][shard], seq)
}

// endOfEpoch returns the sequence before the first readable record of a later epoch.
func (r *run) endOfEpoch(ctx context.Context, s *shard, epoch uint32) (_ uint64, failed error) {
	last := sort.Search(int(s.ShardSeq), func(i int) bool {
		if failed == nil {
			failed = r.fetchUnlessCold(ctx, s, uint64(i)+1)
		}
		record, err := s.journal.Get(uint64(i) + 1)
		return err == nil && record.Epoch > epoch
	})
	return uint64(last), failed
}

// clusterStartedAt returns the cluster whose epoch begins at seq, or "".
func (r *run) clusterStartedAt(ctx context.Context, s *shard, seq uint64) (string, error) {
	if err := r.fetchUnlessCold(ctx, s, seq); err != nil || seq > s.ShardSeq {
		return "", err
	}
	op, err := readOp(s.journal, seq)
	switch op := op.(type) {
	case *wallet.Genesis:
		return op.Cluster, nil
	case *wallet.NewEpoch:
		return op.Cluster, nil
	}
	return "", err
}

func (r *run) fetchUnlessCold(ctx context.Context, s *shard, seq uint64) error {
	if err := r.fetchOmitted(ctx, s, seq); !errors.Is(err, objectstore.ErrCold) {
		return err
	}
	return nil
}
