package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"connectrpc.com/connect/v2"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// longCall bounds calls that walk through a journal.
const longCall = 2 * time.Minute

// NodeCaller asks one chosen node for what its own replica holds, and never
// another one. It belongs to one goroutine.
type NodeCaller struct{ handle }

// Node addresses one node with an operator token.
func (c *Client) Node(name, token string) (*NodeCaller, error) {
	at := c.named(name)
	if at == nil {
		return nil, &Error{Effect: NotApplied, Code: CodeNoNode, Err: fmt.Errorf("no node %q among the client's", name)}
	}
	return &NodeCaller{handle: handle{c: c, token: token, at: at}}, nil
}

// Name is the node's name.
func (n *NodeCaller) Name() string { return n.at.Name }

// Status is what the node knows of the cluster.
func (n *NodeCaller) Status(ctx context.Context) (*edgereelv1.StatusResponse, error) {
	request := &edgereelv1.StatusRequest{}
	return invoke(ctx, &n.handle, operation{kind: "status", pinned: true}, (*node).Status, request)
}

// StatusWithMetrics is Status with the node's metrics. Nodes of v0.2.0 and older refuse it
// with the code unknown_field.
func (n *NodeCaller) StatusWithMetrics(ctx context.Context) (*edgereelv1.StatusResponse, error) {
	request := &edgereelv1.StatusRequest{WithMetrics: true}
	return invoke(ctx, &n.handle, operation{kind: "status", pinned: true, timeout: operateCall}, (*node).Status, request)
}

// AddVoter brings another node one step nearer to voting in a shard; shard 0 is
// the registry of releases. It is repeated until the answer says that it votes.
func (n *NodeCaller) AddVoter(ctx context.Context, shard uint32, voter string) (*edgereelv1.AddVoterResponse, error) {
	request := &edgereelv1.AddVoterRequest{Shard: shard, Node: voter}
	return invoke(ctx, &n.handle, operation{kind: "add_voter", pinned: true, timeout: operateCall}, (*node).AddVoter, request)
}

// RemoveVoter takes a node out of a shard and gives who votes then.
func (n *NodeCaller) RemoveVoter(ctx context.Context, shard uint32, voter string) ([]string, error) {
	request := &edgereelv1.RemoveVoterRequest{Shard: shard, Node: voter}
	found, err := invoke(ctx, &n.handle, operation{kind: "remove_voter", pinned: true, timeout: operateCall}, (*node).RemoveVoter, request)
	return found.GetVoters(), err
}

// Drain has a node give its leaderships away and take no more.
func (n *NodeCaller) Drain(ctx context.Context, name string) error {
	request := &edgereelv1.DrainRequest{Node: name}
	_, err := invoke(ctx, &n.handle, operation{kind: "drain", pinned: true, timeout: operateCall}, (*node).Drain, request)
	return err
}

// operateCall is what one step of an operator may take.
const operateCall = 6 * time.Second

// GetShards tells where the node's replicas stand.
func (n *NodeCaller) GetShards(ctx context.Context) (*edgereelv1.GetShardsResponse, error) {
	request := &edgereelv1.GetShardsRequest{}
	return invoke(ctx, &n.handle, operation{kind: "get_shards", pinned: true}, (*node).GetShards, request)
}

// HashAt is the chain hash after a sequence, from the node's journal.
func (n *NodeCaller) HashAt(ctx context.Context, shard uint32, seq uint64) (string, error) {
	request := &edgereelv1.HashAtRequest{Shard: shard, ShardSeq: seq}
	found, err := invoke(ctx, &n.handle, operation{kind: "hash_at", pinned: true}, (*node).HashAt, request)
	return found.GetShardHash(), err
}

// Replay evaluates the recorded game steps of a range again on the node.
func (n *NodeCaller) Replay(ctx context.Context, shard uint32, fromSeq, toSeq uint64) (*edgereelv1.ReplayResponse, error) {
	request := &edgereelv1.ReplayRequest{Shard: shard, FromSeq: fromSeq, ToSeq: toSeq}
	return invoke(ctx, &n.handle, operation{kind: "replay", pinned: true, timeout: longCall}, (*node).Replay, request)
}

// ReadJournal hands every operation of a range to visit, in order; toSeq 0 is
// the head. It stops with visit's error. A broken stream is an error after the
// entries that arrived: ask again from there.
func (n *NodeCaller) ReadJournal(ctx context.Context, shard uint32, fromSeq, toSeq uint64, visit func(*edgereelv1.JournalEntry) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ctx, info := connect.NewClientContext(ctx)
	info.RequestHeader().Set("Authorization", "Bearer "+n.token)
	fail := func(err error) error {
		p := &progress{attempts: 1, last: classify(err)}
		return p.fail(NotAppliedRetryable)
	}
	stream, err := n.at.ReadJournal(ctx, &edgereelv1.ReadJournalRequest{Shard: shard, FromSeq: fromSeq, ToSeq: toSeq})
	if err != nil {
		return fail(err)
	}
	defer func() { _ = stream.Close() }() // abandoned or at its end already
	for {
		stall := time.AfterFunc(n.c.cfg.Budget, cancel)
		chunk, err := stream.Receive()
		stall.Stop()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fail(err)
		}
		for _, entry := range chunk.GetEntries() {
			if err := visit(entry); err != nil {
				return err
			}
		}
	}
}
