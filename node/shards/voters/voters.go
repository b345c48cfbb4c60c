package voters

import (
	"context"
	"errors"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Registry is the number of the registry's Raft group in the cluster API.
const Registry = 0

// optionalTimeout limits a removal whose failure is ignored.
const optionalTimeout = 5 * time.Second

// ErrCatchingUp means that the node receives the group's log but does not vote yet.
var ErrCatchingUp = errors.New("the node has not caught up with the log yet")

// Cluster sends one step of a membership change to the leader of a group.
type Cluster interface {
	AddVoter(context.Context, *edgereelv1.AddVoterRequest) (*edgereelv1.AddVoterResponse, error)
	RemoveVoter(context.Context, *edgereelv1.RemoveVoterRequest) (*edgereelv1.RemoveVoterResponse, error)
}

// Changer changes the members of Raft groups.
type Changer struct {
	Cluster Cluster
	// Retry is called after a step that failed or returned ErrCatchingUp. It either
	// waits and returns nil to have the step repeated, or returns the error that aborts
	// the change. If Retry is nil, each step is tried once.
	Retry func(ctx context.Context, err error) error
}

// Add makes node a voter of a group. If replaces is not empty, Add then removes that node.
// It returns the resulting voters.
func (c Changer) Add(ctx context.Context, group uint32, node, replaces string) (voters []string, err error) {
	err = c.repeat(ctx, func() error {
		res, err := c.Cluster.AddVoter(ctx, &edgereelv1.AddVoterRequest{Shard: group, Node: node, Replaces: replaces})
		if err == nil && !res.GetVoter() {
			return ErrCatchingUp
		}
		voters = res.GetVoters()
		return err
	})
	if err != nil || replaces == "" {
		return voters, err
	}
	return c.Remove(ctx, group, replaces)
}

// Remove removes node from a group and returns the remaining voters.
func (c Changer) Remove(ctx context.Context, group uint32, node string) (voters []string, err error) {
	err = c.repeat(ctx, func() error {
		res, err := c.Cluster.RemoveVoter(ctx, &edgereelv1.RemoveVoterRequest{Shard: group, Node: node})
		voters = res.GetVoters()
		return err
	})
	return voters, err
}

// RemoveNonVoter removes node from a group in which it does not vote. An abandoned
// join may have left the node there as a non-voting member. It tries only once, with a
// short timeout, so that an unavailable group does not delay the node's removal from
// other groups.
func (c Changer) RemoveNonVoter(ctx context.Context, group uint32, node string) error {
	ctx, cancel := context.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	_, err := Changer{Cluster: c.Cluster}.Remove(ctx, group, node)
	return err
}

func (c Changer) repeat(ctx context.Context, step func() error) error {
	for {
		err := step()
		if err == nil || c.Retry == nil {
			return err
		}
		if err := c.Retry(ctx, err); err != nil {
			return err
		}
	}
}
