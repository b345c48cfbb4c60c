package node

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/reach"
)

// eligibility keeps this node from leading a group while a majority of the group's voters
// cannot reach its advertised address (PROTOCOL 32). Raft does not notice that, because a leader
// only uses connections that it dialed. Requiring a majority means that the node only steps
// back when the others can elect a leader without it. The monitor's goroutine owns it.
type eligibility struct {
	node   string
	groups []*candidacy
	log    *slog.Logger
	// blocked are the voters that could not reach this node at the last update.
	blocked []string
}

// candidacy is this node's part in the elections of a shard or of the registry.
type candidacy struct {
	group   uint32
	members *consensus.Members
	voters  func() []string
	// resign transfers leadership, and does nothing on a follower.
	resign func(context.Context) error
	// retryAt spaces out failed transfers, because requests wait during each.
	retryAt time.Time
}

func (n *Node) startEligibility() error {
	e := &eligibility{node: n.cfg.Node, log: n.log}
	for _, s := range n.cfg.Votes() {
		g := n.replicas[s.ID].group
		e.groups = append(e.groups, &candidacy{group: s.ID, members: g.Members(), voters: g.Voters, resign: g.GiveAway})
	}
	if g := n.registryLog; g != nil {
		e.groups = append(e.groups, &candidacy{group: registryGroup, members: g.Members(), voters: g.Voters, resign: n.resignRegistry})
	}
	if len(e.groups) > 0 {
		n.runUntilClose("reachability monitor", reach.Monitor{
			Calls: n.rpc, Peers: e.otherVoters, InboundPackets: n.mesh.InboundPackets, Interval: n.opts.MeshIdle / 4, Report: e.update,
		}.Run)
	}
	return nil
}

func (e *eligibility) otherVoters() []string {
	var all []string
	for _, g := range e.groups {
		all = append(all, g.voters()...)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(v string) bool { return v == e.node })
}

// update applies the monitor's report to every group.
func (e *eligibility) update(ctx context.Context, blocked []string) {
	switch {
	case slices.Equal(blocked, e.blocked):
	case len(blocked) > 0:
		e.log.Warn("voters cannot reach this node's address, and it does not lead while a majority cannot: check its load balancer and firewall", "voters", blocked)
	default:
		e.log.Info("no voter reports this node's address as unreachable any more")
	}
	e.blocked = blocked
	var transfers sync.WaitGroup
	defer transfers.Wait()
	for _, g := range e.groups {
		eligible := len(blocked) == 0 || !isMajority(blocked, g.voters())
		g.members.SetEligible(eligible)
		if !eligible && !time.Now().Before(g.retryAt) {
			transfers.Go(func() { e.resign(ctx, g) })
		}
	}
}

func (e *eligibility) resign(ctx context.Context, g *candidacy) {
	ctx, cancel := context.WithTimeout(ctx, giveWayTimeout)
	defer cancel()
	if err := g.resign(ctx); err != nil {
		g.retryAt = time.Now().Add(resignEvery)
		e.log.Warn("this node is unreachable but still leads: the transfer will be retried", "group", g.group, "error", err)
	}
}

// isMajority reports whether nodes include more than half of voters.
func isMajority(nodes, voters []string) bool {
	count := 0
	for _, v := range voters {
		if slices.Contains(nodes, v) {
			count++
		}
	}
	return 2*count > len(voters)
}
