package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/voters"
)

// progressStatusTimeout limits a status request whose result is needed only for a
// progress message.
const progressStatusTimeout = time.Second

// endRightsTimeout outlasts an election, but does not keep an operator waiting during an outage.
const endRightsTimeout = 30 * time.Second

// FindMovedShards says what to do if no replica of a shard responds.
const FindMovedShards = "if shards have moved, update the cluster file with `edgereel cluster login`; otherwise run `edgereel doctor`"

// Group lists the voters of a Raft group after a change. Shard 0 is the release registry.
type Group struct {
	Shard  uint32
	Voters []string
}

// PlanDecommission returns the groups in which a node votes, with the voters that would remain.
// The client needs the scope AllVoters.
func (c *Client) PlanDecommission(node string) (plan []Group, _ error) {
	if err := c.checkComplete(); err != nil {
		return nil, err
	}
	c.warnOfGaps(node)
	for _, group := range c.View().groups() {
		if i := slices.Index(group.GetVoters(), node); i >= 0 {
			plan = append(plan, Group{group.GetShard(), slices.Delete(slices.Clone(group.GetVoters()), i, i+1)})
		}
	}
	return plan, nil
}

// Decommission removes a node from all Raft groups and ends its rights as a voter. It returns
// the groups in which the node voted.
func (c *Client) Decommission(ctx context.Context, node string) (left []Group, _ error) {
	plan, err := c.PlanDecommission(node)
	if err != nil {
		return nil, err
	}
	for _, group := range plan {
		remaining, err := c.changer().Remove(ctx, group.Shard, node)
		if err != nil {
			return nil, fmt.Errorf("remove %s from %s: %w", node, placement.GroupName(group.Shard), err)
		}
		left = append(left, Group{group.Shard, remaining})
	}
	c.expelFromOthers(ctx, node)
	return left, c.endRights(ctx, node)
}

// endRights ends the rights of a voter that has left its groups.
func (c *Client) endRights(ctx context.Context, node string) error {
	ctx, cancel := context.WithTimeout(ctx, endRightsTimeout)
	defer cancel()
	_, err := Ask(ctx, c, (*client.NodeCaller).Revoke, &edgereelv1.RevokeRequest{Node: node, Decommission: true})
	if isFromOlderRelease(err) {
		c.Tell("warning: under this cluster's release, %s keeps a voter's rights until you run `edgereel cluster revoke node %s`", node, node)
	} else if err != nil {
		return fmt.Errorf("%s has left its groups, but may still have a voter's rights; run `edgereel cluster decommission %s` once the release registry has a leader: %w", node, node, err)
	}
	return nil
}

// isFromOlderRelease reports whether a node does not know a request. v0.8.0 lacks some fields. An
// older node may lack the call, and `cluster upgrade` must still reach it to say that it cannot roll.
func isFromOlderRelease(err error) bool {
	return client.CodeOf(err) == "unknown_field" || client.CodeOf(err) == "unknown_procedure"
}

// expelFromOthers removes the node from the Raft groups in which it is not a voter. An
// abandoned join can leave it there as a non-voter. The cluster status does not list
// non-voters, so every such group is tried. A group that does not respond causes a
// warning, not an error.
func (c *Client) expelFromOthers(ctx context.Context, node string) {
	for _, group := range c.View().groups() {
		if slices.Contains(group.GetVoters(), node) {
			continue
		}
		err := errors.New("it has no leader")
		if group.GetLeader() != "" {
			err = c.changer().RemoveNonVoter(ctx, group.GetShard(), node)
		}
		if err != nil {
			c.Tell("could not ask %s whether %s is a non-voting member: %v", placement.GroupName(group.GetShard()), node, err)
		}
	}
}

