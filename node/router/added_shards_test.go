package router

import (
	"slices"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/wallet"
)

func TestSlotMap_AddedShard(t *testing.T) {
	founding, err := NewSlotMap([]Shard{{ID: 1, Home: "eu"}})
	if err != nil {
		t.Fatal(err)
	}
	founding = founding.WithSlotsPerShard(2)
	for _, creating := range []bool{true, false} {
		m := founding.Placed(&placement.Placement{Shards: []placement.Shard{{ID: 1, Home: "us"}, {ID: 2, Home: "sa", Slots: []int{2}, Creating: creating}}})
		if m.Of(2).ID != 2 || m.OfDirectory(2).ID != 1 || !slices.Equal(m.Home("us"), []int{0, 1}) || founding.Of(2).Home != "eu" {
			t.Errorf("slot 2 has its wallets in %v and its directory in %v", m.Of(2), m.OfDirectory(2))
		}
		if (len(m.Home("sa")) == 0) != creating || (len(m.Shards()) == 1) != creating {
			t.Errorf("creating is %t, but the shards are %v and new wallets get the slots %v", creating, m.Shards(), m.Home("sa"))
		}
		added, old := &edgereelv1.DepositRequest{Wallet: wallet.ID{2, 1}.String()}, &edgereelv1.DepositRequest{Wallet: wallet.ID{1, 1}.String()}
		if !m.givenAway(1, added) || m.givenAway(2, added) || m.givenAway(1, old) {
			t.Error("only the founding shard must refuse, and only the added shard's wallets")
		}
	}
}
