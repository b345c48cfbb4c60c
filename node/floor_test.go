package node_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

// awaitVersion waits until the first two voters of the first shard have a ready leader, and checks its version.
func (p *pods) awaitVersion(t *testing.T, want uint8) {
	t.Helper()
	var leader *consensus.Group
	poll.Until(t, "a ready leader", time.Minute, func() bool {
		return slices.ContainsFunc(p.nodes[:2], func(n *node.Node) bool { leader = n.Group(1); return leader.Leads() })
	})
	if got := leader.Status().Head.Version; got != want {
		t.Fatalf("the leader is ready at version %d, want %d", got, want)
	}
}

func (p *pods) awaitNewestRules(t *testing.T) {
	t.Helper()
	poll.Until(t, "the newest rules", time.Minute, func() bool {
		return !slices.ContainsFunc(p.nodes, func(n *node.Node) bool {
			return n.Group(1).Status().Head.Version < wallet.Version || !n.Registry().State().Activated()
		})
	})
}

func TestFloor_NoHoldKeepsAClusterBelowIt(t *testing.T) {
	withPods(t, 3, func(t *testing.T, p *pods) {
		hold := filepath.Join(p.configs[2].Data, "upgrade.held")
		must(t, os.MkdirAll(filepath.Dir(hold), 0o700))
		must(t, os.WriteFile(hold, nil, 0o600))
		p.start(t, 0, 1, 2)
		<-time.After(time.Minute) // far longer than an activation takes
		p.awaitVersion(t, wallet.MinVersion)
		p.expectFloorRules(t)
		must(t, os.Remove(hold))
		p.awaitNewestRules(t)
	})
}

func (p *pods) expectFloorRules(t *testing.T) {
	t.Helper()
	for _, n := range p.nodes[:2] {
		if got := n.Registry().State().Rules(); got != registry.MinRules {
			t.Fatalf("the registry has rules %d", got)
		}
	}
}

func TestFloor_AFounderThatFallsSilentCausesNoOutage(t *testing.T) {
	withPods(t, 3, func(t *testing.T, p *pods) {
		p.start(t, 0, 1, 2)
		// A new group elects nobody until it has heard from every voter.
		poll.Schedule{Limit: time.Minute, Interval: time.Millisecond}.Until(t, "an election", func() bool {
			return slices.ContainsFunc(p.nodes, func(n *node.Node) bool { return n.Group(1).Status().Term > 1 })
		})
		p.network.Isolate(p.configs[2].Node)
		p.awaitVersion(t, wallet.MinVersion)
		p.network.Rejoin(p.configs[2].Node)
		nodes.AwaitReady(t, p.nodes...)
		p.awaitNewestRules(t)
	})
}