// Drain prints which Raft groups the node leads and asks it to transfer their leadership.
func (c *Client) Drain(ctx context.Context, node string) error {
	if err := c.survey(ctx, progressStatusTimeout); err != nil {
		return err
	}
	var led []string
	for _, group := range c.View().groups() {
		if group.GetLeader() == node {
			led = append(led, placement.GroupName(group.GetShard()))
		}
	}
	switch {
	case c.Responded() != nil:
		c.Tell("waiting for %s to transfer leadership; no node has reported which groups it leads", node)
	case len(led) > 0:
		c.Tell("waiting for %s to transfer leadership of %s", node, strings.Join(led, ", "))
	default:
		c.Tell("waiting for %s to stop accepting new players; it is not known to lead any group", node)
	}
	return c.Step(ctx, func(n *client.NodeCaller) error { return n.Drain(ctx, node) })
}

// checkComplete returns an error unless the voters of every shard are known.
func (c *Client) checkComplete() error {
	if unseen := c.View().Unseen(); len(unseen) > 0 {
		return fmt.Errorf("the voters of shard %d are unknown, because no replica responded: %s", unseen[0], FindMovedShards)
	}
	return c.Responded()
}

// warnOfGaps warns before a node is removed while other nodes lack history, or the games that replay it.
func (c *Client) warnOfGaps(leaving string) {
	for _, status := range c.View() {
		if leaving == "" || status.GetNode() == leaving {
			continue
		}
		if slices.ContainsFunc(status.GetShards(), func(s *edgereelv1.ShardStatus) bool { return len(s.GetMissing()) > 0 }) {
			c.Tell("warning: %s lacks journal segments; keep the data directory of %s until `edgereel cluster status` lists none as missing or lost", status.GetNode(), leaving)
		}
		if slices.ContainsFunc(status.GetModules(), func(m *edgereelv1.ModuleStatus) bool { return !m.GetLoaded() }) {
			c.Tell("warning: %s lacks games; keep the data directory of %s until `edgereel cluster status --json` shows every module as loaded", status.GetNode(), leaving)
		}
	}
}

// changer returns a voters.Changer that sends membership changes to this cluster and
// retries them until ctx expires.
func (c *Client) changer() voters.Changer {
	return voters.Changer{Cluster: voterCalls{c, map[uint32]uint64{}, Snapshots{}}, Retry: c.pause}
}

// voterCalls implements [voters.Cluster].
type voterCalls struct {
	c *Client
	// acked is the highest index that the new node has acknowledged in each group.
	acked     map[uint32]uint64
	snapshots Snapshots
}

// AddVoter also prints the progress of a node that is catching up.
func (v voterCalls) AddVoter(ctx context.Context, req *edgereelv1.AddVoterRequest) (res *edgereelv1.AddVoterResponse, err error) {
	err = v.c.Step(ctx, func(n *client.NodeCaller) (err error) {
		res, err = n.AddVoterInPlaceOf(ctx, req.GetShard(), req.GetNode(), req.GetReplaces())
		return err
	})
	if res.GetVoter() || res.GetAckedIndex() > v.acked[req.GetShard()] {
		v.acked[req.GetShard()] = res.GetAckedIndex()
		stall.Progress(ctx)
	}
	sizeBytes, remainingBytes := res.GetSnapshotBytes(), res.GetSnapshotRemainingBytes()
	if v.snapshots.Advance(req.GetShard(), req.GetNode(), sizeBytes, remainingBytes) {
		stall.Progress(ctx)
	}
	if sizeBytes > 0 {
		v.c.Tell("%s: %s has received %d%% of a snapshot of %.1f MB", placement.GroupName(req.GetShard()), req.GetNode(), 100*(sizeBytes-remainingBytes)/sizeBytes, float64(sizeBytes)/1e6)
	} else if err == nil && !res.GetVoter() {
		v.c.Tell("%s: %s has replicated %d of %d entries", placement.GroupName(req.GetShard()), req.GetNode(), res.GetAckedIndex(), res.GetLastIndex())
	}
	return res, err
}

func (v voterCalls) RemoveVoter(ctx context.Context, req *edgereelv1.RemoveVoterRequest) (*edgereelv1.RemoveVoterResponse, error) {
	res := &edgereelv1.RemoveVoterResponse{}
	return res, v.c.Step(ctx, func(n *client.NodeCaller) (err error) {
		res.Voters, err = n.RemoveVoter(ctx, req.GetShard(), req.GetNode())
		return err
	})
}
