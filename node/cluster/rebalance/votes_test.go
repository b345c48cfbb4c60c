package rebalance_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/tier"
)

func (c *cluster) wantQuorumRefused(what string, err error) {
	c.Helper()
	if client.CodeOf(err) != "invalid" || !strings.Contains(err.Error(), "region eu would have 2 of the 3 votes of shard 1") {
		c.Errorf("%s: got %v, want a refusal", what, err)
	}
}

func (c *cluster) groupsFor(node string) []uint32 {
	req := &edgereelv1.GetPlacementRequest{Candidate: &edgereelv1.VoterCandidate{Node: node, Region: node[:2]}}
	return call(c, (*client.NodeCaller).GetPlacement, req).GetCandidateGroups()
}

func (c *cluster) addVoter(node string) {
	c.Helper()
	patience.NoError(c.T, "add "+node, func() error {
		res, err := c.admin().AddVoter(c.Context(), 1, node)
		if err == nil && !res.GetVoter() {
			err = errors.New("it is catching up")
		}
		return err
	})
}

func (c *cluster) removeVoter(node string) {
	c.Helper()
	patience.NoError(c.T, "remove "+node, func() error {
		_, err := c.admin().RemoveVoter(c.Context(), 1, node)
		return err
	})
}

func TestNoRegionGetsAQuorum(t *testing.T) {
	tier.CI(t)
	run(t, 1, func(c *cluster) {
		_, err := c.admin().Invite(c.Context(), &edgereelv1.InviteRequest{
			Invitation: &edgereelv1.Invitation{Node: "eu2", Region: "eu", Role: "voter", Address: c.address("eu2"), Replaces: "ap1"}, TtlSeconds: 600, Person: "sre",
		})
		c.wantQuorumRefused("replacing ap1 before a placement is recorded", err)

		c.join("", "eu2", "ap2")
		c.settle()
		c.removeVoter("ap1")
		if eu, ap := c.groupsFor("eu2"), c.groupsFor("ap2"); len(eu) > 0 || !slices.Equal(ap, []uint32{1}) {
			c.Errorf("beside eu1 and us1, eu2 would join %v and ap2 %v", eu, ap)
		}
		_, err = c.admin().AddVoter(c.Context(), 1, "eu2") // as the command line of v0.3.0 does
		c.wantQuorumRefused("adding eu2", err)
		if shard := c.placement().GetPlacement().GetShards()[0]; len(shard.GetVoters()) != 2 || len(shard.GetJoining()) > 0 {
			c.Errorf("after the refusal, the placement is %v", shard)
		}
		c.addVoter("ap2")

		// A fourth voter is allowed, but only a voter of its own region may then leave.
		c.addVoter("eu2")
		_, err = c.admin().RemoveVoter(c.Context(), 1, "ap2")
		c.wantQuorumRefused("removing ap2", err)
		c.removeVoter("eu1")
		c.wantHeld(map[string]int{"eu2": 1, "us1": 1, "ap2": 1})
	})
}
