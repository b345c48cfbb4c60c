package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
)

// relatives is what a job knows of the clusters with the same signer. They have the same player
// directory key, and may hold protections that the selected backup lacks (PROTOCOL 46).
type relatives struct {
	target  lineage.Target
	tree    lineage.Tree
	backups map[string][]backup.Series
	// merged says how much of each cluster's protections the selected cluster started with.
	merged map[string]lineage.Positions
	// earlier lists the IDs that the ledger has had, including the selected cluster's.
	earlier []string
	// undecided has the defects of clusters that only the ledger can identify as ancestors.
	undecided map[string]error
	// unread describes the related clusters whose protections cannot be read.
	unread []string
}

// findRelated selects the other backups whose player protections apply.
func (j *Job) findRelated(ctx context.Context) (err error) {
	rel, own := &j.relatives, j.cfg.Cluster
	rel.target, rel.undecided = lineage.Target{Store: j.cfg.Store, Signer: j.newest.Signer()}, map[string]error{}
	if j.clusters, err = backup.Clusters(ctx, j.cfg.Store); err != nil {
		return err
	}
	if err := rel.read(ctx); err != nil {
		return err
	}
	rel.merged, rel.earlier = rel.tree.Merged(own), append(rel.tree.Ancestors(own), own)
	if err := j.guardRevocations(j.addLaterSeries(ctx)); err != nil {
		if err := j.tolerate(fmt.Errorf("%w (a later backup of this cluster, for other recipients, which may hold newer player blocks)", err)); err != nil {
			return err
		}
	}
	for _, cluster := range rel.clusters() {
		if j.cfg.OnlyHistory || !rel.tree.Related(cluster, own) {
			continue
		}
		err := j.addRelated(ctx, cluster, rel.merged[cluster])
		if backup.DefectOf(err) != "" && !j.hasRecordedOrigin() && rel.tree.Of(cluster).Earlier == nil {
			rel.undecided[cluster] = err
		} else if err := j.tolerateRelated(cluster, err); err != nil {
			return err
		}
	}
	return nil
}

func (rel *relatives) read(ctx context.Context) (err error) {
	if rel.backups, err = rel.target.Backups(ctx); err == nil {
		rel.tree, err = rel.target.Read(ctx)
	}
	return err
}

func (rel *relatives) clusters() []string {
	return rel.tree.Clusters(slices.Collect(maps.Keys(rel.backups))...)
}

// precedes reports whether the selected cluster started with another one's protections.
func (rel *relatives) precedes(cluster string) bool {
	return len(rel.merged[cluster]) > 0 || slices.Contains(rel.earlier, cluster)
}

func (rel *relatives) noteUnread(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(rel.unread, text) {
		rel.unread = append(rel.unread, text)
	}
}

// tolerateRelated decides about a defect in another cluster's backup. A predecessor's backup may
// have expired or need a retired key, which must not prevent the restore of production.
func (j *Job) tolerateRelated(cluster string, err error) error {
	switch defect := backup.DefectOf(err); {
	case defect == "" || defect == backup.ErrNewerFormat:
		return err
	case cluster != j.cfg.Cluster && j.relatives.precedes(cluster):
		j.relatives.noteUnread("cluster %s may have run after it was restored, and its backup is unreadable (%s)", cluster, defect)
		return nil
	}
	return j.tolerate(fmt.Errorf("%w (cluster %s may hold newer player blocks; if it is only a test, run `edgereel backup declare %[2]s --as copy`)", err, cluster))
}

