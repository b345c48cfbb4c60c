package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/node/shards/health"
)

const rejoin = "make sure that the right volume is mounted and that it runs on only one host; if it has lost its data or a CA rotation has locked it out, join it again (`edgereel cluster invite --help`)"

// voters reports the running voters that their leaders find unhealthy.
func (c *cluster) voters() {
	for _, u := range c.view.Health().Unhealthy {
		explainedByCut := slices.Equal(u.Shards, []uint32{0}) && c.view.IsCutOff(c.view.AreaOf(u.Node))
		if !c.answers(u.Node) || explainedByCut {
			continue
		}
		lagging, rest := c.splitLag(u)
		if isStall(rest.Problem) {
			rest.Problem = health.Stalled + "; its leader does not report whether it is gaining"
		}
		explained := slices.ContainsFunc(c.view.Status(u.Node).GetShards(), func(s *edgereelv1.ShardStatus) bool { return s.GetTrouble() == rest.Problem })
		if len(rest.Shards) > 0 && !explained {
			c.fail("node "+u.Node, rest.String(), "stop no other voter; "+cmp.Or(c.knownCause(u.Node), "check this one's log and links; "+rejoin))
		}
		if len(lagging.groups) > 0 {
			c.reportLag(u.Node, lagging)
		}
	}
}

// voterLinks reports healthy voters that cannot call each other. Gossip hides that, because it
// reaches a node through the others.
func (c *cluster) voterLinks() {
	broken := map[string]bool{}
	for _, verdict := range c.view.Verdicts() {
		for _, from := range verdict.GetVoters() {
			for _, to := range verdict.GetVoters() {
				if from.GetProblem()+to.GetProblem() == "" && slices.Contains(from.GetUnreached(), to.GetNode()) && !c.hasPathFault(from.GetNode(), to.GetNode()) {
					broken[from.GetNode()+" cannot call "+to.GetNode()] = true
				}
			}
		}
	}
	if len(broken) > 0 {
		c.fail("network", strings.Join(slices.Sorted(maps.Keys(broken)), ", "), "check the route, and allow UDP between them in both directions; `edgereel node check` tests this from a host")
	}
}

// nonVoters reports the running nodes without a vote that cannot serve players.
func (c *cluster) nonVoters() {
	for _, n := range c.nodes {
		if draining, _ := c.view.Draining(n.Name); len(n.Status.GetNotReady()) > 0 && !draining && !c.view.Votes(n.Name) {
			c.fail("node "+n.Name, "it is not ready: "+strings.ReplaceAll(n.Status.GetNotReady()[0], "\n", "; "), "check its log and network; "+rejoin)
		}
	}
}

// regions warns about a region without which a group has no quorum.
func (c *cluster) regions() {
	regions := map[string]bool{}
	for _, status := range c.view {
		regions[status.GetRegion()] = true
	}
	for _, region := range slices.Sorted(maps.Keys(regions)) {
		if groups := c.view.DependsOnRegion(region, ""); len(groups) > 0 {
			c.warn("region "+region, fmt.Sprintf("it has so many votes that its loss would stop %s", admin.GroupNames(groups)),
				"replace one of its voters with a node in another region (`edgereel cluster invite --help`)")
		}
	}
}
