package members

import (
	"fmt"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/wallet"
)

// describeAreas lists the shards of each area.
func describeAreas(p *placement.Placement) (areas []*edgereelv1.AreaShards) {
	for _, name := range p.Areas.Names() {
		areas = append(areas, &edgereelv1.AreaShards{Area: name, Shards: p.ShardsIn(name)})
	}
	return areas
}

// describeDirectories groups the brands by the shards of their player directories (PROTOCOL 60). If
// only is not empty, it leaves out all other brands.
func describeDirectories(p *placement.Placement, configured []config.Operator, registered []*wallet.Operator, only string) (all []*edgereelv1.PlayerDirectory) {
	var founding []uint32
	for _, s := range p.Shards {
		if !s.Added() {
			founding = append(founding, s.ID)
		}
	}
	byShards := map[string]*edgereelv1.PlayerDirectory{}
	add := func(brand string, shards []uint32) {
		if only != "" && brand != only {
			return
		}
		key := fmt.Sprint(shards)
		if byShards[key] == nil {
			byShards[key] = &edgereelv1.PlayerDirectory{Shards: shards}
			all = append(all, byShards[key])
		}
		byShards[key].Brands = append(byShards[key].Brands, brand)
	}
	for _, o := range registered {
		if area := o.Area(); area != nil {
			add(o.Operator, area.Shards)
		} else {
			add(o.Operator, founding)
		}
	}
	for _, o := range configured {
		if o.Area == "" && !slices.ContainsFunc(registered, func(r *wallet.Operator) bool { return r.Operator == o.ID }) {
			add(o.ID, founding)
		}
	}
	return all
}
