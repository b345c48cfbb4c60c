package restore

import (
	"context"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
)

// findRelatedNow adds the present backups of related clusters to a job that reads an earlier state
// of the bucket, so that going back does not lift their blocks. A defect is expected there, and
// is only reported.
func (j *Job) findRelatedNow(ctx context.Context) (err error) {
	if j.cfg.AsOfMS == 0 || j.cfg.OnlyHistory {
		return nil
	}
	rel := &j.relatives
	earlier, live := rel.backups, lineage.Target{Store: j.keepDownloads(j.cfg.Live), Signer: j.newest.Signer()}
	defer func() { rel.backups = earlier }()
	if rel.backups, err = live.Backups(ctx); err != nil {
		return err
	}
	for _, cluster := range rel.clusters() {
		if !rel.tree.Related(cluster, j.cfg.Cluster) {
			continue
		}
		known, count := lineage.Positions{}, len(j.related)
		advance(known, rel.merged[cluster])
		for _, from := range j.related {
			if from.Cluster == cluster {
				advance(known, from.ends())
			}
		}
		switch err := j.addRelated(ctx, cluster, known); {
		case backup.DefectOf(err) != "":
			rel.noteUnread("cluster %s has an unreadable backup after the time of --as-of (%s)", cluster, backup.DefectOf(err))
		case err != nil:
			return err
		case len(j.related) > count:
			rel.unread = slices.DeleteFunc(rel.unread, func(note string) bool { return strings.HasPrefix(note, "cluster "+cluster+" ") })
		}
	}
	return nil
}
