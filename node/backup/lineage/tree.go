package lineage

import (
	"fmt"
	"maps"
	"slices"
)

// Tree is an immutable set of records. The zero value is empty.
type Tree struct {
	byID map[string]Record
	// current has each cluster's newest role and newest origin.
	current map[string]Record
	areas   []AreaTakeover
}

// With returns the union of the tree and more records.
func (t Tree) With(records ...Record) Tree {
	next := Tree{byID: map[string]Record{}, current: map[string]Record{}}
	maps.Copy(next.byID, t.byID)
	for _, r := range records {
		next.byID[r.id()] = r
	}
	for _, r := range next.Records() {
		if r.Area != nil {
			next.areas = append(next.areas, *r.Area)
			continue
		}
		if r.Parent == "" {
			r.Origin = next.current[r.Cluster].Origin
		}
		next.current[r.Cluster] = r
	}
	return next
}

// Len returns the number of records.
func (t Tree) Len() int { return len(t.byID) }

// Records returns all records, oldest first.
func (t Tree) Records() (all []Record) {
	for _, id := range slices.Sorted(maps.Keys(t.byID)) {
		all = append(all, t.byID[id])
	}
	return all
}

// Of returns a cluster's current role and its origin, or the zero value if it has no record.
func (t Tree) Of(cluster string) Record { return t.current[cluster] }

// Clusters returns the sorted union of more, the recorded clusters and their ancestors.
func (t Tree) Clusters(more ...string) []string {
	all := slices.Clone(more)
	for cluster := range t.current {
		all = append(append(all, cluster), t.Ancestors(cluster)...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// line returns a cluster, its parent, and so on.
func (t Tree) line(cluster string) (line []string) {
	for ; cluster != "" && !slices.Contains(line, cluster); cluster = t.Of(cluster).Parent {
		line = append(line, cluster)
	}
	return line
}

// Ancestors returns the recorded IDs that a cluster's ledger had before.
func (t Tree) Ancestors(cluster string) (all []string) {
	for _, member := range t.line(cluster) {
		if r := t.Of(member); r.Parent != "" {
			all = append(append(all, r.Parent), r.Earlier...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Merged returns how much of other clusters' player protections a cluster and its ancestors started with.
func (t Tree) Merged(cluster string) map[string]Positions {
	all := map[string]Positions{}
	for _, member := range t.line(cluster) {
		for other, positions := range t.Of(member).Merged {
			if all[other] == nil {
				all[other] = Positions{}
			}
			for shard, seq := range positions {
				all[other][shard] = max(all[other][shard], seq)
			}
		}
	}
	return all
}

// CopyOf returns the nearest copy among a cluster and its ancestors, or "" for production.
func (t Tree) CopyOf(cluster string) string {
	for _, member := range t.line(cluster) {
		if t.Of(member).Role == Copy {
			return member
		}
	}
	return ""
}

// Related reports whether two different clusters can affect each other. A copy and its
// descendants are related only among themselves.
func (t Tree) Related(a, b string) bool { return a != b && t.CopyOf(a) == t.CopyOf(b) }

// ReplacedBy returns the newest takeover that stops a cluster, or "". Of two takeovers, only
// the newer one serves, even if neither knew of the other.
func (t Tree) ReplacedBy(cluster string) string {
	own := t.Of(cluster)
	var newest Record
	for _, r := range t.current {
		stops := slices.Contains(r.Replaces, cluster)
		if own.Role == Takeover {
			stops = r.newerThan(own)
		}
		if stops && r.Role == Takeover && t.Related(r.Cluster, cluster) && r.newerThan(newest) {
			newest = r
		}
	}
	return newest.Cluster
}

func (r Record) newerThan(other Record) bool {
	return r.Revision > other.Revision || r.Revision == other.Revision && r.Cluster > other.Cluster
}

// Successors returns the related clusters that were restored after a cluster, and that may be
// taking the same players' money because nothing stops either of the two.
func (t Tree) Successors(cluster string) (all []string) {
	if t.ReplacedBy(cluster) != "" {
		return nil
	}
	merged, ancestors := t.Merged(cluster), t.Ancestors(cluster)
	for _, other := range slices.Sorted(maps.Keys(t.current)) {
		if merged[other] == nil && !slices.Contains(ancestors, other) && t.Related(other, cluster) && t.ReplacedBy(other) == "" {
			all = append(all, other)
		}
	}
	return all
}

// Declare returns r with its Revision and Replaces set. backedUp lists the signer's clusters in
// the target, which need not have records.
func (t Tree) Declare(r Record, backedUp []string) (Record, error) {
	r.Revision = t.nextRevision()
	next := t.With(r)
	for _, other := range next.Clusters(backedUp...) {
		if r.Role == Takeover && next.Related(other, r.Cluster) {
			r.Replaces = append(r.Replaces, other)
		}
		if r.Role == Copy && other != r.Cluster && t.Of(other).Role == Takeover && next.CopyOf(other) != t.CopyOf(other) {
			return r, fmt.Errorf("cluster %s cannot be a copy, because the takeover %s descends from it", r.Cluster, other)
		}
	}
	return r, nil
}

func (t Tree) nextRevision() uint64 {
	next := uint64(1)
	for _, known := range t.byID {
		next = max(next, known.Revision+1)
	}
	return next
}

// Unreached returns the clusters that r newly replaces, but that may never read it. A voter reads
// only its own target, and backedUp lists the clusters that are known to use this one.
func (t Tree) Unreached(r Record, backedUp []string) []string {
	return slices.DeleteFunc(slices.Clone(r.Replaces), func(cluster string) bool {
		return t.ReplacedBy(cluster) != "" || slices.Contains(backedUp, cluster)
	})
}

// IsSource reports whether another cluster started with a cluster's ledger or player protections.
func (t Tree) IsSource(cluster string) bool {
	return cluster != "" && slices.ContainsFunc(t.Records(), func(r Record) bool {
		return r.Parent == cluster || slices.Contains(r.Earlier, cluster) || len(r.Merged[cluster]) > 0
	})
}

// WasTakeover reports whether a cluster has ever been declared a takeover.
func (t Tree) WasTakeover(cluster string) bool {
	return slices.ContainsFunc(t.Records(), func(r Record) bool { return r.Cluster == cluster && r.Role == Takeover })
}
