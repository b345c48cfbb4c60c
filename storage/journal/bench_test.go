//go:build unix

package journal

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"testing"
	"time"
)

// BenchmarkJournalAppend appends batches of 256 records of 350 bytes of content;
// one operation is a record.
func BenchmarkJournalAppend(b *testing.B) {
	j, err := Open(Config{Dir: b.TempDir(), Shard: 1})
	if err != nil {
		b.Fatal(err)
	}
	recs := make([]Record, 256)
	input, result := make([]byte, 150), make([]byte, 200)
	var prev [32]byte
	seq := uint64(0)
	b.ReportAllocs()
	var spent time.Duration
	for n := 0; n < b.N; n += len(recs) {
		for i := range recs {
			seq++
			recs[i] = Record{Epoch: 1, Seq: seq, Prev: prev, Input: input, Result: result}
			prev = recs[i].Hash()
		}
		before := cpu()
		if err := j.Append(recs); err != nil {
			b.Fatal(err)
		}
		spent += cpu() - before
	}
	b.ReportMetric(float64(spent.Nanoseconds())/float64(b.N), "cpu-ns/append")
	if err := j.Close(); err != nil {
		b.Fatal(err)
	}
}

// BenchmarkOpenJournal opens a journal of EDGEREEL_BENCH_MIB (64) MiB.
func BenchmarkOpenJournal(b *testing.B) {
	mib, _ := strconv.Atoi(cmp.Or(os.Getenv("EDGEREEL_BENCH_MIB"), "64"))
	dir := b.TempDir()
	j, err := Open(Config{Dir: dir, Shard: 1})
	if err != nil {
		b.Fatal(err)
	}
	recs := make([]Record, 1024)
	input, result := make([]byte, 150), make([]byte, 200)
	var prev [32]byte
	for seq := uint64(0); seq*480 < uint64(mib)<<20; {
		for i := range recs {
			seq++
			recs[i] = Record{Epoch: 1, Seq: seq, Prev: prev, Input: input, Result: result}
			prev = recs[i].Hash()
		}
		if err := j.Append(recs); err != nil {
			b.Fatal(err)
		}
	}
	if err := j.Close(); err != nil {
		b.Fatal(err)
	}
	for _, verify := range []int{2, 0} {
		b.Run(fmt.Sprintf("MiB=%d/verify=%d", mib, verify), func(b *testing.B) {
			for range b.N {
				j, err := Open(Config{Dir: dir, Shard: 1, VerifySegments: verify})
				if err != nil {
					b.Fatal(err)
				}
				_ = j.Close()
			}
		})
	}
}

// cpu is what the process has used.
func cpu() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
