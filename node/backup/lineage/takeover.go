package lineage

import (
	"fmt"
	"maps"
	"slices"
)

// This file decides when an old cluster stops taking money. Package fence learns the records, and
// a shard's leader refuses the calls.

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

// Unreached returns the clusters that r newly replaces, but that may never read it. A voter reads
// only its own target, and backedUp lists the clusters that are known to use this one.
func (t Tree) Unreached(r Record, backedUp []string) []string {
	return slices.DeleteFunc(slices.Clone(r.Replaces), func(cluster string) bool {
		return t.ReplacedBy(cluster) != "" || slices.Contains(backedUp, cluster)
	})
}

// WasTakeover reports whether a cluster has ever been declared a takeover.
func (t Tree) WasTakeover(cluster string) bool {
	return slices.ContainsFunc(t.Records(), func(r Record) bool { return r.Cluster == cluster && r.Role == Takeover })
}
