package restore

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/config"
)

// recordTimeout limits the attempt to record a restore that is not a takeover.
const recordTimeout = 15 * time.Second

// checkID rejects an ID that the ledger has had, even if that cluster's backup is elsewhere. The ID
// of a restore that left no backup can be used again, as by a nightly test, unless that would
// change which cluster serves, or what another cluster's record means.
func (j *Job) checkID(cluster string) error {
	tree := j.relatives.tree
	inTakeover := tree.Of(cluster).Role == lineage.Takeover && j.cfg.Role != lineage.Takeover
	staysCopy := tree.Of(cluster).Role == lineage.Copy && j.cfg.Role == lineage.Copy
	if inTakeover || tree.IsSource(cluster) && !staysCopy || slices.Contains(j.clusters, cluster) || slices.Contains(j.relatives.earlier, cluster) {
		return usedID(cluster)
	}
	return nil
}

// Replaces returns the clusters that a restore under the given ID replaces, and those among them
// that may not read this target.
func (j *Job) Replaces(cluster string) (all, unreached []string) {
	record, _ := j.declaration(cluster, lineage.Origin{Parent: j.cfg.Cluster}) // only a copy can be refused
	return record.Replaces, j.relatives.tree.Unreached(record, j.clusters)
}

func (j *Job) declaration(cluster string, origin lineage.Origin) (lineage.Record, error) {
	record := lineage.Record{Cluster: cluster, Role: j.cfg.Role, WrittenMS: j.cfg.Now().UnixMilli(), Origin: origin}
	return j.relatives.tree.Declare(record, j.relatives.clusters())
}

func (r *run) origin() lineage.Origin {
	rel := &r.relatives
	o := lineage.Origin{Parent: r.cfg.Cluster, Earlier: rel.earlier, Merged: map[string]lineage.Positions{}, PointMS: min(r.cfg.AtMS, r.Outline().RestorePointMS)}
	for _, cluster := range slices.Concat(rel.clusters(), rel.earlier) {
		if cluster == r.cfg.Cluster || cluster != r.plan.Cluster && rel.tree.Related(cluster, r.cfg.Cluster) {
			o.Merged[cluster] = lineage.Positions{}
			advance(o.Merged[cluster], rel.merged[cluster])
			advance(o.Merged[cluster], r.read[cluster])
		}
	}
	return o
}

// recordLineage is the last phase, so that an unusable backup stops no cluster. The new voters get the
// records too, and write them to their own target. Only a takeover therefore needs write access.
func (r *run) recordLineage(ctx context.Context) error {
	if r.cfg.Rehearsal {
		return nil
	}
	rel, origin := &r.relatives, r.origin()
	if err := rel.read(ctx); err != nil { // the restore may have taken hours
		return err
	}
	if err := r.checkNotReplaced(); err != nil {
		return err
	}
	record, err := r.declaration(r.plan.Cluster, origin)
	if err != nil {
		return err
	}
	tree := rel.tree.With(record).WithEpoch(r.result.Epoch)
	for _, n := range r.plan.Nodes {
		cfg, err := r.folder.Load(n.Node)
		if err == nil && cfg.HasRole(config.RoleVoter) {
			err = tree.Save(cfg.Data)
		}
		if err != nil {
			return err
		}
	}
	r.result.Role, r.result.Replaced = record.Role.String(), record.Replaces
	if record.Role == lineage.Takeover {
		if err := rel.target.Write(ctx, r.newest.Keys.SigningKey, tree); err != nil {
			return fmt.Errorf("record the takeover: %w; allow writes to %s in the target, and repeat the command", err, lineage.Prefix)
		}
		return nil
	}
	attempt, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	if err := rel.target.Write(attempt, r.newest.Keys.SigningKey, tree); err != nil {
		r.result.RecordError = err.Error()
	}
	return ctx.Err()
}
