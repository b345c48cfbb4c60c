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
