// This program is compiled into an earlier release, and writes a journal with that release's code.
// Its arguments are a directory, the ledger version, and the numbers of records in a segment, of
// records in all, and of segments to archive. It prints the hash of every record and the digest of
// every segment.
package main

import (
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strconv"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// These are set by the files for the releases that have an archive.
var (
	useArchive  = func(dir string, cfg *storage.JournalConfig) {}
	archiveNext func(*storage.Journal) error
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func argument(i int) int {
	n, err := strconv.Atoi(os.Args[i])
	check(err)
	return n
}

func main() {
	dir, id := os.Args[1], wallet.ID{1}
	cfg := storage.JournalConfig{Dir: filepath.Join(dir, "journal"), Shard: 2, SegmentRecords: uint32(argument(3))}
	useArchive(dir, &cfg)
	j, err := storage.OpenJournal(cfg)
	check(err)
	ops := []wallet.Op{
		&wallet.Genesis{Cluster: "c", Shard: 2, Epoch: 1}, &wallet.Activate{Version: uint8(argument(2))},
		&wallet.Operator{Operator: "acme", Jurisdiction: "MT"}, &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id},
	}
	for len(ops) < argument(4) {
		ops = append(ops, &wallet.Deposit{Cash: wallet.Cash{Operator: "acme", Wallet: id, TransactionID: fmt.Sprint(len(ops)), AmountMinor: 5, Currency: "EUR"}})
	}
	shard := wallet.New()
	for i, op := range ops {
		entry := &wallet.Entry{Version: max(1, shard.Head().Version), Proposer: "n", StampMS: int64(i + 1), Salt: wallet.Hash{byte(i), 1}, Ops: []wallet.Op{op}}
		out, err := shard.Apply(entry.Encode())
		check(err)
		r := out.Records[0]
		check(j.Append([]storage.Record{{Epoch: r.Epoch, Seq: r.Seq, Prev: r.Prev, Leaf: r.Leaf, Salt: r.Salt, Input: r.Input, Result: r.Result}}))
		fmt.Printf("record %d %x\n", r.Seq, [32]byte(shard.Head().Hash))
	}
	check(j.Sync())
	for _, ref := range j.Sealed() {
		fmt.Printf("segment %d %x\n", ref.First, ref.Digest)
	}
	for range argument(5) {
		check(archiveNext(j))
	}
	check(j.Close())
}
