package shardsettings_test

import (
	"slices"
	"testing"

	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/testkit/samplesettings"
	"github.com/edgereel/edgereel/wallet"
)

func TestLostClaims(t *testing.T) {
	lookup, first, second := wallet.Hash{0, 1}, wallet.ID{1}, wallet.ID{2}
	open := func(id wallet.ID) wallet.Op {
		return &wallet.OpenWallet{Operator: "shop", Currency: "EUR", Wallet: id, Entry: &wallet.EntryCopy{Lookup: lookup, Identity: id[:]}}
	}
	claim := &wallet.Claim{Operator: "shop", Currency: "EUR", Wallet: first, Lookup: lookup}
	closing, erase := &wallet.CloseWallet{Wallet: first, Restored: true}, &wallet.Erase{Wallet: first, Lookup: lookup}
	for name, c := range map[string]struct {
		directory, home []wallet.Op
		want            wallet.ID
	}{
		"nothing is lost":                     {[]wallet.Op{claim}, []wallet.Op{open(first)}, first},
		"the claim is lost":                   {nil, []wallet.Op{open(first)}, first},
		"the claim and its erasure are lost":  {nil, []wallet.Op{open(first), closing}, wallet.ID{}},
		"the wallet has lost its closing":     {[]wallet.Op{claim, erase}, []wallet.Op{open(first)}, wallet.ID{}},
		"an erased player's return is lost":   {[]wallet.Op{claim}, []wallet.Op{open(first), closing, open(second)}, second},
		"another wallet has taken the player": {[]wallet.Op{claim}, []wallet.Op{open(first), open(second)}, first},
	} {
		directory, home := samplesettings.Shard(t), samplesettings.Shard(t)
		samplesettings.Apply(t, directory, append([]wallet.Op{&wallet.Operator{Operator: "shop"}}, c.directory...)...)
		samplesettings.Apply(t, home, append([]wallet.Op{&wallet.Operator{Operator: "shop"}}, c.home...)...)
		states := []*wallet.Shard{directory, home}
		erasures, err := shardsettings.FindErasures(states, states)
		if err != nil {
			t.Fatal(err)
		}
		lost := shardsettings.LostClaims(map[uint32]*wallet.Shard{1: directory, 2: home}, []uint32{1})
		ops, err := shardsettings.Missing(directory, shardsettings.Settings{Erasures: erasures[directory], Claims: lost[1]}, wallet.Meta{})
		samplesettings.Apply(t, directory, ops...)
		if got, _ := directory.Claimed(lookup); got != c.want || err != nil || len(lost[2]) != 0 {
			t.Errorf("%s: the player has the wallet %s, want %s: %v", name, got, c.want, err)
		}
	}
}

func TestFindErasures_CoverThePlayersOtherWallets(t *testing.T) {
	const erasedMS = 1_800_000_000_000
	euros, dollars := wallet.ID{1}, wallet.ID{2}
	shardAt := func(timeMS int64, id wallet.ID, ops ...wallet.Op) *wallet.Shard {
		sh := samplesettings.Shard(t)
		samplesettings.Apply(t, sh, append([]wallet.Op{
			&wallet.Clock{Meta: wallet.Meta{Reason: "test"}, ReadingsMS: []int64{timeMS}}, &wallet.Operator{Operator: "shop"},
			&wallet.OpenWallet{Operator: "shop", Currency: "EUR", Wallet: id, Entry: &wallet.EntryCopy{Lookup: wallet.Hash{0, id[0]}}},
		}, ops...)...)
		return sh
	}
	link := &wallet.SyncLimits{Wallet: euros, Siblings: []wallet.SharedLimits{{Sibling: wallet.Sibling{Wallet: dollars, Currency: "USD"}}}}
	// Only a third shard has a trace of the erasure.
	unlink := []wallet.Op{&wallet.Claim{Operator: "shop", Currency: "EUR", Wallet: euros, Lookup: wallet.Hash{9}}, &wallet.Erase{Wallet: euros, Lookup: wallet.Hash{9}}}
	unlinking := shardAt(erasedMS, wallet.ID{3}, unlink...)
	early := []*wallet.Shard{shardAt(erasedMS-1, euros, link), shardAt(erasedMS-1, dollars), unlinking}
	if found, err := shardsettings.FindErasures(early, early); err != nil || len(found[early[0]].Wallets) != 1 || len(found[early[1]].Wallets) != 1 || len(found[unlinking].Wallets) != 0 {
		t.Errorf("an unlinked wallet and its sibling must be closed: %v, %v", found, err)
	}

	erasing := shardAt(erasedMS, euros, link, &wallet.CloseWallet{Meta: wallet.Meta{Actor: "ann"}, Wallet: euros, Approver: "ben"})
	erasing, err := wallet.Restore(erasing.Snapshot())
	if err != nil {
		t.Fatal(err)
	}
	unlinking, err = wallet.Restore(shardAt(erasedMS+20, wallet.ID{3}, unlink...).Snapshot())
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		endMS  int64
		states []*wallet.Shard
		erased bool
	}{
		"before the closing":                      {erasedMS - 1, []*wallet.Shard{erasing}, true},
		"a deposit overtook the erasure":          {erasedMS + 1, []*wallet.Shard{erasing}, false},
		"between the closing and the unlinking":   {erasedMS + 1, []*wallet.Shard{erasing, unlinking}, true},
		"an earlier restore left the wallet open": {erasedMS + 21, []*wallet.Shard{erasing, unlinking}, false},
	} {
		other := shardAt(c.endMS, dollars)
		states, byID := slices.Concat(c.states, []*wallet.Shard{other}), map[uint32]*wallet.Shard{}
		for i, sh := range states {
			byID[uint32(i+1)] = sh
		}
		found, err := shardsettings.FindErasures(states, states)
		relinked := slices.ContainsFunc(shardsettings.LostClaims(byID, []uint32{1})[1], func(c wallet.Claim) bool { return c.Wallet == dollars })
		if closed := len(found[other].Wallets) == 1; err != nil || closed != c.erased || relinked == c.erased {
			t.Errorf("%s: the sibling is closed: %t, and linked again: %t: %v", name, closed, relinked, err)
		}
	}
}
