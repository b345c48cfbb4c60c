package reconcile

import (
	"context"
	"fmt"
	"iter"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Feed is the part of a client's feed that a comparison needs.
type Feed interface {
	Shards(ctx context.Context) ([]uint32, error)
	Follow(ctx context.Context, request *edgereelv1.FollowRequest) iter.Seq2[*edgereelv1.FollowResponse, error]
}

// Directory knows the players of wallets.
type Directory interface {
	CheckPlayers(ctx context.Context, request *edgereelv1.CheckPlayersRequest) (*edgereelv1.CheckPlayersResponse, error)
}

// AddLedger reads the period from every shard, and then whatever else the file's rows need.
func (c *Comparison) AddLedger(ctx context.Context, feed Feed, directory Directory) error {
	ids, err := feed.Shards(ctx)
	if err != nil {
		return fmt.Errorf("list the shards: %w", err)
	}
	shards := make([]*shardReader, len(ids))
	for i, id := range ids {
		shards[i] = &shardReader{Comparison: c, feed: feed, id: id, covered: nothing}
		if err := shards[i].read(ctx, span{c.period.FromMS, c.period.ToMS}); err != nil {
			return err
		}
	}
	if err := c.search(ctx, shards); err != nil {
		return err
	}
	return c.checkPlayers(ctx, directory)
}
