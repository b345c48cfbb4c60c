package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/membership"
)

// methodOperate is the mesh call that brings an operator's call to the node it
// concerns: the leader of a group, or the node to drain.
const methodOperate = "operate"

// operateTimeout bounds one step of an operator's call.
const operateTimeout = 4 * time.Second

// AddVoter brings a node one step nearer to voting.
func (n *Node) AddVoter(ctx context.Context, req *edgereelv1.AddVoterRequest) (*edgereelv1.AddVoterResponse, error) {
	res := &edgereelv1.AddVoterResponse{}
	return res, n.operateAt(ctx, n.leaderOf(req.GetShard()), "AddVoter", req, res)
}

// RemoveVoter takes a node out of a group.
func (n *Node) RemoveVoter(ctx context.Context, req *edgereelv1.RemoveVoterRequest) (*edgereelv1.RemoveVoterResponse, error) {
	res := &edgereelv1.RemoveVoterResponse{}
	return res, n.operateAt(ctx, n.leaderOf(req.GetShard()), "RemoveVoter", req, res)
}

// drainNode has this node give its leaderships away. It goes on serving and voting, so
// that nothing is lost if it is not stopped after all.
func (n *Node) drainNode(ctx context.Context) error {
	n.tel.Health.Draining()
	// Players of a stream leave first: what they still sent is answered.
	n.streams.Drain()
	err := n.members.UpdateMeta(func(s *membership.Status) { s.Draining = true })
	// All shards at once: one that finds no heir must not hold up the others.
	drained := make(chan error, len(n.replicas)+1)
	n.wg.Go(func() { drained <- n.resignRegistry(ctx) })
	for _, r := range n.replicas {
		n.wg.Go(func() { drained <- r.group.Drain(ctx) })
	}
	for range len(n.replicas) + 1 {
		err = joinErr(err, <-drained)
	}
	return err
}

// operated is the node's ClusterService, whose Drain is an operator's call;
// Node.Drain is the stop of this process.
type operated struct{ *Node }

// Drain drains a node of the cluster.
func (n operated) Drain(ctx context.Context, req *edgereelv1.DrainRequest) (*edgereelv1.DrainResponse, error) {
	res := &edgereelv1.DrainResponse{}
	return res, n.operateAt(ctx, req.GetNode(), "Drain", req, res)
}

// leaderOf is the node that leads a group as far as this one knows, "" for none.
func (n *Node) leaderOf(shard uint32) string {
	if shard == 0 {
		return n.registry.Leader()
	}
	if r := n.replicas[shard]; r != nil {
		if at := r.group.Leader(); at != "" {
			return at
		}
	}
	return n.gossipedLeader(shard)
}

// operateAt serves a call here or brings it to another node.
func (n *Node) operateAt(ctx context.Context, node, procedure string, req, res proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, operateTimeout)
	defer cancel()
	switch node {
	case "":
		return api.Refuse("no_leader", "the group has no leader now")
	case n.cfg.Node:
		answer, err := n.operate(ctx, req)
		if err != nil {
			return leader.APIError(err)
		}
		proto.Merge(res, answer)
		return nil
	}
	body, err := proto.Marshal(req)
	if err != nil {
		return fmt.Errorf("encode %s: %w", procedure, err)
	}
	var reply edgereelv1.ForwardedReply
	if err := n.peers.call(ctx, node, methodOperate, &edgereelv1.Forwarded{Version: peerVersion, Procedure: procedure, Request: body}, &reply); err != nil {
		n.log.DebugContext(ctx, "an operator's call was not brought on", "to", node, "procedure", procedure, "error", err)
		return api.Refuse("unreachable", "node %s did not answer", node)
	}
	if e := reply.GetError(); e != nil {
		return api.FromForwarded(e)
	}
	if err := proto.Unmarshal(reply.GetResponse(), res); err != nil {
		return fmt.Errorf("read the answer of %s: %w", node, err)
	}
	return nil
}

