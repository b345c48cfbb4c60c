package lineage

import "slices"

// AreaTakeover says that an area's shards continue in a new epoch, under the same cluster ID
// (PROTOCOL 62). A replica of one of them in an earlier epoch has been replaced.
type AreaTakeover struct {
	Cluster string   `json:"cluster"`
	Name    string   `json:"name"`
	Epoch   uint32   `json:"epoch"`
	Shards  []uint32 `json:"shards"`
}

// DeclareArea returns the record of an area's takeover. A release that does not know areas reads
// it as that of a test copy, which affects no cluster.
func (t Tree) DeclareArea(a AreaTakeover, nowMS int64) Record {
	return Record{Cluster: a.Cluster + "/" + a.Name, Revision: t.nextRevision(), Role: Copy, WrittenMS: nowMS, Area: &a}
}

// AreaOf returns the newest takeover of the area that has a shard, or the zero value.
func (t Tree) AreaOf(cluster string, shard uint32) (newest AreaTakeover) {
	for _, a := range t.areas {
		if a.Cluster == cluster && a.Epoch > newest.Epoch && slices.Contains(a.Shards, shard) {
			newest = a
		}
	}
	return newest
}

// IsAreaEpoch reports whether the takeover of one of a cluster's areas began an epoch.
func (t Tree) IsAreaEpoch(cluster string, epoch uint32) bool {
	return slices.ContainsFunc(t.areas, func(a AreaTakeover) bool { return a.Cluster == cluster && a.Epoch == epoch })
}

// AreaEpoch returns the highest epoch of the takeovers of a cluster's areas, or 0 if there was none.
func (t Tree) AreaEpoch(cluster string) (epoch uint32) {
	for _, a := range t.areas {
		if a.Cluster == cluster {
			epoch = max(epoch, a.Epoch)
		}
	}
	return epoch
}
