package members

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/peers"
)

// Eligibility keeps this node from leading a group while a majority of the group's
// voters cannot reach the node's advertised address (PROTOCOL 32). Raft does not
// notice an unreachable address, because a leader uses only outgoing connections.
// Requiring a majority ensures that the other voters can elect a leader without this
// node.
//
// A node at one end of a dead link also hands over, but only to a better connected voter. It stays
// eligible, because that voter may fail.
//
// Only the reachability monitor's goroutine uses an Eligibility.
type Eligibility struct {
	Node   string
	Groups []*Candidacy
	// BetterConnected returns the voters that should lead a group because this node has a dead link.
	BetterConnected func(group uint32, voters []string) []string
	Log             *slog.Logger
	// blocked are the voters that could not reach this node at the last update.
	blocked []string
}

// Candidacy controls whether this node may lead one Raft group, which is a shard or
// the registry.
type Candidacy struct {
	Group   uint32
	Members *consensus.Members
	Voters  func() []string
	Leads   func() bool
	// Resign transfers leadership to one of the given voters, or to any if there are none. It does
	// nothing on a follower.
	Resign func(ctx context.Context, to ...string) error
	// retryAt is the earliest time for another leadership transfer. Attempts are
	// spaced out because client requests wait during a transfer.
	retryAt time.Time
}

// SetGroups replaces the groups. Those that stay keep the time of their next transfer.
func (e *Eligibility) SetGroups(groups []*Candidacy) {
	for _, old := range e.Groups {
		if i := slices.IndexFunc(groups, func(g *Candidacy) bool { return g.Members == old.Members }); i >= 0 {
			groups[i] = old
		}
	}
	e.Groups = groups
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

// Update decides which Raft groups this node may lead, and gives up leadership of the
// groups that it may not. blocked lists the voters that cannot reach this node's
// address.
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
		switch {
		case time.Now().Before(g.retryAt):
		case !eligible:
			transfers.Go(func() { e.transfer(ctx, g) })
		case g.Leads():
			if better := e.BetterConnected(g.Group, g.Voters()); len(better) > 0 {
				g.retryAt = time.Now().Add(peers.TransferRetryInterval) // they may decline without an error
				transfers.Go(func() { e.transfer(ctx, g, better...) })
			}
		}
	}
}

func (e *Eligibility) transfer(ctx context.Context, g *Candidacy, to ...string) {
	ctx, cancel := context.WithTimeout(ctx, peers.TransferTimeout)
	defer cancel()
	if err := g.Resign(ctx, to...); err != nil {
		g.retryAt = time.Now().Add(peers.TransferRetryInterval)
		e.Log.Warn("this node is unreachable but still leads: the transfer will be retried", "group", g.Group, "error", err)
	}
}

// isMajority reports whether more than half of the voters are among the given nodes.
func isMajority(nodes, voters []string) bool {
	count := 0
	for _, v := range voters {
		if slices.Contains(nodes, v) {
			count++
		}
	}
	return 2*count > len(voters)
}
