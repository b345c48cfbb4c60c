package verify

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// memoryNode serves any journal of shard 1, even one that no state machine would write.
type memoryNode struct{ records []journal.Record }

func (*memoryNode) Name() string { return "memory" }

func (n *memoryNode) GetShards(context.Context) (*edgereelv1.GetShardsResponse, error) {
	last := n.records[len(n.records)-1]
	return &edgereelv1.GetShardsResponse{Shards: []*edgereelv1.ShardHead{{
		Shard: 1, Epoch: last.Epoch, ShardSeq: last.Seq, ShardHash: wallet.ChainHash(last.Prev, last.Leaf).String(),
		Sums: []*edgereelv1.CurrencySum{{Currency: "EUR"}},
	}}}, nil
}

func (n *memoryNode) ReadJournal(_ context.Context, _ uint32, fromSeq, toSeq uint64, visit func(*edgereelv1.JournalEntry) error) error {
	for _, r := range n.records[fromSeq-1 : toSeq] {
		err := visit(&edgereelv1.JournalEntry{Epoch: r.Epoch, ShardSeq: r.Seq, PrevHash: r.Prev[:], Leaf: r.Leaf[:], Salt: r.Salt[:], Input: r.Input, Result: r.Result})
		if err != nil {
			return err
		}
	}
	return nil
}

func (*memoryNode) Replay(context.Context, uint32, uint64, uint64) (*edgereelv1.ReplayResponse, error) {
	return nil, ErrNoReplay
}

func (n *memoryNode) verify(t *testing.T, cfg Config) *Report {
	t.Helper()
	cfg.Copies = []Node{n}
	r, err := Ledger(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

const busyWallets = 200

// busyNode has a journal of alternating deposits and steps. No session is closed before
// its end, so every operation leaves something that a later check needs.
func busyNode(t *testing.T, operations int) (n *memoryNode, steps int) {
	n = &memoryNode{}
	shard, seed := wallet.New(), [32]byte{1}
	apply := func(op wallet.Op) {
		out, err := shard.Apply((&wallet.Entry{Version: 1, Proposer: "n", StampMS: 1000, Ops: []wallet.Op{op}}).Encode())
		if err != nil || len(out.Records) != 1 {
			t.Fatalf("%T: %+v, %v", op, out, err)
		}
		r := out.Records[0]
		n.records = append(n.records, journal.Record{Epoch: r.Epoch, Seq: r.Seq, Prev: r.Prev, Leaf: r.Leaf, Salt: r.Salt, Input: r.Input, Result: r.Result})
	}
	apply(&wallet.Genesis{Cluster: "c", Shard: 1, Epoch: 1})
	apply(&wallet.Operator{Operator: "acme", Jurisdiction: "test"})
	apply(&wallet.Catalogue{
		Game: "g", Version: "1", Digest: wallet.Hash{1}, Enabled: true, MinStakeMinor: 1, MaxStakeMinor: 10,
		Modes: []wallet.Mode{{Name: "base", CostX100: 100, MaxWinX: 10}},
	})
	for ; len(n.records) < operations; steps++ {
		id := wallet.ID{5, byte(steps % busyWallets)}
		if steps < busyWallets {
			apply(&wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id})
			apply(&wallet.OpenSession{Wallet: id, Key: "k", Game: "g", Session: 1, Epoch: 1, Commitment: wallet.SeedCommitment(seed), Sealed: []byte{1}, KeyID: "k"})
		}
		apply(&wallet.Deposit{Cash: wallet.Cash{Operator: "acme", Wallet: id, TransactionID: fmt.Sprint(steps), AmountMinor: 1, Currency: "EUR"}})
		request := wallet.PlayRequest{Wallet: id, Session: 1, Step: uint64(steps/busyWallets + 1), Mode: "base", StakeMinor: 1}
		ev, _, err := shard.PreparePlay(request)
		if err != nil {
			t.Fatal(err)
		}
		apply(&wallet.Play{PlayRequest: request, Basis: ev.Basis, Closed: true})
	}
	for i := range busyWallets {
		apply(&wallet.CloseSession{Wallet: wallet.ID{5, byte(i)}, Session: 1, Seed: seed})
	}
	return n, steps
}

func liveHeapBytes() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestLedger_MemoryDoesNotGrowWithOperations(t *testing.T) {
	tier.CI(t)
	testMemory(t, 25_000, 100_000)
}

func TestLong_MemoryDoesNotGrowWithOperations(t *testing.T) {
	tier.Long(t)
	testMemory(t, 100_000, 1_000_000)
}

func testMemory(t *testing.T, small, large uint64) {
	node, steps := busyNode(t, int(large))
	temp, path := t.TempDir(), filepath.Join(t.TempDir(), "checkpoint")
	peakBytes := func(operations uint64) (peak int64) {
		runtime.GC() // pools are emptied only by a second collection
		before, finished := liveHeapBytes(), false
		r := node.verify(t, Config{Ranges: part(0, operations), Checkpoint: path, TempDir: temp, Progress: func(done, total uint64) {
			peak, finished = max(peak, liveHeapBytes()-before), done == total
		}})
		if !r.OK || !finished {
			t.Fatalf("the progress reached its end: %t; report %+v", finished, r)
		}
		t.Logf("%d operations: %d KiB", operations, peak>>10)
		return peak
	}
	// Each doubling may add the buffer of one run of keys.
	if a, b := peakBytes(small), peakBytes(large); b-a > 5*spoolBufferBytes {
		t.Errorf("the live heap grew from %d to %d bytes", a, b)
	}
	node.repeat(t, 6) // the first deposit
	if r := node.verify(t, Config{Checkpoint: path, TempDir: temp}); r.Duplicated != 1 || r.OtherModules != steps {
		t.Errorf("found %d duplicates and %d of %d steps in the temporary files", r.Duplicated, r.OtherModules, steps)
	}
	if left, err := os.ReadDir(temp); err != nil || len(left) > 0 {
		t.Errorf("temporary files are left: %v, %v", left, err)
	}
	if _, err := Ledger(t.Context(), Config{Copies: []Node{node}, TempDir: filepath.Join(temp, "missing")}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("without a temporary directory: %v", err)
	}
}
