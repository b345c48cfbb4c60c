package restore

import (
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestCarryClaimed_TakesTheNewestProtection(t *testing.T) {
	id := wallet.ID{1}
	open := &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id}
	place := func(name string, number uint64, exclusion bool) wallet.Op {
		return &wallet.Block{
			Meta: wallet.Meta{Reason: "r"}, Wallet: id, Key: name, Person: "ann", Number: number,
			Copy: &wallet.BlockRecords{{ID: name, Blocked: wallet.BlockedPlay | wallet.BlockedDeposit, NeedsID: true, SelfExclusion: exclusion}},
		}
	}
	limits := func(value int64, loss [3]int64) *wallet.SetLimits {
		return &wallet.SetLimits{Wallet: id, Key: "l", Restored: &wallet.LimitState{Limits: [4]wallet.Limit{{Value: value}}, LossMinor: loss}}
	}
	s := shardWith(t, wallet.Version, open, place("a", 1, false), limits(900, [3]int64{5, 70, 70}))
	s.newest = shardWith(t, wallet.Version, open, place("a", 1, false), place("b", 2, false), place("c", 3, true), limits(100, [3]int64{40, 60, 60})).state.Shard
	s.Undone = 3
	if err := testRun().carryClaimed(s, claim{wallet: id}); err != nil {
		t.Fatal(err)
	}
	want, _ := s.newest.WalletBlock(id)
	if got, _ := s.state.Shard.WalletBlock(id); !sameBlocks(got, want) || got.Tokens != 3 {
		t.Errorf("the blocks are %+v, want %+v", got, want)
	}
	if got := s.state.Shard.WalletLimits(id); got != *limits(100, [3]int64{40, 70, 70}).Restored {
		t.Errorf("the limits are %+v", got)
	}
}

func TestCarryLimits_PendingValueCannotShedARelatedLimit(t *testing.T) {
	id := wallet.ID{1}
	state := func(l wallet.Limit) *wallet.LimitState { return &wallet.LimitState{Limits: [4]wallet.Limit{l}} }
	removal := wallet.Limit{Value: 100, RequestedMS: 5}
	for theirs, want := range map[wallet.Limit]wallet.Limit{
		{}:           removal,
		{Value: 50}:  {Value: 50},
		{Value: 100}: {Value: 100},
		{Value: 500}: {Value: 100, Pending: 500, RequestedMS: 5},
		{Value: 200, Pending: 300, RequestedMS: 9}: {Value: 100, Pending: 300, RequestedMS: 9},
	} {
		s := shardWith(t, wallet.Version, &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id},
			&wallet.SetLimits{Wallet: id, Key: "l", Restored: state(removal)})
		r := testRun()
		s.newest, r.relatedLimits = s.state.Shard, map[wallet.ID][]wallet.LimitState{id: {*state(theirs)}}
		if err := r.carryLimits(s, id); err != nil {
			t.Fatal(err)
		}
		if got := s.state.Shard.WalletLimits(id).Limits[0]; got != want {
			t.Errorf("with %+v in a related cluster, the limit is %+v, want %+v", theirs, got, want)
		}
	}
}

func TestCarryLimits_KeepsSiblingsAndLossesWithoutALimit(t *testing.T) {
	id := wallet.ID{1}
	open := &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id}
	undone := &wallet.SyncLimits{
		Wallet: id, Restored: &wallet.LimitState{LossMinor: [3]int64{7, 7, 7}, Complete: true, SignOuts: 2},
		Siblings: []wallet.SharedLimits{{Sibling: wallet.Sibling{Wallet: wallet.ID{2}, Currency: "USD", Number: 1, LimitedUntilMS: 1 << 62}}},
	}
	s := shardWith(t, wallet.Version, open)
	s.newest, s.Undone = shardWith(t, wallet.Version, open, undone).state.Shard, 1
	if err := testRun().carryLimits(s, id); err != nil {
		t.Fatal(err)
	}
	v, _ := s.state.Shard.View(id)
	if got := s.state.Shard.WalletLimits(id); got != *undone.Restored || v.Seq != 1 || len(v.Limits) != 1 || v.Limits[0].LimitedIn != "USD" {
		t.Errorf("the wallet is %+v with %+v", v, got)
	}
}
