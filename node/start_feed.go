package node

import (
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/internal/feed"
)

func (n *Node) newFeed() *feed.Service {
	cfg := feed.Config{Replicas: map[uint32]*feed.Replica{}, Trouble: n.roster.Trouble, Claims: gateway.ClaimsOf}
	for _, s := range n.cfg.Shards {
		cfg.Shards = append(cfg.Shards, s.ID)
		if r := n.replicas.Get(s.ID); r != nil {
			cfg.Replicas[s.ID] = &feed.Replica{Group: r.Group, Journal: r.Journal}
		}
	}
	return feed.New(cfg)
}
