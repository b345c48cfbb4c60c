package router

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/wallet"
)

// Shard holds the routing information for one wallet shard.
type Shard struct {
	ID uint32
	// Home is the preferred region of the shard's leader.
	Home   string
	Voters []string
}

// SlotMap routes wallets to shards. Each wallet ID falls into one of 256 slots, and
// the map assigns each slot to a shard. Version 1 gives each shard an equal,
// contiguous range of slots in order of shard number.
type SlotMap struct {
	shards []Shard
	// owner and founder index shards. They differ for the slots of added shards.
	owner, founder [wallet.Slots]int
	added          bool
	areas          placement.Areas
	// creating lists the added shards that are not ready for wallets.
	creating []uint32
	// free marks the slots that get no wallets. They do hold player directory entries.
	free [wallet.Slots]bool
	// checksum is a nonzero checksum of the shard IDs and the slots per shard.
	checksum uint32
}

// NewSlotMap spreads the slots over the shards.
func NewSlotMap(shards []Shard) (*SlotMap, error) {
	if len(shards) == 0 || len(shards) > wallet.Slots {
		return nil, fmt.Errorf("slot map: %d shards do not fit %d slots", len(shards), wallet.Slots)
	}
	m := &SlotMap{shards: slices.SortedFunc(slices.Values(shards), func(a, b Shard) int { return int(a.ID) - int(b.ID) })}
	for slot := range m.owner {
		m.owner[slot] = placement.FounderIndex(slot, len(shards))
	}
	m.founder = m.owner
	var ids []byte
	for _, s := range m.shards {
		ids = binary.BigEndian.AppendUint32(ids, s.ID)
	}
	m.checksum = max(1, crc32.ChecksumIEEE(ids))
	return m, nil
}

// WithSlotsPerShard returns a map in which wallets use only the first n slots of each
// shard's range. The others stay free for shards that are added later. If n is 0,
// wallets use all slots.
func (m *SlotMap) WithSlotsPerShard(n int) *SlotMap {
	if n == 0 {
		return m
	}
	limited := *m
	for slot, owner := range m.owner {
		limited.free[slot] = slot >= n && m.owner[slot-n] == owner
	}
	limited.checksum = max(1, crc32.Update(m.checksum, crc32.IEEETable, binary.BigEndian.AppendUint32(nil, uint32(n))))
	return &limited
}

// Free returns the slots that no wallet uses.
func (m *SlotMap) Free() []int {
	var slots []int
	for slot, free := range m.free {
		if free {
			slots = append(slots, slot)
		}
	}
	return slots
}

// Shards lists the shards in order of number.
func (m *SlotMap) Shards() []Shard {
	return slices.DeleteFunc(slices.Clone(m.shards), func(s Shard) bool { return slices.Contains(m.creating, s.ID) })
}

// Of returns the shard that holds the wallets of a slot.
func (m *SlotMap) Of(slot int) Shard { return m.shards[m.owner[slot%wallet.Slots]] }

// Home returns the slots for new wallets that have the given home region.
func (m *SlotMap) Home(region string) []int {
	var slots []int
	for slot, i := range m.owner {
		if m.shards[i].Home == region && !m.free[slot] {
			slots = append(slots, slot)
		}
	}
	return slots
}
