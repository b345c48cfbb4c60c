package placement

import (
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// FounderIndex returns which of a cluster's founding shards, in order of ID, has a slot in its
// range. Stored wallets depend on this rule, so it must not change.
func FounderIndex(slot, founders int) int { return slot * founders / wallet.Slots }

// WalletOwners returns the shard that stores the wallets of each slot. That is the added shard
// that lists the slot, or else the founding shard in whose range it is.
func WalletOwners(founding []uint32, added []Shard) ([]uint32, error) {
	if len(founding) == 0 || len(founding) > wallet.Slots {
		return nil, fmt.Errorf("slot map: %d shards do not fit %d slots", len(founding), wallet.Slots)
	}
	founding = slices.Sorted(slices.Values(founding))
	owners := make([]uint32, wallet.Slots)
	for slot := range owners {
		owners[slot] = founding[FounderIndex(slot, len(founding))]
	}
	for _, s := range added {
		for _, slot := range s.Slots {
			owners[slot] = s.ID
		}
	}
	return owners, nil
}
