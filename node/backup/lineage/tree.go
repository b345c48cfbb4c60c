package lineage

import (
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

func (t Tree) nextRevision() uint64 {
	next := uint64(1)
	for _, known := range t.byID {
		next = max(next, known.Revision+1)
	}
	return next
}

// IsSource reports whether another cluster started with a cluster's ledger or player protections.
func (t Tree) IsSource(cluster string) bool {
	return cluster != "" && slices.ContainsFunc(t.Records(), func(r Record) bool {
		return r.Parent == cluster || slices.Contains(r.Earlier, cluster) || len(r.Merged[cluster]) > 0
	})
}
