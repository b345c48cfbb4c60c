package restore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/predecessor"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// findHistory determines where the segments are: in the cluster's own series, and in the backups
// from which it was restored, until it has uploaded their segments itself.
func (j *Job) findHistory(ctx context.Context, store objectstore.Store) error {
	own := predecessor.Backup{Segments: predecessor.Segments{
		Cluster: j.cfg.Cluster, Target: j.cfg.Target, AsOfMS: j.cfg.AsOfMS, LastSeq: map[uint32]uint64{}, Keys: backup.HistoryKeys{},
	}}
	for _, r := range j.series { // a new series uploads the history gradually
		own.Series, own.Open = append(own.Series, r.ID), append(own.Open, r.Series)
	}
	for _, shard := range j.newest.Keys.Shards {
		own.LastSeq[shard] = math.MaxInt64
	}
	j.history = []predecessor.Backup{own}
	old, err := j.settings()
	for i := 0; i < len(old.RestoredFrom) && err == nil; i++ {
		err = j.addPredecessor(ctx, store, old.RestoredFrom[i])
	}
	return err
}

func (j *Job) addPredecessor(ctx context.Context, store objectstore.Store, setting config.Predecessor) error {
	segments, err := predecessor.Decrypt(setting, j.newest.Keys.SigningKey)
	if err != nil {
		return err
	}
	for shard, lastSeq := range segments.LastSeq {
		if head, err := j.newest.Head(ctx, shard); j.tolerate(err) != nil {
			return err
		} else if head.HistorySeq >= lastSeq {
			delete(segments.LastSeq, shard)
		}
	}
	if len(segments.LastSeq) == 0 {
		return nil
	}
	// The target may have been copied or mounted elsewhere, together with the predecessor's backup.
	here, err := backup.ListSeries(ctx, j.cfg.Store, segments.Cluster)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(here, func(s backup.Series) bool { return slices.Contains(segments.Series, s.ID) }) {
		if segments.Target = j.cfg.Target; segments.AsOfMS == 0 {
			segments.AsOfMS = j.cfg.AsOfMS
		}
	} else if store, err = j.cfg.OpenTarget(segments.Target); err != nil {
		return fmt.Errorf("open the backup of cluster %s, which holds older history: %w", segments.Cluster, err)
	}
	found := predecessor.Backup{Segments: segments, Open: segments.In(store)}
	for i, s := range found.Open {
		found.Open[i].Store = j.keepDownloads(s.Store)
	}
	j.history = append(j.history, found)
	return nil
}

// dependsOn returns the clusters whose backups hold segments that this one lacks.
func (j *Job) dependsOn() []string {
	clusters := []string{}
	for _, b := range j.history[1:] {
		clusters = append(clusters, b.Cluster)
	}
	return clusters
}

// inheritedSeq returns the sequence number up to which a shard's segments may be in those backups.
func (j *Job) inheritedSeq(shard uint32) (last uint64) {
	for _, b := range j.history[1:] {
		last = max(last, b.LastSeq[shard])
	}
	return last
}

// loadHistoryKeys reads the keys with which voters decrypt the cluster's own segments.
func (j *Job) loadHistoryKeys(ctx context.Context) error {
	for _, r := range j.series {
		keys, err := r.HistoryKeys(ctx)
		if err != nil {
			return err
		}
		maps.Copy(j.history[0].Keys, keys)
	}
	return nil
}

// votersDecrypt reports whether a restored voter would have the key of a segment.
func (j *Job) votersDecrypt(m backup.Manifest) bool {
	return slices.ContainsFunc(j.history, func(b predecessor.Backup) bool { return b.Keys[m.HistoryKey] != "" })
}

// planOmission prepares a restore that leaves segments in the backup. It looks only at each
// shard's oldest manifest, which shows whether the series began without history keys.
func (j *Job) planOmission(ctx context.Context) error {
	if j.cfg.Segments == 0 {
		return nil
	}
	if err := j.loadHistoryKeys(ctx); err != nil {
		return err
	}
	for _, shard := range j.newest.Keys.Shards {
		if j.omittedSeq(shard) == 0 {
			continue
		}
		m, err := j.findSegment(ctx, shard, j.pruned(shard).Last+1)
		if err != nil && backup.DefectOf(err) == "" && !errors.Is(err, objectstore.ErrCold) && len(j.history) == 1 {
			return err // a predecessor's target need not be reachable
		}
		j.needsHistoryCommand = j.needsHistoryCommand || err == nil && !j.votersDecrypt(m)
	}
	return nil
}

// referToHistory tells the voters where the omitted segments are.
func (r *run) referToHistory(context.Context) error {
	if !slices.ContainsFunc(r.shards, func(s *shard) bool { return s.OmittedSeq > 0 }) {
		return nil
	}
	r.plan.Nodes = slices.Clone(r.plan.Nodes)
	for _, b := range r.history {
		shared := b.Segments
		shared.LastSeq = map[uint32]uint64{}
		for _, s := range r.shards {
			// This includes the downloaded segments, in case the new cluster is lost before it uploads them.
			if last := min(b.LastSeq[s.Shard], r.wanted.chains[s.Shard].Snapshot.SealedSeq); last > 0 {
				shared.LastSeq[s.Shard] = last
			}
		}
		if len(shared.LastSeq) == 0 {
			continue
		}
		setting, err := shared.Encrypt(r.newest.Keys.SigningKey)
		if err != nil {
			return err
		}
		for i, n := range r.plan.Nodes {
			if setting.Target = WithAccessOf(b.Target, n.Config.Backup.Target); slices.Contains(r.plan.AllVoters(), n.Node) {
				r.plan.Nodes[i].Config.RestoredFrom = append(slices.Clip(n.Config.RestoredFrom), setting)
			}
		}
		r.result.HistoryIn = append(r.result.HistoryIn, b.Cluster)
	}
	return nil
}

// WithAccessOf returns a target with the credentials and the CA of another one on the same
// server. Their files differ between the voters' hosts and the administrators' machine.
func WithAccessOf(t, other config.Target) config.Target {
	_, _, isS3 := t.S3()
	if _, _, otherIsS3 := other.S3(); isS3 && otherIsS3 && t.Endpoint == other.Endpoint {
		t.CredentialsFile, t.IAMRole, t.CAFile = other.CredentialsFile, other.IAMRole, other.CAFile
	}
	return t
}
