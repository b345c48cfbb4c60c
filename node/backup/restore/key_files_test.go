package restore

import (
	"crypto/sha256"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func depositOf(id wallet.ID, txn string) *wallet.Deposit {
	return &wallet.Deposit{Cash: wallet.Cash{Operator: "acme", Wallet: id, TransactionID: txn, AmountMinor: 5, Currency: "EUR"}}
}

// shardWithKeyFile returns a shard with one wallet, whose first payment's key is in a file.
func shardWithKeyFile(t *testing.T, id wallet.ID) *shard {
	t.Helper()
	clock := func(day int64) wallet.Op {
		return &wallet.Clock{Meta: wallet.Meta{Reason: "test"}, ReadingsMS: []int64{day * 24 * 3600 * 1000}}
	}
	s := shardWith(t, wallet.Version, &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id},
		clock(20_000), depositOf(id, "old"), clock(20_125), depositOf(id, "young"))
	file := wallet.KeyFile{Keys: 1, Digest: sha256.Sum256(s.state.Shard.NextKeyFile(1))}
	if err := testRun().apply(s, &wallet.OffloadKeys{File: file}); err != nil {
		t.Fatal(err)
	}
	return s
}

// The casino has repeated an undone payment, and a second restore undoes it again.
func TestReservePayment_TwiceInAShardWithKeyFiles(t *testing.T) {
	id := wallet.ID{1}
	s := shardWithKeyFile(t, id)
	for seq := range uint64(2) {
		if err := testRun().reservePayment(s, depositOf(id, "undone"), &wallet.Result{Seq: 50 + seq, Currency: "EUR", WinMinor: 5}, nil); err != nil {
			t.Fatal(err)
		}
	}
	if undone := s.state.Shard.UndonePayments(); len(undone) != 1 || undone[0].Seq != 50 {
		t.Errorf("the undone payments are %+v", undone)
	}
}

func TestCarry_KeepsTheKeyOfABlockInAShardWithKeyFiles(t *testing.T) {
	id, player, r := wallet.ID{1}, wallet.Hash{1}, testRun()
	order := &wallet.Block{Meta: wallet.Meta{Reason: "asked for it"}, Lookup: player, Key: "k", Person: "ann", Blocked: wallet.BlockedPlay, Change: &wallet.BlockChange{}}
	s := shardWithKeyFile(t, id)
	source := &block{BlockState: wallet.BlockState{Requests: wallet.BlockRequests{order.Request()}, Number: 7}, reason: "restored"}
	if err := r.carryPlayerBlocks(s, map[wallet.Hash]*block{player: source}); err != nil {
		t.Fatal(err)
	}
	before := s.state.Shard.Head().Seq
	if err := r.apply(s, order); err != nil || s.state.Shard.Head().Seq != before || s.AddedBlocks != 1 {
		t.Errorf("after %d added blocks, the retry has added %d operations: %v", s.AddedBlocks, s.state.Shard.Head().Seq-before, err)
	}
}
