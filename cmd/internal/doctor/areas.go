package doctor

import (
	"slices"

	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
)

// cutOffAreas reports the areas that reach neither another area nor a leader of the registry.
func (c *cluster) cutOffAreas() {
	for _, a := range c.view.Areas() {
		if a.State != admin.AreaCutOff {
			continue
		}
		says := "it reaches no other area and no leader of the registry, so jackpot awards and changes to the cluster wait, and it learns of no revocation or halt"
		if brands := c.view.SharedBrands(a); len(brands) > 0 {
			says += "; launches, new wallets and blocks fail on both sides for " + admin.BrandNames(brands)
		}
		var led []uint32
		for _, s := range c.view.Shards() {
			if c.view.AreaOf(s.GetLeader()) == a.Area && c.answers(s.GetLeader()) {
				led = append(led, s.GetShard())
			}
		}
		if len(led) > 0 {
			says += "; play continues in " + admin.GroupNames(led)
		}
		c.fail("area "+a.Area, says, "repair its links to the other areas, or start their voters; until then, see docs/operate/areas.md#when-an-area-is-cut-off")
	}
}

// unreachableAreas reports the areas that no responding node reaches. After a recovery, such an
// area's shards can run elsewhere, so it must have one of which no replica responded.
func (c *cluster) unreachableAreas() {
	unseen := c.view.Unseen()
	for _, a := range c.view.Areas() {
		if a.State != admin.AreaUnreachable || !slices.ContainsFunc(a.Shards, func(shard uint32) bool { return slices.Contains(unseen, shard) }) {
			continue
		}
		says := "neither this command nor the responding nodes reach it, so it is down, or cut off and still playing"
		if len(a.Brands) > 0 {
			says += "; the launches, new wallets and blocks of " + admin.BrandNames(a.Brands) + " need it"
		}
		c.fail("area "+a.Area, says, "run doctor in that area; only if it is lost for good, see docs/operate/disasters.md#restore-one-area")
	}
}

// acrossCut reports whether the finding about an area explains that two nodes cannot reach each other.
func (c *cluster) acrossCut(a, b string) bool {
	a, b = c.view.AreaOf(a), c.view.AreaOf(b)
	return a != b && (c.view.IsCutOff(a) || c.view.IsCutOff(b))
}

// areaNotes names the areas whose loss would stop more than their own brands.
func areaNotes(nodes []Node) (notes []finding.Finding) {
	view := View(nodes)
	areas := view.Areas()
	for _, a := range areas {
		inside := slices.DeleteFunc(slices.Clone(view.Registry().GetVoters()), func(node string) bool { return view.AreaOf(node) != a.Area })
		if len(areas) > 1 && 2*len(inside) > len(view.Registry().GetVoters()) {
			notes = append(notes, finding.Warn("area "+a.Area, "it has the registry's quorum, so its loss would stop jackpot awards and changes to the cluster everywhere",
				"add a voter at a third site unless there is one, and run `edgereel cluster rebalance`; see docs/operate/areas.md"))
		}
		if brands := view.SharedBrands(a); len(brands) > 0 {
			notes = append(notes, finding.Warn("area "+a.Area, "its loss would stop launches, new wallets and blocks outside it too, for "+admin.BrandNames(brands),
				"a brand's player directory never moves, so create new brands with --area"))
		}
	}
	return notes
}
