// Package scale adds voters, moves shards and removes voters through the public API, as an
// administrator would.
package scale

import (
	"context"
	"fmt"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

const (
	callTimeout = 15 * time.Second
	retryEvery  = 100 * time.Millisecond
	person      = "chaos"
)

// Admin calls Nodes in turn. Each method retries until it succeeds or its context is done.
type Admin struct {
	Client *client.Client
	Token  string
	Nodes  []string
}

func (a Admin) retry(ctx context.Context, what string, call func(context.Context, *client.NodeCaller) error) error {
	var last error
	for i := 0; ; i++ {
		node, err := a.Client.Node(a.Nodes[i%len(a.Nodes)], a.Token)
		if err != nil {
			return err
		}
		limited, cancel := context.WithTimeout(ctx, callTimeout)
		err = call(limited, node)
		cancel()
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		if !wait.For(ctx, retryEvery) {
			return fmt.Errorf("%s: %w", what, last)
		}
	}
}

// Join invites a voter without shards, writes its files, calls start, and waits until the
// cluster has admitted it.
func (a Admin) Join(ctx context.Context, host keystore.Host, region, address string, start func() error) error {
	invited := a
	err := a.retry(ctx, "invite "+host.Node, func(ctx context.Context, n *client.NodeCaller) error {
		res, err := n.Invite(ctx, &edgereelv1.InviteRequest{
			Invitation: &edgereelv1.Invitation{Node: host.Node, Region: region, Role: "voter", Address: address}, TtlSeconds: 600, Empty: true, Person: person,
		})
		invited.Token = res.GetToken()
		return err
	})
	if err != nil {
		return err
	}
	err = invited.retry(ctx, "join "+host.Node, func(ctx context.Context, n *client.NodeCaller) error {
		_, err := host.Join(func(req *edgereelv1.JoinRequest) (*edgereelv1.JoinResponse, error) { return n.Join(ctx, req) })
		return err
	})
	if err == nil {
		err = start()
	}
	if err != nil {
		return err
	}
	return a.retry(ctx, "admit "+host.Node, func(ctx context.Context, n *client.NodeCaller) error {
		res, err := n.GetTrust(ctx, &edgereelv1.GetTrustRequest{})
		if len(res.GetInvitations()) > 0 {
			return fmt.Errorf("still invited: %v", res.GetInvitations())
		}
		return err
	})
}

// Rebalance starts the plan that reaches a goal, and returns its ID.
func (a Admin) Rebalance(ctx context.Context, goal *edgereelv1.RebalanceGoal, pause time.Duration) (planID string, err error) {
	err = a.retry(ctx, "start a rebalance", func(ctx context.Context, n *client.NodeCaller) error {
		if planID == "" {
			plan, err := n.PlanRebalance(ctx, &edgereelv1.PlanRebalanceRequest{Goal: goal})
			if err != nil {
				return err
			}
			planID = plan.GetPlanId()
		}
		_, err := n.Rebalance(ctx, &edgereelv1.RebalanceRequest{Goal: goal, PlanId: planID, PauseMs: pause.Milliseconds(), Person: person})
		if client.CodeOf(err) == "stale" {
			planID = ""
		}
		return err
	})
	return planID, err
}

// Await returns the first placement of a plan that meets a condition.
func (a Admin) Await(ctx context.Context, planID string, met func(*edgereelv1.GetPlacementResponse) bool) (p *edgereelv1.GetPlacementResponse, err error) {
	err = a.retry(ctx, "wait for the moves", func(ctx context.Context, n *client.NodeCaller) (err error) {
		if p, err = n.GetPlacement(ctx, &edgereelv1.GetPlacementRequest{}); err == nil && (p.GetPlanId() != planID || !met(p)) {
			err = fmt.Errorf("%d of %d are done, waiting for %q", p.GetMovesDone(), len(p.GetMoves()), p.GetWaitingFor())
		}
		return err
	})
	return p, err
}

// Ended reports whether a plan has no moves left.
func Ended(p *edgereelv1.GetPlacementResponse) bool {
	return int(p.GetMovesDone()) == len(p.GetMoves())
}

// Cancel drops the remaining moves.
func (a Admin) Cancel(ctx context.Context) error {
	return a.retry(ctx, "cancel the rebalance", func(ctx context.Context, n *client.NodeCaller) error {
		_, err := n.CancelRebalance(ctx, &edgereelv1.CancelRebalanceRequest{Person: person})
		return err
	})
}

// Revoke removes a drained voter from the cluster.
func (a Admin) Revoke(ctx context.Context, node string) error {
	return a.retry(ctx, "revoke "+node, func(ctx context.Context, n *client.NodeCaller) error {
		_, err := n.Revoke(ctx, &edgereelv1.RevokeRequest{Node: node, Person: person})
		return err
	})
}
