package placement

import "testing"

func TestWalletOwners(t *testing.T) {
	owners, err := WalletOwners([]uint32{7, 1, 3}, []Shard{{ID: 1}, {ID: 8, Slots: []int{84, 200}}})
	if err != nil {
		t.Fatal(err)
	}
	for slot, want := range map[int]uint32{0: 1, 84: 8, 85: 1, 86: 3, 170: 3, 171: 7, 200: 8, 255: 7} {
		if owners[slot] != want {
			t.Errorf("slot %d belongs to shard %d, want %d", slot, owners[slot], want)
		}
	}
	if _, err := WalletOwners(nil, nil); err == nil {
		t.Error("a cluster without founding shards was accepted")
	}
}
