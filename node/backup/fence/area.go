package fence

import (
	"slices"

	"github.com/edgereel/edgereel/node/backup"
)

// This file limits a doubt about a group to the area of that group (PROTOCOL 46).

// areaOf returns "" for the registry, for an unknown shard and for one whose home has no area.
func (f *Fence) areaOf(group uint32) string {
	if f == nil || f.cfg.AreaOf == nil {
		return ""
	}
	return f.cfg.AreaOf(group)
}

// concerns reports whether the loss of an end would stop a group. The shards of an area are on the
// same disks, and hold the same brands' directories. A group without an area concerns all.
func (f *Fence) concerns(end backup.End, group uint32) bool {
	area := f.areaOf(end.Group)
	return area == "" || area == f.areaOf(group)
}

// stops reports whether a missing end stops a group's writes.
func (f *Fence) stops(s State, group uint32) bool {
	for end, level := range s.doubts {
		if level == missing && f.concerns(end, group) {
			return true
		}
	}
	return false
}

// stopsNode reports whether a missing end stops this node's uploads, because it stops a group that
// the node holds.
func (f *Fence) stopsNode(s State) bool {
	if s.Behind == "" {
		return false
	}
	return f.stops(s, backup.Registry) || slices.ContainsFunc(f.cfg.Held(), func(shard uint32) bool { return f.stops(s, shard) })
}

// behindAreas returns the areas that lack an end, or nil if the whole cluster is stopped.
func (f *Fence) behindAreas(s State) (areas []string) {
	for _, end := range s.missing() {
		areas = append(areas, f.areaOf(end.Group))
	}
	if slices.Contains(areas, "") {
		return nil
	}
	slices.Sort(areas)
	return slices.Compact(areas)
}
