package rebalance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/shards/placement"
)

// Method is the mesh call between voters about the placement. Its messages are JSON.
const Method = "placement"

const (
	askTimeout      = 4 * time.Second
	readTimeout     = time.Second
	handOverTimeout = time.Second
	// maxApplyLag is the number of log entries that a replica may still have to apply when
	// it gets a vote.
	maxApplyLag = 256
)

// The operations of Method. Any voter serves the first two. Only a group's leader serves
// the others, and it responds with the committed members.
const (
	opRecord         = "record"
	opReplica        = "replica"
	opMembers        = "members"
	opAddNonVoter    = "add-non-voter"
	opRemoveNonVoter = "remove-non-voter"
	opMoveVote       = "move-vote"
	opHandOver       = "hand-over"
)

type request struct {
	Op    string `json:"op"`
	Group uint32 `json:"group"`
	Node  string `json:"node,omitempty"`
	// From is the voter whose vote moves to Node.
	From string `json:"from,omitempty"`
}

type response struct {
	Error string `json:"error,omitempty"`
	// Leads says whether the node leads the group in the request.
	Leads bool `json:"leads,omitempty"`

	Record *placement.Placement `json:"record,omitempty"`
	// HasRegistry says whether the node has a replica of the registry.
	HasRegistry bool `json:"has_registry,omitempty"`
	// Cached says whether Record is on the node's disk.
	Cached  bool   `json:"cached,omitempty"`
	Waiting string `json:"waiting,omitempty"`

	Voters    []string `json:"voters,omitempty"`
	NonVoters []string `json:"non_voters,omitempty"`
	// Seq is the sequence of the last operation that the replica has applied.
	Seq uint64 `json:"seq,omitempty"`
}

func (r response) votes(node string) bool { return slices.Contains(r.Voters, node) }

func (r response) lists(node string) bool { return r.votes(node) || slices.Contains(r.NonVoters, node) }

// Serve handles Method.
func (s *Service) Serve(ctx context.Context, body []byte) ([]byte, error) {
	var req request
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read the placement request: %w", err)
	}
	res, err := s.ask(ctx, s.node, req)
	if err != nil {
		res.Error = err.Error()
	}
	return json.Marshal(res)
}

// ask sends a request to a node, which may be this one.
func (s *Service) ask(ctx context.Context, node string, req request) (res response, err error) {
	timeout := askTimeout
	if req.Op == opRecord || req.Op == opReplica {
		timeout = readTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if node == s.node {
		return s.respond(ctx, req)
	}
	body, err := json.Marshal(req)
	if err == nil {
		body, err = s.Cluster.Mesh.Call(ctx, node, Method, body)
	}
	if err == nil {
		err = json.Unmarshal(body, &res)
	}
	if err != nil {
		s.Log.DebugContext(ctx, "a placement request failed", "peer", node, "error", err)
		return res, fmt.Errorf("%s does not respond", node)
	}
	if res.Error != "" {
		return res, errors.New(res.Error)
	}
	return res, nil
}

// askLeader sends a request to a group's leader. It tries the voters in turn, because
// gossip takes seconds to report a new leader.
func (s *Service) askLeader(ctx context.Context, req request) (response, error) {
	nodes := s.Cluster.Leaders(req.Group)
	if g := s.now().Group(req.Group); g != nil {
		nodes = slices.Concat(nodes, g.Voters, g.Joining)
	}
	for i, node := range nodes {
		if slices.Index(nodes, node) < i || !s.Cluster.History.Up(node) {
			continue
		}
		if res, err := s.ask(ctx, node, req); err == nil || res.Leads {
			return res, err
		}
	}
	return response{}, fmt.Errorf("%s is changing its leader, or has none", placement.GroupName(req.Group))
}

func (s *Service) respond(ctx context.Context, req request) (res response, err error) {
	r := s.roster.Replicas.Get(req.Group)
	switch {
	case req.Op == opRecord:
		leads, _ := s.roster.Registry.AwaitLead(ctx) // any node may send its record
		s.learn(s.roster.Registry.State().Placement())
		record := s.record.Load()
		return response{
			Record: record, HasRegistry: s.roster.RegistryLog != nil, Cached: record == s.cached.Load(), Leads: leads, Waiting: *s.waiting.Load(),
		}, nil
	case req.Group == 0:
		res, err = s.lead(ctx, req)
		res.Leads, res.Seq = s.roster.Registry.Leads(), s.roster.Registry.State().Seq()
		return res, err
	case r == nil:
		return res, fmt.Errorf("%s has not opened its replica yet", s.node)
	case s.roster.Trouble(req.Group) != "":
		return res, fmt.Errorf("the replica on %s is not working: %s", s.node, s.roster.Trouble(req.Group))
	case req.Op == opReplica:
		st := r.Group.Status()
		if st.AppliedIndex+maxApplyLag < st.LastIndex {
			err = fmt.Errorf("%s has applied %d of %d log entries", s.node, st.AppliedIndex, st.LastIndex)
		}
		return response{Seq: st.Head.Seq}, err
	case req.Op == opHandOver && req.Node != s.node && r.Group.AwaitLead(ctx) == nil:
		ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
		defer cancel()
		return response{Leads: true}, r.Group.GiveTo(ctx, req.Node)
	}
	res, err = s.lead(ctx, req)
	res.Leads, res.Seq = r.Group.Leads(), r.Group.Status().Head.Seq
	return res, err
}

// lead serves a request that needs the group's leader.
func (s *Service) lead(ctx context.Context, req request) (res response, err error) {
	group, _, err := s.roster.MembersOf(req.Group)
	if err != nil {
		return res, err
	}
	switch req.Op {
	case opMembers, opHandOver:
	case opAddNonVoter:
		if err = s.Cluster.CheckVoter(req.Node); err == nil {
			err = group.SetNonVoter(ctx, req.Node, true)
		}
	case opRemoveNonVoter:
		err = group.SetNonVoter(ctx, req.Node, false)
	case opMoveVote:
		err = group.MoveVote(ctx, req.From, req.Node)
	default:
		err = fmt.Errorf("unknown operation %.40q", req.Op)
	}
	if err == nil {
		res.Voters, res.NonVoters, err = group.Committed(ctx)
	}
	return res, err
}
