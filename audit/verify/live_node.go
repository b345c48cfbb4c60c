package verify

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// liveNode is a running node. Shards are verified concurrently, but a [client.NodeCaller] is
// not safe for concurrent use, so each call gets its own.
type liveNode struct {
	client      *client.Client
	name, token string
}

var _ rangeReplayer = liveNode{}

func (n liveNode) Name() string { return n.name }

func (n liveNode) caller() *client.NodeCaller {
	caller, _ := n.client.Node(n.name, n.token) // Config.nodes has checked the name
	return caller
}

func (n liveNode) GetShards(ctx context.Context) (*edgereelv1.GetShardsResponse, error) {
	return n.caller().GetShards(ctx)
}

func (n liveNode) ReadJournal(ctx context.Context, shard uint32, fromSeq, toSeq uint64, visit func(*edgereelv1.JournalEntry) error) error {
	return n.caller().ReadJournal(ctx, shard, fromSeq, toSeq, visit)
}

func (n liveNode) Replay(ctx context.Context, shard uint32, fromSeq, toSeq uint64) (*edgereelv1.ReplayResponse, error) {
	return n.caller().Replay(ctx, shard, fromSeq, toSeq)
}

func (n liveNode) ReplayRange(ctx context.Context, shard uint32, fromSeq, toSeq uint64, contextSeqs []uint64) (*edgereelv1.ReplayResponse, error) {
	return n.caller().ReplayRange(ctx, shard, fromSeq, toSeq, contextSeqs)
}
