package router

import (
	"slices"
	"testing"
)

func TestSlotMap_FreeSlotsGetNoWalletsAndKeepTheirDirectory(t *testing.T) {
	var shards []Shard
	for count := 1; count <= 48; count++ {
		shards = append(shards, Shard{ID: uint32(count), Home: "eu"})
		full, err := NewSlotMap(shards)
		if err != nil {
			t.Fatal(err)
		}
		m := full.WithSlotsPerShard(128 / count)
		if old := full.WithSlotsPerShard(0); len(old.Free()) != 0 || old.checksum != full.checksum || m.checksum == full.checksum {
			t.Fatalf("%d shards: without a limit, %d slots are free; checksums %x, %x and %x", count, len(old.Free()), full.checksum, old.checksum, m.checksum)
		}
		used, free, perShard := m.Home("eu"), m.Free(), map[uint32]int{}
		for slot := range 256 {
			if m.Of(slot).ID != full.Of(slot).ID || slices.Contains(used, slot) == slices.Contains(free, slot) {
				t.Fatalf("%d shards: slot %d has moved, or is not either used or free", count, slot)
			}
		}
		for _, slot := range used {
			perShard[m.Of(slot).ID]++
		}
		for _, s := range shards {
			if perShard[s.ID] != 128/count {
				t.Fatalf("%d shards: shard %d uses %d slots", count, s.ID, perShard[s.ID])
			}
		}
	}
}
