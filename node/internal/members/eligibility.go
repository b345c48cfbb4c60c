package members

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/internal/peers"
)

// Eligibility keeps this node from leading a group while a majority of the group's voters
// cannot reach its advertised address (PROTOCOL 32). Raft does not notice that, because a leader
// only uses connections that it dialed. Requiring a majority means that the node only steps
// back when the others can elect a leader without it. Only the reachability
// monitor's goroutine uses it.
type Eligibility struct {
	Node   string
	Groups []*Candidacy
	Log    *slog.Logger
	// blocked are the voters that could not reach this node at the last update.
	blocked []string
}

// Candidacy is this node's part in the elections of a shard or of the registry.
type Candidacy struct {
	Group   uint32
	Members *consensus.Members
	Voters  func() []string
	// Resign transfers leadership, and does nothing on a follower.
	Resign func(context.Context) error
	// retryAt spaces out failed transfers, because requests wait during each.
	retryAt time.Time
}

// OtherVoters returns the nodes that share a group with this node.
func (e *Eligibility) OtherVoters() []string {
	var all []string
	for _, g := range e.Groups {
		all = append(all, g.Voters()...)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(v string) bool { return v == e.Node })
}

// Update applies the monitor's report to every group.
func (e *Eligibility) Update(ctx context.Context, blocked []string) {
	switch {
	case slices.Equal(blocked, e.blocked):
	case len(blocked) > 0:
		e.Log.Warn("voters cannot reach this node's address, and it does not lead while a majority cannot: check its load balancer and firewall", "voters", blocked)
	default:
		e.Log.Info("no voter reports this node's address as unreachable any more")
	}
	e.blocked = blocked
	var transfers sync.WaitGroup
	defer transfers.Wait()
	for _, g := range e.Groups {
		eligible := len(blocked) == 0 || !isMajority(blocked, g.Voters())
		g.Members.SetEligible(eligible)
		if !eligible && !time.Now().Before(g.retryAt) {
			transfers.Go(func() { e.transfer(ctx, g) })
		}
	}
}

func (e *Eligibility) transfer(ctx context.Context, g *Candidacy) {
	ctx, cancel := context.WithTimeout(ctx, peers.TransferTimeout)
	defer cancel()
	if err := g.Resign(ctx); err != nil {
		g.retryAt = time.Now().Add(peers.TransferRetryInterval)
		e.Log.Warn("this node is unreachable but still leads: the transfer will be retried", "group", g.Group, "error", err)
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
