package doctor

import (
	"fmt"
	"maps"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/admin"
)

// cutOffAreas reports the areas that reach neither another area nor a leader of the registry.
func (c *cluster) cutOffAreas() {
	led := map[string][]uint32{}
	for _, status := range c.view {
		if area := c.areaOf(status.GetNode()); c.isCutOff(area) {
			shards := led[area]
			for _, s := range status.GetShards() {
				if s.GetLeader() == status.GetNode() {
					shards = append(shards, s.GetShard())
				}
			}
			led[area] = shards
		}
	}
	for _, area := range slices.Sorted(maps.Keys(led)) {
		says := "it reaches no other area and no leader of the registry, so jackpot awards and changes to the cluster wait, and it learns of no revocation or halt"
		if shards := slices.Compact(slices.Sorted(slices.Values(led[area]))); len(shards) > 0 {
			says += fmt.Sprintf("; play continues in %s", admin.GroupNames(shards))
		}
		c.fail("area "+area, says, "repair its links to the other areas, or start their voters; until then, see docs/operate/areas.md#when-an-area-is-cut-off")
	}
}

func (c *cluster) areaOf(node string) string { return c.view.Member(node).GetArea() }

// isCutOff reports whether some nodes of an area responded, and none of them knows a leader of the
// registry or a live voter elsewhere. An edge may remember a former leader, so its own does not count.
func (c *cluster) isCutOff(area string) (cutOff bool) {
	outside := func(node string) bool { return c.areaOf(node) != area }
	reached := func(m *edgereelv1.Member) bool {
		return m.GetState() == "alive" && slices.Contains(m.GetRoles(), "voter") && outside(m.GetNode())
	}
	if area == "" || !slices.ContainsFunc(c.view.Registry().GetVoters(), outside) {
		return false
	}
	for _, status := range c.view {
		if outside(status.GetNode()) {
			continue
		}
		if status.GetRegistry().GetLeader() != "" && c.view.Votes(status.GetNode()) || slices.ContainsFunc(status.GetMembers(), reached) {
			return false
		}
		cutOff = true
	}
	return cutOff
}

// acrossCut reports whether the finding about an area explains that two nodes cannot reach each other.
func (c *cluster) acrossCut(a, b string) bool {
	return c.areaOf(a) != c.areaOf(b) && (c.isCutOff(c.areaOf(a)) || c.isCutOff(c.areaOf(b)))
}
