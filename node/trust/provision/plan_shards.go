package provision

import (
	"fmt"

	"github.com/edgereel/edgereel/wallet"
)

const (
	defaultShardsPerRegion = 4
	// MaxShards is the most shards that a new cluster can have.
	MaxShards = 48
	// A new cluster with at least growsFrom shards, the default for three regions, can grow to
	// growsTo, the largest size in the capacity table.
	growsFrom, growsTo = 3 * defaultShardsPerRegion, 36
)

// DefaultShards returns the number of shards of a new cluster whose plan names none.
func DefaultShards(regions int) int { return min(defaultShardsPerRegion*regions, MaxShards) }

// SlotsPerShard returns the largest share of slots for each of a new cluster's shards
// that leaves half of all slots free. Its results must not change, because a dev cluster
// derives its configuration from them on every start.
func SlotsPerShard(shards int) int { return wallet.Slots / 2 / shards }

// setShards applies a plan file's number of shards, or the default if it has none. It
// returns a problem, or "".
func (p *Plan) setShards(asked *int, regions int) string {
	p.Shards = DefaultShards(regions)
	if asked != nil {
		if *asked < regions || *asked > MaxShards {
			return fmt.Sprintf("is %d; use %d (one for each voting region) to %d, or remove it to get %d", *asked, regions, MaxShards, p.Shards)
		}
		p.Shards = *asked
	}
	p.SlotsPerShard = SlotsPerShard(p.Shards)
	if p.Shards >= growsFrom {
		p.SlotsPerShard = min(p.SlotsPerShard, wallet.Slots/growsTo)
	}
	return ""
}
