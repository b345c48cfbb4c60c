package experiment

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// choose represents each player by their shard, which is drawn from the usable ones.
func choose(seed uint64, count, shards, usable int) ([]uint32, error) {
	random := rand.New(rand.NewPCG(seed, 0))
	return Choose(count, shards, func(_, size int) (players []uint32, _ error) {
		for range size {
			players = append(players, 1+random.Uint32N(uint32(usable)))
		}
		return players, nil
	}, func(shard uint32) uint32 { return shard })
}

func TestChoose(t *testing.T) {
	for _, tc := range []struct{ count, shards int }{{24, 1}, {24, 12}, {48, 48}, {5, 12}} {
		for seed := range uint64(100) {
			players, err := choose(seed, tc.count, tc.shards, tc.shards)
			covered := slices.Compact(slices.Sorted(slices.Values(players)))
			if err != nil || len(players) != tc.count || len(covered) != min(tc.count, tc.shards) {
				t.Fatalf("%+v, seed %d: %v, %v", tc, seed, players, err)
			}
		}
	}
}

func TestChoose_ShardWithoutWallets(t *testing.T) {
	if _, err := choose(1, 24, 12, 11); err == nil || !strings.Contains(err.Error(), "only 11 of 12 shards") {
		t.Errorf("got %v", err)
	}
}
