package fence

import (
	"fmt"
	"slices"
	"time"
)

// This file stops the old hosts of an area that has been restored (PROTOCOL 62). The new hosts have
// the same cluster ID and node names, so only the epoch of a replica tells the two apart.

// AreaEpoch returns the epoch of the latest restore of one of this cluster's areas, or 0.
func (f *Fence) AreaEpoch() uint32 {
	if f == nil {
		return 0
	}
	return f.State().tree.AreaEpoch(f.cfg.Cluster)
}

// isOutdated reports whether this node's replica of a shard is from before a restore of its area.
func (f *Fence) isOutdated(s State, shard uint32) bool {
	if f == nil {
		return false
	}
	want := s.tree.AreaOf(f.cfg.Cluster, shard).Epoch
	if want == 0 {
		return false
	}
	if reached, ok := f.reachedEpochs.Load(shard); ok && reached == want {
		return false
	}
	epoch := f.cfg.Epoch(shard)
	if epoch >= want {
		f.reachedEpochs.Store(shard, want)
	}
	return epoch != 0 && epoch < want
}

// replacedArea returns an error if this node is an old host of a restored area.
func (f *Fence) replacedArea(s State) error {
	if f == nil || s.tree.AreaEpoch(f.cfg.Cluster) == 0 {
		return nil
	}
	held := f.cfg.Held()
	if i := slices.IndexFunc(held, func(shard uint32) bool { return f.isOutdated(s, shard) }); i >= 0 {
		return f.errOutdated(s, held[i])
	}
	return nil
}

func (f *Fence) errOutdated(s State, shard uint32) error {
	return fmt.Errorf("this node is read-only, because area %s has been restored on other disks; stop it, and erase its data once the area has reopened", s.tree.AreaOf(f.cfg.Cluster, shard).Name)
}

// allowLastUploads lets a running old host upload what it has acknowledged, which the restore waits
// for. A host that has not been reading the target may learn of the restore much later, when its
// uploads would overwrite those of the new hosts.
func (f *Fence) allowLastUploads(s *State) {
	if time.Since(s.readAt) < 2*f.cfg.Interval {
		s.uploadUntil = time.Now().Add(max(f.cfg.Interval/2, f.cfg.UploadInterval+f.cfg.Interval/4))
	}
}
