package admin

import (
	"context"
	"fmt"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/voters"
)

// Join is a node that [Client.PrepareJoin] has prepared to become a voter.
type Join struct {
	Node string
	// Groups are the Raft groups that it joins.
	Groups []uint32

	path, replaces string
}

// PrepareJoin asks the cluster where the node with the given configuration file may vote, and
// sets "join: true" in that file. shards and replaces are optional. The client needs the scope
// AllVoters.
func (c *Client) PrepareJoin(ctx context.Context, path string, shards []uint32, replaces string) (*Join, error) {
	if err := c.Responded(); err != nil {
		return nil, err
	}
	c.warnOfGaps(replaces)
	cfg, err := config.Read(path)
	if err != nil {
		return nil, err
	}
	if err := c.checkJoiner(path, &cfg); err != nil {
		return nil, err
	}
	j := &Join{Node: cfg.Node, path: path, replaces: replaces}
	candidate := &edgereelv1.VoterCandidate{Node: cfg.Node, Region: cfg.Region, Replaces: replaces, Shards: shards}
	var res *edgereelv1.GetPlacementResponse
	err = c.Step(ctx, func(n *client.NodeCaller) (err error) {
		res, err = n.GetPlacement(ctx, &edgereelv1.GetPlacementRequest{Candidate: candidate})
		return err
	})
	if err != nil {
		return nil, err
	}
	if res.GetPlacement().GetSeq() == 0 {
		return j, j.markConfigured(c.View(), &cfg, shards)
	}
	if err := c.checkComplete(); err != nil { // checkJoiner may have missed a vote
		return nil, err
	}
	if j.Groups = res.GetCandidateGroups(); len(j.Groups) == 0 {
		return nil, fmt.Errorf("no shard lacks a voter in region %s: name one with --shards, and then run `edgereel cluster rebalance`", cfg.Region)
	}
	_, err = config.Join(path, nil, true)
	return j, err
}

// checkJoiner returns an error if the node belongs to another cluster, or if it still has
// votes that an empty data directory would forget.
func (c *Client) checkJoiner(path string, cfg *config.Config) error {
	v, node := c.View(), cfg.Node
	if cluster := v[0].GetCluster(); cfg.Cluster != cluster {
		return fmt.Errorf("%s is for cluster %q, but the nodes belong to cluster %q", path, cfg.Cluster, cluster)
	}
	// Also count an unreachable node as down, because gossip takes a few seconds to
	// notice that a node has exited.
	down := v.Member(node).GetState() != "alive" || slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Name == node && n.Err != nil })
	if votes := v.groupsOf(node); len(votes) > 0 && down {
		return fmt.Errorf("%s still votes (%s) but is down: start it with its existing data, or run `edgereel cluster decommission %s` first",
			node, placement.GroupName(votes[0]), node)
	}
	return nil
}

// markConfigured prepares a join while node.yaml still defines the placement, and so decides
// which replicas the node opens. The node also joins the release registry if its
// configuration lists it as a registry voter, or if it replaces one.
func (j *Join) markConfigured(v View, cfg *config.Config, shards []uint32) error {
	// Check that the configuration lists every running shard. Extra shards in the
	// configuration are allowed, because the cluster status omits a shard if none of
	// its voters responded.
	for _, s := range v.Shards() {
		// Ignore a shard that never ran. A node reports such a shard if its own
		// configuration lists it by mistake.
		ran := s.GetLeader() != "" || s.GetShardSeq() > 0
		if ran && !slices.ContainsFunc(cfg.Shards, func(listed config.Shard) bool { return listed.ID == s.GetShard() }) {
			return fmt.Errorf("%s lacks shard %d: copy the list of shards from a running node", j.path, s.GetShard())
		}
	}
	registry := slices.Contains(cfg.Registry.Voters, j.Node) || slices.Contains(v.Registry().GetVoters(), j.replaces)
	after, err := config.Join(j.path, shards, registry)
	if err != nil {
		return err
	}
	for _, s := range after.Shards {
		if len(shards) == 0 || slices.Contains(shards, s.ID) {
			j.Groups = append(j.Groups, s.ID)
		}
	}
	if registry {
		j.Groups = append(j.Groups, voters.Registry)
	}
	return nil
}

// Join waits until the node is running, and then makes it a voter of one group after another.
// It decommissions the replaced node, unless that keeps a vote.
func (c *Client) Join(ctx context.Context, j *Join) (joined []Group, _ error) {
	for c.View().Member(j.Node).GetState() != "alive" {
		c.Tell("start the node now: edgereel node --config %s", j.path)
		if !wait.For(ctx, stepEvery) {
			return nil, fmt.Errorf("%s was not started; run the command again to continue: %w", j.Node, context.DeadlineExceeded)
		}
		if err := c.survey(ctx, StatusTimeout); err != nil {
			return nil, err
		}
	}
	for _, shard := range j.Groups {
		now, err := c.changer().Add(ctx, shard, j.Node, j.replaces)
		if err != nil {
			return nil, fmt.Errorf("add %s as a voter to %s: %w", j.Node, placement.GroupName(shard), err)
		}
		joined = append(joined, Group{shard, now})
	}
	keepsVote := slices.ContainsFunc(c.View().groupsOf(j.replaces), func(group uint32) bool { return !slices.Contains(j.Groups, group) })
	mayHaveUnseenVotes := c.checkComplete() != nil
	if j.replaces == "" || keepsVote || mayHaveUnseenVotes {
		return joined, nil //nolint:nilerr // the join is done, and only the decommission must wait
	}
	return joined, c.endRights(ctx, j.replaces)
}
