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

// longCall is the timeout for calls that scan a journal.
const longCall = 2 * time.Minute

// NodeCaller sends calls to one specific node and never fails over. It is safe for
// concurrent use.
type NodeCaller struct {
	handle
	at *node
}

// Node returns a NodeCaller for the named node that authenticates with token.
func (c *Client) Node(name, token string) (*NodeCaller, error) {
	at := c.named(name)
	if at == nil {
		return nil, &Error{Effect: NotApplied, Code: CodeNoNode, Err: fmt.Errorf("the client has no node %q", name)}
	}
	return &NodeCaller{handle: handle{c: c, token: token, learned: routing{at: at}}, at: at}, nil
}

// Name returns the node's name.
func (n *NodeCaller) Name() string { return n.at.Name }

// Status returns the node's view of the cluster.
func (n *NodeCaller) Status(ctx context.Context) (*edgereelv1.StatusResponse, error) {
	request := &edgereelv1.StatusRequest{}
	return invoke(ctx, &n.handle, operation{kind: "status", pinned: true}, (*node).Status, request)
}

// StatusWithMetrics is Status with the node's metrics.
func (n *NodeCaller) StatusWithMetrics(ctx context.Context) (*edgereelv1.StatusResponse, error) {
	request := &edgereelv1.StatusRequest{WithMetrics: true}
	return invoke(ctx, &n.handle, operation{kind: "status", pinned: true, timeout: operateCall}, (*node).Status, request)
}

// AddVoter performs the next step of adding a voter to a shard. Shard 0 is the release
// registry. Call it repeatedly until the response reports that the node is a voter.
func (n *NodeCaller) AddVoter(ctx context.Context, shard uint32, voter string) (*edgereelv1.AddVoterResponse, error) {
	return n.AddVoterInPlaceOf(ctx, shard, voter, "")
}

// AddVoterInPlaceOf is like AddVoter, but names the voter that the caller will remove next.
func (n *NodeCaller) AddVoterInPlaceOf(ctx context.Context, shard uint32, voter, replaces string) (*edgereelv1.AddVoterResponse, error) {
	request := &edgereelv1.AddVoterRequest{Shard: shard, Node: voter, Replaces: replaces}
	return invoke(ctx, &n.handle, operation{kind: "add_voter", pinned: true, timeout: operateCall}, (*node).AddVoter, request)
}

// RemoveVoter removes a node from a shard and returns the remaining voters.
func (n *NodeCaller) RemoveVoter(ctx context.Context, shard uint32, voter string) ([]string, error) {
	request := &edgereelv1.RemoveVoterRequest{Shard: shard, Node: voter}
	found, err := invoke(ctx, &n.handle, operation{kind: "remove_voter", pinned: true, timeout: operateCall}, (*node).RemoveVoter, request)
	return found.GetVoters(), err
}

// Drain makes a node transfer leadership of its shards and accept no new leadership.
func (n *NodeCaller) Drain(ctx context.Context, name string) error {
	request := &edgereelv1.DrainRequest{Node: name}
	_, err := invoke(ctx, &n.handle, operation{kind: "drain", pinned: true, timeout: operateCall}, (*node).Drain, request)
	return err
}

// SetGame halts or resumes a game in the shards that the node can reach. It makes one attempt.
func (n *NodeCaller) SetGame(ctx context.Context, request *edgereelv1.SetGameRequest) error {
	op := operation{kind: "set_game", pinned: true, once: true, timeout: operateCall}
	_, err := invoke(ctx, &n.handle, op, (*node).SetGame, request)
	return err
}

// GameStops lists a game's stops in the shards that the node can reach. It makes one attempt.
func (n *NodeCaller) GameStops(ctx context.Context, game string) (*edgereelv1.ListGameStopsResponse, error) {
	op := operation{kind: "list_game_stops", pinned: true, once: true, timeout: operateCall}
	return invoke(ctx, &n.handle, op, (*node).ListGameStops, &edgereelv1.ListGameStopsRequest{Game: game})
}

// operateCall is the timeout for one attempt of an administrative call.
//
// With its two audit events, a block takes 11 round trips between regions, of up to 600 ms each.
const operateCall = 10 * time.Second

// GetShards returns the positions of the node's replicas.
func (n *NodeCaller) GetShards(ctx context.Context) (*edgereelv1.GetShardsResponse, error) {
	request := &edgereelv1.GetShardsRequest{}
	return invoke(ctx, &n.handle, operation{kind: "get_shards", pinned: true}, (*node).GetShards, request)
}

// HashAt returns the chain hash after sequence number seq in the node's journal.
func (n *NodeCaller) HashAt(ctx context.Context, shard uint32, seq uint64) (string, error) {
	request := &edgereelv1.HashAtRequest{Shard: shard, ShardSeq: seq}
	found, err := invoke(ctx, &n.handle, operation{kind: "hash_at", pinned: true}, (*node).HashAt, request)
	return found.GetShardHash(), err
}

// Replay makes the node re-evaluate the recorded game steps in a range.
func (n *NodeCaller) Replay(ctx context.Context, shard uint32, fromSeq, toSeq uint64) (*edgereelv1.ReplayResponse, error) {
	request := &edgereelv1.ReplayRequest{Shard: shard, FromSeq: fromSeq, ToSeq: toSeq}
	return invoke(ctx, &n.handle, operation{kind: "replay", pinned: true, timeout: longCall}, (*node).Replay, request)
}

// ReplayRange is like Replay, but the node reads only the range and the earlier records
// that contextSeqs lists; see ReplayRequest.
func (n *NodeCaller) ReplayRange(ctx context.Context, shard uint32, fromSeq, toSeq uint64, contextSeqs []uint64) (*edgereelv1.ReplayResponse, error) {
	request := &edgereelv1.ReplayRequest{Shard: shard, FromSeq: fromSeq, ToSeq: toSeq, RangeOnly: true, ContextSeqs: contextSeqs}
	return invoke(ctx, &n.handle, operation{kind: "replay", pinned: true, timeout: longCall}, (*node).Replay, request)
}

// ReadJournal calls visit for each operation in a range, in order. If toSeq is 0, it
// reads to the end. It stops if visit returns an error. If the stream breaks, it
// returns an error, and the caller can resume after the last entry visited.
func (n *NodeCaller) ReadJournal(ctx context.Context, shard uint32, fromSeq, toSeq uint64, visit func(*edgereelv1.JournalEntry) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(n.c.cfg.Budget, cancel)
	defer silence.Stop()
	restart := func() { silence.Reset(n.c.cfg.Budget) }
	ctx, info := connect.NewClientContext(context.WithValue(ctx, attemptKey{}, &attempt{receiving: restart}))
	info.RequestHeader().Set("Authorization", "Bearer "+n.currentToken())
	fail := func(err error) error {
		p := &progress{attempts: 1, last: classify(err)}
		return p.fail(NotAppliedRetryable)
	}
	stream, err := n.at.ReadJournal(ctx, &edgereelv1.ReadJournalRequest{Shard: shard, FromSeq: fromSeq, ToSeq: toSeq})
	if err != nil {
		return fail(err)
	}
	defer func() { _ = stream.Close() }() // the stream is finished or abandoned
	for {
		restart()
		chunk, err := stream.Receive()
		silence.Stop() // visit may take any time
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
