package members

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/keystore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/internal/forward"
	"github.com/edgereel/edgereel/node/internal/meshcall"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/releases"
)

// MethodOperate is the mesh call that brings an operator's call to the node it
// concerns: the leader of a group, or the node to drain.
const MethodOperate = "operate"

// operateTimeout bounds one step of an operator's call.
const operateTimeout = 4 * time.Second

// Service answers those who run the cluster.
type Service struct {
	Config   *config.Config
	Roster   *Roster
	Mesh     meshcall.Mesh
	Releases *releases.Service
	Hold     Hold
	// Build is the version of this binary.
	Build string
	Keys  *keystore.Store
	// Metrics returns this node's metrics in the Prometheus text format.
	Metrics func() (string, error)
	// Drain has this node give its leaderships away.
	DrainSelf func(context.Context) error
	Log       *slog.Logger
}

// AddVoter brings a node one step nearer to voting.
func (c *Service) AddVoter(ctx context.Context, req *edgereelv1.AddVoterRequest) (*edgereelv1.AddVoterResponse, error) {
	return c.At(c.Roster.LeaderOf(req.GetShard())).AddVoter(ctx, req)
}

// RemoveVoter takes a node out of a group.
func (c *Service) RemoveVoter(ctx context.Context, req *edgereelv1.RemoveVoterRequest) (*edgereelv1.RemoveVoterResponse, error) {
	return c.At(c.Roster.LeaderOf(req.GetShard())).RemoveVoter(ctx, req)
}

// Drain drains a node of the cluster.
func (c *Service) Drain(ctx context.Context, req *edgereelv1.DrainRequest) (*edgereelv1.DrainResponse, error) {
	res := &edgereelv1.DrainResponse{}
	return res, c.operateAt(ctx, req.GetNode(), req, res)
}

// operateAt serves a call here or brings it to another node.
func (c *Service) operateAt(ctx context.Context, node string, req, res proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, operateTimeout)
	defer cancel()
	switch node {
	case "":
		return api.Refuse("no_leader", "the group has no leader now")
	case c.Config.Node:
		answer, err := c.operate(ctx, req)
		if err != nil {
			return leader.APIError(err)
		}
		proto.Merge(res, answer)
		return nil
	}
	err := forward.Call(ctx, c.Mesh, node, MethodOperate, &edgereelv1.Forwarded{Procedure: leader.ProcedureOf(req)}, req, res)
	if forward.Answered(err) {
		return err
	}
	c.Log.DebugContext(ctx, "an operator's call was not brought on", "peer", node, "procedure", leader.ProcedureOf(req), "error", err)
	return api.Refuse("unreachable", "node %s did not answer", node)
}

// ServeOperate answers a call that another node brought.
func (c *Service) ServeOperate(ctx context.Context, body []byte) ([]byte, error) {
	requests := map[string]proto.Message{
		"AddVoter": &edgereelv1.AddVoterRequest{}, "RemoveVoter": &edgereelv1.RemoveVoterRequest{}, "Drain": &edgereelv1.DrainRequest{},
	}
	return forward.Server{
		NewRequest: func(procedure string) proto.Message { return requests[procedure] },
		Answer: func(ctx context.Context, _ *edgereelv1.Forwarded, req proto.Message) (proto.Message, error) {
			res, err := c.operate(ctx, req)
			return res, leader.APIError(err)
		},
	}.Serve(ctx, body)
}

// operate does what an operator asked of this very node.
func (c *Service) operate(ctx context.Context, req proto.Message) (proto.Message, error) {
	switch req := req.(type) {
	case *edgereelv1.AddVoterRequest:
		if _, known := c.Roster.Gossip.Member(req.GetNode()); !known {
			return nil, api.Refuse("unknown_node", "no node %q is known", req.GetNode())
		}
		members, voters, err := c.Roster.membersOf(req.GetShard())
		if err != nil {
			return nil, err
		}
		p, err := members.Admit(ctx, req.GetNode())
		if err != nil {
			return nil, err
		}
		return &edgereelv1.AddVoterResponse{Voter: p.Voter, AckedIndex: p.AckedIndex, LastIndex: p.LastIndex, Voters: voters()}, nil
	case *edgereelv1.RemoveVoterRequest:
		members, voters, err := c.Roster.membersOf(req.GetShard())
		if err != nil {
			return nil, err
		}
		if err := members.Expel(ctx, req.GetNode()); err != nil {
			return nil, err
		}
		return &edgereelv1.RemoveVoterResponse{Voters: voters()}, nil
	case *edgereelv1.DrainRequest:
		if err := c.DrainSelf(ctx); err != nil {
			return nil, api.Refuse("not_drained", "%s", err)
		}
		return &edgereelv1.DrainResponse{}, nil
	}
	return nil, fmt.Errorf("no call of operators: %T", req)
}
