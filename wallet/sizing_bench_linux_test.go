package wallet

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"runtime"
	"syscall"
	"testing"
	"time"
)

func processCPU(b *testing.B) time.Duration {
	b.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// exampleShard has wallets that have played, their directory entries, and the ids of payments. It
// ends with as many ids in memory as it can have.
func exampleShard(b *testing.B, wallets, payments int) *Shard {
	b.Helper()
	s, r := restingShard(wallets), rand.New(rand.NewPCG(5, 6))
	s.version = Version
	id := func() (h Hash) {
		for i := 0; i < len(h); i += 8 {
			binary.BigEndian.PutUint64(h[i:], r.Uint64())
		}
		return h
	}
	for range wallets {
		s.storeClaim(&Claim{Operator: "acme", Currency: "EUR", Lookup: id(), Identity: make([]byte, 44), WrappedKey: make([]byte, 60)})
	}
	for paid := 0; paid < payments || s.KeysToOffload(MaxKeyFileKeys) == 0; paid++ {
		if count := s.KeysToOffload(MaxKeyFileKeys); count > 0 {
			op := &OffloadKeys{File: KeyFile{Keys: count, Digest: sha256.Sum256(s.NextKeyFile(count))}}
			if _, err := s.applyOp(op); err != nil {
				b.Fatal(err)
			}
		}
		h := id()
		s.keepCash(cashKey{packed: ID(h[:16])}, &cashRecord{request: packedRequest(h), kind: KindDeposit, amount: 5000})
	}
	return s
}

// BenchmarkSizingExample measures one of the twelve shards in the sizing guide's example: a million
// wallets, and ten or a hundred payments a second for 124 days. One operation reads its snapshot.
func BenchmarkSizingExample(b *testing.B) {
	const shards = 12
	for _, perSecond := range []int{10, 100} {
		b.Run(fmt.Sprintf("%d_payments_a_second", perSecond), func(b *testing.B) {
			before := heap()
			s := exampleShard(b, 1_000_000/shards, perSecond*86400*124/shards)
			heapBytes := heap() - before
			snapshot, began := s.Snapshot(), processCPU(b)
			for b.Loop() {
				if _, err := RestoreFrom(bytes.NewReader(snapshot)); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(shards*(processCPU(b)-began).Seconds()/float64(b.N), "start-CPU-s/voter")
			b.ReportMetric(shards*float64(heapBytes)/1e6, "heap-MB/voter")
			b.ReportMetric(shards*float64(len(snapshot))/1e6, "snapshots-MB/voter")
			runtime.KeepAlive(s)
		})
	}
}