// serveOperate answers a call that another node brought.
func (n *Node) serveOperate(ctx context.Context, body []byte) ([]byte, error) {
	var f edgereelv1.Forwarded
	if err := proto.Unmarshal(body, &f); err != nil {
		return nil, fmt.Errorf("read an operator's call: %w", err)
	}
	requests := map[string]proto.Message{
		"AddVoter": &edgereelv1.AddVoterRequest{}, "RemoveVoter": &edgereelv1.RemoveVoterRequest{}, "Drain": &edgereelv1.DrainRequest{},
	}
	reply := &edgereelv1.ForwardedReply{Version: peerVersion}
	req := requests[f.GetProcedure()]
	if req == nil || f.GetVersion() != peerVersion {
		return nil, fmt.Errorf("this node does not know %q in version %d", f.GetProcedure(), f.GetVersion())
	}
	err := proto.Unmarshal(f.GetRequest(), req)
	var res proto.Message
	if err == nil {
		res, err = n.operate(ctx, req)
	}
	if err == nil {
		reply.Response, err = proto.Marshal(res)
	}
	if err != nil {
		reply.Error = api.ToForwarded(leader.APIError(err), "")
	}
	return proto.Marshal(reply)
}

// operate does what an operator asked of this very node.
func (n *Node) operate(ctx context.Context, req proto.Message) (proto.Message, error) {
	switch req := req.(type) {
	case *edgereelv1.AddVoterRequest:
		if _, known := n.members.Member(req.GetNode()); !known {
			return nil, api.Refuse("unknown_node", "no node %q is known", req.GetNode())
		}
		members, voters, err := n.membersOf(req.GetShard())
		if err != nil {
			return nil, err
		}
		p, err := members.Admit(ctx, req.GetNode())
		if err != nil {
			return nil, err
		}
		return &edgereelv1.AddVoterResponse{Voter: p.Voter, AckedIndex: p.AckedIndex, LastIndex: p.LastIndex, Voters: voters()}, nil
	case *edgereelv1.RemoveVoterRequest:
		members, voters, err := n.membersOf(req.GetShard())
		if err != nil {
			return nil, err
		}
		if err := members.Expel(ctx, req.GetNode()); err != nil {
			return nil, err
		}
		return &edgereelv1.RemoveVoterResponse{Voters: voters()}, nil
	case *edgereelv1.DrainRequest:
		if err := n.drainNode(ctx); err != nil {
			return nil, api.Refuse("not_drained", "%s", err)
		}
		return &edgereelv1.DrainResponse{}, nil
	}
	return nil, fmt.Errorf("no call of operators: %T", req)
}

func (n *Node) membersOf(shard uint32) (*consensus.Members, func() []string, error) {
	switch r := n.replicas[shard]; {
	case shard == 0 && n.registryLog != nil:
		return n.registryLog.Members(), n.registryLog.Voters, nil
	case r != nil:
		return r.group.Members(), r.group.Voters, nil
	}
	return nil, nil, api.Refuse("not_leader", "this node has no replica of the group")
}

// votersOf lists who votes in a shard: by this node's replica, or else the nodes
// that say they keep one, or else those of the configuration.
func (n *Node) votersOf(shard uint32, configured []string) []string {
	if r := n.replicas[shard]; r != nil && !n.isOut(shard) {
		if voters := r.group.Voters(); len(voters) > 0 {
			return voters
		}
	}
	var keepers []string
	for _, m := range n.members.Members() {
		if m.State == membership.StateAlive && slices.Contains(m.Keeps, shard) {
			keepers = append(keepers, m.Node)
		}
	}
	if len(keepers) > 0 {
		return keepers
	}
	return configured
}

// registryVoters lists who votes in the registry as far as this node knows.
func (n *Node) registryVoters() []string {
	if n.registryLog != nil {
		if voters := n.registryLog.Voters(); len(voters) > 0 {
			return voters
		}
	}
	return n.cfg.Registry.Voters
}

var errNoAddress = errors.New("it is in no address book and not alive")

// resolve finds the mesh address of a node.
func (n *Node) resolve(node string) (string, error) {
	var seen membership.Member
	if n.members != nil {
		seen, _ = n.members.Member(node)
	}
	listed, _ := n.cfg.Peer(node)
	if at := meshAddress(seen, listed); at != "" {
		return at, nil
	}
	return "", fmt.Errorf("find node %q: %w", node, errNoAddress)
}

// meshAddress is where gossip sees a node alive, because it may have moved since the
// address book was written; then that of the book, then the last one known.
func meshAddress(seen membership.Member, listed config.Peer) string {
	if seen.State == membership.StateAlive && seen.Mesh != "" {
		return seen.Mesh
	}
	return cmp.Or(listed.Mesh, seen.Mesh)
}
