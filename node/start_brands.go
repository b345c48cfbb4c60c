package node

import "github.com/edgereel/edgereel/node/internal/brands"

// startBrands starts copying the profiles of operators from the registry to the shards.
func (n *Node) startBrands() *brands.Store {
	store := &brands.Store{Node: n.cfg.Node, Registry: n.registry, Configured: n.cfg.Operators, Now: n.now, Log: n.log}
	for _, s := range n.cfg.Votes() {
		store.Shards = append(store.Shards, n.replicas.Get(s.ID).Group)
	}
	n.runUntilClose("operator profiles", store.Run)
	return store
}
