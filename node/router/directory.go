package router

import (
	"slices"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/wallet"
)

// Directory locates one operator's player directory (PROTOCOL 60).
type Directory struct {
	slots *SlotMap
	area  *wallet.OperatorArea
}

// Directory returns the player directory of an operator with the given area, which may be nil. The
// error is an API error.
func (m *SlotMap) Directory(area *wallet.OperatorArea) (Directory, error) {
	d := Directory{m, area}
	if area != nil && len(d.Shards()) != len(area.Shards) {
		return d, api.Refuse("not_here", "the node that was asked does not know all shards of area %s yet", area.Name)
	}
	return d, nil
}

// Of returns the shard that holds a slot.
func (d Directory) Of(slot int) Shard {
	if d.area == nil {
		return d.slots.OfDirectory(slot)
	}
	id := d.area.DirectoryShard(slot)
	return d.slots.shards[slices.IndexFunc(d.slots.shards, func(s Shard) bool { return s.ID == id })]
}

// Shards returns the shards that store the operator's blocks, in order of number. They include every
// result of Of. Added shards keep a spare copy only in a cluster without areas, so that a brand never
// comes to depend on an area that is added later.
func (d Directory) Shards() []Shard {
	switch {
	case d.area != nil:
		return slices.DeleteFunc(d.slots.Shards(), func(s Shard) bool { return !slices.Contains(d.area.Shards, s.ID) })
	case d.slots.areas != nil:
		return slices.Clone(d.slots.shards[:d.slots.founder[wallet.Slots-1]+1])
	}
	return d.slots.Shards()
}

// Homes returns the home region of each shard that is in the same area as a part of the directory.
func (d Directory) Homes() (regions []string) {
	near := map[string]bool{}
	for _, s := range d.Shards() {
		near[d.slots.areas[s.Home]] = true
	}
	for _, s := range d.slots.Shards() {
		if near[d.slots.areas[s.Home]] {
			regions = append(regions, s.Home)
		}
	}
	return regions
}

// InArea reports whether the operator was created in an area.
func (d Directory) InArea() bool { return d.area != nil }
