package doctor

import (
	"cmp"
	"fmt"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/node/shards/health"
)

// unappliedEntries is more than a replica holds unapplied while it waits for the network.
const unappliedEntries = 100

// lag is a voter's progress in the groups in which it only has to catch up.
type lag struct {
	groups   []uint32
	progress []*edgereelv1.CatchUp
}

// splitLag separates the groups in which a voter only lags from those with other problems.
func (c *cluster) splitLag(u admin.Unhealthy) (lagging lag, rest admin.Unhealthy) {
	rest.Node = u.Node
	verdicts := c.view.Verdicts()
	for _, group := range u.Shards {
		for _, voter := range verdicts[group].GetVoters() {
			switch {
			case voter.GetNode() != u.Node:
			case voter.GetCatchUp() != nil:
				lagging.groups, lagging.progress = append(lagging.groups, group), append(lagging.progress, voter.GetCatchUp())
			default:
				rest.Shards, rest.Problem = append(rest.Shards, group), cmp.Or(rest.Problem, voter.GetProblem())
			}
		}
	}
	return lagging, rest
}

// reportLag says how far a voter is behind, whether it is gaining, and what holds it back.
func (c *cluster) reportLag(node string, l lag) {
	var behind, received, snapshotBytes, remainingBytes uint64
	for _, p := range l.progress {
		behind, received = behind+p.GetBehindEntries(), received+p.GetReceivedEntries()
		snapshotBytes, remainingBytes = snapshotBytes+p.GetSnapshotBytes(), remainingBytes+p.GetSnapshotRemainingBytes()
	}
	says, goal := fmt.Sprintf("%d entries behind", behind), "have caught up"
	if snapshotBytes > 0 {
		says += fmt.Sprintf(", with %.1f of %.1f MB of snapshots sent", float64(snapshotBytes-remainingBytes)/1e6, float64(snapshotBytes)/1e6)
		goal = "have them"
	}
	do := c.knownCause(node)
	switch trend, remaining := health.Estimate(l.progress...); trend {
	case health.Gaining:
		says += fmt.Sprintf("; it is gaining, and should %s in about %s", goal, remaining)
		do = strings.TrimSuffix("let it catch up without a restart; "+do, "; ")
	case health.NotGaining:
		says += "; it is not gaining"
		if received > min(behind/2, unappliedEntries*uint64(len(l.groups))) || snapshotBytes > 0 && remainingBytes == 0 {
			do = cmp.Or(do, "it has received data that it has not applied, so check its CPU and log, and restart it if this continues")
		}
		do = cmp.Or(do, "the data arrives too slowly, so "+checkLinks)
	case health.Unknown:
		says += "; it is too early to tell whether it is gaining"
		do = cmp.Or(do, "run doctor again in ten seconds")
	}
	c.fail("node "+node, admin.Unhealthy{Node: node, Shards: l.groups, Problem: says}.String(), "stop no other voter; "+do)
}

// knownCause returns advice about a node's disk and links if their measurements are bad, or "".
func (c *cluster) knownCause(node string) string {
	if paths := c.smallMTUs(node); len(paths) > 0 {
		return "packets of full size do not arrive from " + strings.Join(paths, ", ") + ", so " + raiseMTU
	}
	var causes []string
	for _, n := range c.nodes {
		if mean, _ := n.Metrics.mean("edgereel_fsync_seconds"); n.Name == node && mean > slowSync {
			causes = append(causes, "its disk is slow, so look for other processes that write to it")
		}
	}
	if from := c.deadLinksTo(node); len(from) > 0 {
		causes = append(causes, strings.Join(from, ", ")+" cannot call it, although other voters can, so check the route and the firewalls between them")
	}
	if loss := c.lossAt(node); loss != "" {
		causes = append(causes, "its links lose packets ("+loss+"), so "+checkLinks)
	}
	return strings.Join(causes, "; ")
}

// isStall reports whether a replica's trouble is only that it applies nothing.
func isStall(trouble string) bool { return strings.HasPrefix(trouble, health.Stalled) }
