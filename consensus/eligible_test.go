package consensus

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/testkit/poll"
)

func TestEligible_IneligibleReplicaOnlyVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1)
		leader := c.start()
		first := c.other(leader.name)
		second := c.other(leader.name, first.name)
		first.group.Members().SetEligible(false)
		second.group.Members().SetEligible(false)
		term := leader.group.Status().Term

		err := leader.group.transport.TimeoutNow(raft.ServerID(first.name), raft.ServerAddress(first.name), strictraft.StandNow(leader.name), &raft.TimeoutNowResponse{})
		if err == nil {
			t.Error("an ineligible replica accepted TimeoutNow")
		}
		settle(time.Second)
		c.crash(leader.name, 0)
		settle(10 * time.Second)
		for _, n := range []*simNode{first, second} {
			if got := n.group.Status().Term; got != term {
				t.Fatalf("%s is in term %d, want no election after term %d", n.name, got, term)
			}
		}

		second.group.Members().SetEligible(true)
		poll.Until(t, "the eligible replica wins with the other's vote", 5*time.Second, second.group.Leads)
	})
}
