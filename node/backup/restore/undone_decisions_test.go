package restore

import (
	"crypto/sha256"
	"errors"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

const decisionsMS = 1_800_000_000_000

func shardWithGame(t *testing.T, ops ...wallet.Op) *shard {
	t.Helper()
	game := &wallet.Catalogue{
		Game: "lines", Version: "1", Digest: wallet.Hash{1}, Enabled: true, MinStakeMinor: 1, MaxStakeMinor: 1000,
		Modes: []wallet.Mode{{Name: "base", CostX100: 100, MaxWinX: 10}},
	}
	s := shardWith(t, wallet.Version, append([]wallet.Op{&wallet.Clock{Meta: wallet.Meta{Reason: "test"}, ReadingsMS: []int64{decisionsMS}}, game}, ops...)...)
	s.newest = s.state.Shard
	return s
}

func carryDecisions(t *testing.T, s *shard, id wallet.ID, ops ...wallet.Op) {
	t.Helper()
	d := testRun().newDecisions(s)
	for i, op := range ops {
		if err := d.add(op, &wallet.Result{Wallet: id, Resolved: i == len(ops)-1}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestDecisions_CancelledFreeRoundsStayCancelled(t *testing.T) {
	id := wallet.ID{1}
	grant := func(name string) wallet.Op {
		return &wallet.GrantFreeRounds{Operator: "acme", Wallet: id, Currency: "EUR", GrantTerms: wallet.GrantTerms{
			GrantID: name, Games: []string{"lines"}, StakeMinor: 10, Rounds: 5, ExpiresAtMS: decisionsMS + 3_600_000,
		}}
	}
	cancel := func(name string) wallet.Op {
		return &wallet.CancelFreeRounds{Operator: "acme", Wallet: id, GrantID: name}
	}
	s := shardWithGame(t, &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id}, grant("earlier"), depositOf(id, "in"))
	file := wallet.KeyFile{Keys: 1, Digest: sha256.Sum256(s.state.Shard.NextKeyFile(1))}
	if err := testRun().apply(s, &wallet.OffloadKeys{File: file}); err != nil {
		t.Fatal(err)
	}
	block := func(key string, what wallet.Blocked) wallet.Op {
		return &wallet.Block{Meta: wallet.Meta{Reason: "test"}, Wallet: id, Key: key, Person: "ann", Blocked: what}
	}
	if err := testRun().apply(s, block("at the restored time", wallet.BlockedPlay)); err != nil {
		t.Fatal(err)
	}
	carryDecisions(t, s, id, grant("mistaken"), grant("valid"), cancel("earlier"), cancel("mistaken"))
	if err := errors.Join(testRun().apply(s, block("at the end", 0)), testRun().retryDecisions(s)); err != nil {
		t.Fatal(err)
	}
	// The casino repeats its grants, and nobody repeats the cancellations.
	if err := testRun().apply(s, grant("mistaken"), grant("valid")); err != nil {
		t.Fatal(err)
	}
	v, _ := s.state.Shard.View(id)
	left := map[string]uint32{}
	for _, g := range v.Grants {
		left[g.GrantID] += g.RoundsLeft
	}
	if len(left) != 3 || left["earlier"] != 0 || left["mistaken"] != 0 || left["valid"] != 5 {
		t.Errorf("the rounds that are left: %v", left)
	}
}

func TestDecisions_ASettledItemIsNotSentAgain(t *testing.T) {
	id, seed := wallet.ID{1}, [32]byte{1}
	bet, cancellation := wallet.ItemID{Bet: wallet.BetID{1}, Kind: wallet.ItemBet}, wallet.ItemID{Bet: wallet.BetID{1}, Kind: wallet.ItemCancel}
	approve := func(item wallet.ItemID, person string) wallet.Op {
		return &wallet.SettleItem{Meta: wallet.Meta{Reason: "paid by hand"}, Wallet: id, Item: item, Approver: person, Settlement: wallet.SettleRemove}
	}
	s := shardWithGame(t,
		&wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{Revision: 1, SeamlessCluster: "old"}},
		&wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id},
		&wallet.OpenSession{Wallet: id, Key: "k", Game: "lines", Session: 1, Epoch: 1, Commitment: wallet.SeedCommitment(seed), Sealed: []byte{1}, KeyID: "k", Algorithm: 1},
		&wallet.Intent{Bet: bet.Bet, Wallet: id, Session: 1, Step: 1, Mode: "base", StakeMinor: 10},
		&wallet.Delivery{Wallet: id, Item: bet, Outcome: wallet.BetUncertain},
		&wallet.NewEpoch{Cluster: "new", Epoch: 2})
	items := func() int {
		box, _ := s.state.Shard.Outbox(id)
		return len(box.Items)
	}
	later := wallet.ItemID{Bet: wallet.BetID{2}, Kind: wallet.ItemWin}
	if carryDecisions(t, s, id, approve(cancellation, "ann"), approve(later, "ann"), approve(later, "ben")); items() != 1 {
		t.Fatal("one approval has removed the refund")
	}
	if carryDecisions(t, s, id, approve(cancellation, "ann"), approve(cancellation, "ben")); items() != 0 {
		t.Error("the refund that staff paid by hand will be sent")
	}
}

// The wallet is too old to have a copy of its directory entry.
func TestCarryWallets_BlocksAWalletWithoutAClaim(t *testing.T) {
	id := wallet.ID{1}
	s := shardWithGame(t, &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id})
	unclaimed, err := testRun().carryWallets(t.Context(), s, nil)
	if v, _ := s.state.Shard.View(id); err != nil || len(unclaimed) != 1 || v.Blocked != wallet.BlockedPlay|wallet.BlockedDeposit {
		t.Errorf("%v are unclaimed, and the wallet is %+v: %v", unclaimed, v, err)
	}
}