// addLaterSeries adds the selected cluster's series for other recipients if they end later. All
// its series have the same history, so their restore points can be compared.
func (j *Job) addLaterSeries(ctx context.Context) error {
	others := slices.DeleteFunc(slices.Clone(j.relatives.backups[j.cfg.Cluster]), func(s backup.Series) bool { return s.ID == j.newest.ID })
	for _, s := range others {
		endsMS, err := s.EndsMS(ctx, j.newest.Keys.Shards)
		if err != nil {
			return err
		}
		if slices.EqualFunc(j.newest.Keys.Shards, endsMS, func(id uint32, endMS int64) bool { return endMS <= j.newest.chains[id].End.RestorePointMS }) {
			continue
		}
		from, err := j.openRelated(ctx, s)
		if len(from.chains) > 0 {
			j.related = append(j.related, from)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addRelated adds those series of a cluster that go beyond the known positions.
func (j *Job) addRelated(ctx context.Context, cluster string, known lineage.Positions) error {
	all, err := readHeads(ctx, j.relatives.backups[cluster], j.newest.Keys.Shards)
	if err != nil {
		return err
	}
	covered := lineage.Positions{}
	advance(covered, known)
	for i, s := range all {
		// A head is only a lower bound, and can be lost, so the longest series is always opened.
		claimsMore := exceeds(s.heads, covered)
		if !claimsMore && i > 0 {
			continue
		}
		from, err := j.openRelated(ctx, s.Series)
		if exceeds(from.ends(), covered) {
			j.related = append(j.related, from)
			advance(covered, from.ends())
		}
		neverStarted := errors.Is(err, backup.ErrNoBackup) || errors.Is(err, backup.ErrMissingKey)
		switch {
		case !claimsMore && (neverStarted || backup.DefectOf(err) != "" && len(s.heads) > 0):
		case err != nil:
			return err
		}
	}
	if len(covered) == 0 && known == nil && cluster != j.recorded && !j.relatives.precedes(cluster) {
		j.relatives.noteUnread("cluster %s has no backup in this target", cluster)
	}
	return nil
}

// openRelated returns what is readable even with an error, because each shard has all player
// blocks. The registry has no protections, so it need not be in the backup.
func (j *Job) openRelated(ctx context.Context, s backup.Series) (*source, error) {
	r, err := backup.OpenSeries(ctx, s, j.cfg.Identities)
	if err != nil {
		return &source{}, err
	}
	shards := r.Keys.Shards
	parts, defects := make([]*source, len(shards)), make([]error, len(shards))
	err = parallel(ctx, len(shards), func(ctx context.Context, i int) (err error) {
		parts[i], err = j.locateGroups(ctx, r, backup.Latest, shards[i:i+1])
		if defect := backup.DefectOf(err); defect != "" && defect != backup.ErrNewerFormat {
			defects[i], err = err, nil
		}
		return err
	})
	if err != nil {
		return &source{}, err
	}
	from := &source{Reader: r, atMS: backup.Latest, chains: map[uint32]backup.Chain{}}
	for _, part := range parts {
		maps.Copy(from.chains, part.chains)
	}
	return from, cmp.Or(defects...)
}

// headedSeries is a series with the positions of its restorable shards.
type headedSeries struct {
	backup.Series

	heads lineage.Positions
	total uint64
}

// readHeads needs no key. It returns the longest series first.
func readHeads(ctx context.Context, series []backup.Series, shards []uint32) (all []headedSeries, _ error) {
	for _, s := range series {
		found := headedSeries{Series: s, heads: lineage.Positions{}}
		for _, shard := range shards {
			head, err := s.Head(ctx, shard)
			if err != nil && !errors.Is(err, backup.ErrMissingManifest) {
				return nil, err
			}
			if head.RestorableMS() != 0 {
				found.heads[shard] = head.Seq
				found.total += head.Seq
			}
		}
		all = append(all, found)
	}
	slices.SortStableFunc(all, func(a, b headedSeries) int { return cmp.Compare(b.total, a.total) })
	return all, nil
}

// ends returns the last sequence number of each shard.
func (s *source) ends() lineage.Positions {
	ends := lineage.Positions{}
	for group, chain := range s.chains {
		if group != backup.Registry {
			ends[group] = chain.End.Seq
		}
	}
	return ends
}

func exceeds(positions, others lineage.Positions) bool {
	for shard, seq := range positions {
		if seq > others[shard] {
			return true
		}
	}
	return false
}

func advance(positions, to lineage.Positions) {
	for shard, seq := range to {
		positions[shard] = max(positions[shard], seq)
	}
}
