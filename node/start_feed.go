package node

import (
	"context"
	"sync"

	"github.com/edgereel/edgereel/node/feed"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/shards/replica"
)

func (n *Node) newFeed() *feed.Service {
	var shared sync.Map // maps each open *replica.Replica to its *feed.Replica
	n.forEachReplica("replicas of the change feed", func(ctx context.Context, r *replica.Replica) {
		shared.Store(r, &feed.Replica{Group: r.Group, Journal: r.Journal})
		<-ctx.Done()
		shared.Delete(r)
	})
	return feed.New(feed.Config{Shards: n.shardIDs, Trouble: n.roster.Trouble, Claims: gateway.ClaimsOf, Replica: func(shard uint32) *feed.Replica {
		found, _ := shared.Load(n.servingReplica(shard))
		r, _ := found.(*feed.Replica)
		return r
	}})
}
