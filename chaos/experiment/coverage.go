package experiment

import (
	"fmt"
	"slices"
)

// This file chooses test players so that every shard has one.
//
// A new wallet gets a random shard of its home region. With 24 players on 12 shards,
// three runs in four would leave a shard without a player, and so would not notice if
// that shard lost operations or never recovered.

// maxBatches is far more than chance requires, so that only a shard that accepts no
// wallets reaches it.
const maxBatches = 50

// Choose returns count players whose wallets are on as many of the shards as possible.
// It calls open for numbered batches of new players until it has enough different
// shards, and drops the surplus players.
func Choose[P any](count, shards int, open func(batch, size int) ([]P, error), shardOf func(P) uint32) ([]P, error) {
	var first, others []P // first has one player per shard
	covered := map[uint32]bool{}
	size := count
	for batch := range maxBatches {
		players, err := open(batch, size)
		if err != nil {
			return nil, err
		}
		for _, p := range players {
			if shard := shardOf(p); covered[shard] {
				others = append(others, p)
			} else {
				first, covered[shard] = append(first, p), true
			}
		}
		if len(first) >= min(count, shards) {
			return slices.Concat(first, others)[:count], nil
		}
		size = 2 * shards
	}
	return nil, fmt.Errorf("%d new wallets reached only %d of %d shards; check the nodes' logs", len(first)+len(others), len(first), shards)
}
