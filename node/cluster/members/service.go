package members

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/history"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// MethodOperate is the mesh call that forwards an administrative request to a group's
// leader, or to the node that is to be drained.
const MethodOperate = "operate"

// operateTimeout limits one administrative request.
const operateTimeout = 4 * time.Second

// Service implements ClusterService, the API for cluster administrators.
type Service struct {
	// Digests returns what this node runs, or nil.
	Digests func() *edgereelv1.NodeDigests
	// DrawAlgorithm returns 0 until the node has read the registry.
	DrawAlgorithm func() gamelogic.Algorithm

	Config   *config.Config
	Roster   *Roster
	Mesh     meshcall.Mesh
	Releases *releases.Service
	Hold     *Hold
	History  *history.Service
	Placer   Placer
	// Build is the version of this binary.
	Build string
	Keys  *keystore.Store
	// Metrics returns this node's metrics in the Prometheus text format.
	Metrics func() (string, error)
	// Load returns the load on a local replica, or nil if it has not been measured.
	Load func(shard uint32) *edgereelv1.ShardLoad
	// Verdict judges a group that this node leads.
	Verdict func(group uint32, voters []string) *edgereelv1.GroupHealth
	// Snapshot returns the size of the snapshot that is being sent to a node, or 0, and how much is left.
	Snapshot func(group uint32, node string) (sizeBytes, remainingBytes uint64)
	// Links describes this node's links to the others.
	Links func() []*edgereelv1.MeshLink
	// NotReady returns the reasons why the readiness probe fails.
	NotReady func() []telemetry.Reason
	// Reinstate gives a decommissioned voter its rights back.
	Reinstate func(ctx context.Context, node string) error
	// DrainSelf transfers all of this node's leaderships.
	DrainSelf func(context.Context) error
	Log       *slog.Logger
}

// AddVoter adds a node to a group as a non-voter, and promotes it once it has caught
// up. The caller repeats the call until the response reports a voter.
func (s *Service) AddVoter(ctx context.Context, req *edgereelv1.AddVoterRequest) (*edgereelv1.AddVoterResponse, error) {
	if err := s.Placer.CheckJoin(ctx, req.GetShard(), req.GetNode(), req.GetReplaces()); err != nil {
		return nil, err
	}
	if err := s.Reinstate(ctx, req.GetNode()); err != nil {
		return nil, err
	}
	if err := s.place(ctx, s.Placer.Joining, req.GetShard(), req.GetNode()); err != nil {
		return nil, err
	}
	step := &edgereelv1.AddVoterRequest{Shard: req.GetShard(), Node: req.GetNode()} // the leader may run a release without replaces
	res, err := s.At(s.Roster.LeaderOf(req.GetShard())).AddVoter(ctx, step)
	if err == nil && res.GetVoter() {
		err = s.place(ctx, s.Placer.Joined, req.GetShard(), req.GetNode())
	}
	return res, err
}

// RemoveVoter removes a node from a group, unless that gives one region the quorum or the
// node has the last copy of a journal segment.
func (s *Service) RemoveVoter(ctx context.Context, req *edgereelv1.RemoveVoterRequest) (*edgereelv1.RemoveVoterResponse, error) {
	if err := s.Placer.CheckRemoval(ctx, req.GetShard(), req.GetNode()); err != nil {
		return nil, err
	}
	return anyRegion{s}.RemoveVoter(ctx, req)
}

// anyRegion removes voters without regard to regions. Nothing may delay the removal of a
// revoked node, and a replacement was checked when the new voter was added.
type anyRegion struct{ *Service }

func (s anyRegion) RemoveVoter(ctx context.Context, req *edgereelv1.RemoveVoterRequest) (*edgereelv1.RemoveVoterResponse, error) {
	if err := s.History.AllowRemoval(ctx, req.GetShard(), req.GetNode()); err != nil {
		return nil, err
	}
	res, err := s.At(s.Roster.LeaderOf(req.GetShard())).RemoveVoter(ctx, req)
	if err == nil {
		err = s.place(ctx, s.Placer.Left, req.GetShard(), req.GetNode())
	}
	return res, err
}

// Drain asks a node to transfer its leaderships and accept no new players.
func (s *Service) Drain(ctx context.Context, req *edgereelv1.DrainRequest) (*edgereelv1.DrainResponse, error) {
	res := &edgereelv1.DrainResponse{}
	return res, s.operateAt(ctx, req.GetNode(), req, res)
}

// operateAt runs a request on the given node, which may be this one.
func (s *Service) operateAt(ctx context.Context, node string, req, res proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, operateTimeout)
	defer cancel()
	switch node {
	case "":
		return api.Refuse("no_leader", "the group has no leader now")
	case s.Config.Node:
		answer, err := s.operate(ctx, req)
		if err != nil {
			return leader.APIError(err)
		}
		proto.Merge(res, answer)
		return nil
	}
	err := meshcall.Call(ctx, s.Mesh, node, MethodOperate, &edgereelv1.Forwarded{Procedure: leader.ProcedureOf(req)}, req, res)
	if meshcall.Answered(err) {
		return err
	}
	s.Log.DebugContext(ctx, "could not forward an administrative request", "peer", node, "procedure", leader.ProcedureOf(req), "error", err)
	return api.Refuse("unreachable", "node %s did not respond", node)
}

// ServeOperate handles MethodOperate.
func (s *Service) ServeOperate(ctx context.Context, body []byte) ([]byte, error) {
	requests := map[string]proto.Message{
		"AddVoter": &edgereelv1.AddVoterRequest{}, "RemoveVoter": &edgereelv1.RemoveVoterRequest{}, "Drain": &edgereelv1.DrainRequest{},
	}
	return meshcall.Server{
		NewRequest: func(procedure string) proto.Message { return requests[procedure] },
		Answer: func(ctx context.Context, _ *edgereelv1.Forwarded, req proto.Message) (proto.Message, error) {
			res, err := s.operate(ctx, req)
			return res, leader.APIError(err)
		},
	}.Serve(ctx, body)
}

// operate runs an administrative request on this node.
func (s *Service) operate(ctx context.Context, req proto.Message) (proto.Message, error) {
	switch req := req.(type) {
	case *edgereelv1.AddVoterRequest:
		if err := s.CheckVoter(req.GetNode()); err != nil {
			return nil, err
		}
		members, voters, err := s.Roster.MembersOf(req.GetShard())
		if err != nil {
			return nil, err
		}
		p, err := members.Admit(ctx, req.GetNode())
		if err != nil {
			return nil, err
		}
		res := &edgereelv1.AddVoterResponse{Voter: p.Voter, AckedIndex: p.AckedIndex, LastIndex: p.LastIndex, Voters: voters()}
		res.SnapshotBytes, res.SnapshotRemainingBytes = s.Snapshot(req.GetShard(), req.GetNode())
		return res, nil
	case *edgereelv1.RemoveVoterRequest:
		members, voters, err := s.Roster.MembersOf(req.GetShard())
		if err != nil {
			return nil, err
		}
		if err := members.Expel(ctx, req.GetNode()); err != nil {
			return nil, err
		}
		return &edgereelv1.RemoveVoterResponse{Voters: voters()}, nil
	case *edgereelv1.DrainRequest:
		if err := s.DrainSelf(ctx); err != nil {
			return nil, api.Refuse("not_drained", "%s", err)
		}
		return &edgereelv1.DrainResponse{}, nil
	}
	return nil, fmt.Errorf("not an administrative request: %T", req)
}
