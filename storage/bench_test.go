//go:build unix

package storage

import (
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

type fsyncs struct{ commits atomic.Int64 }

func (f *fsyncs) FsyncDone(time.Duration, int, int) { f.commits.Add(1) }

// BenchmarkStoreLogs compares the two kinds. One operation is an entry of 256
// bytes; a compaction every 16384 entries of a group keeps the logs short. Every
// group has up to four batches on their way to the disk, as a leader with
// entries in flight has; with bolt a batch is written by its call. TMPDIR says
// on which disk.
func BenchmarkStoreLogs(b *testing.B) {
	for _, groups := range []int{1, 16} {
		for _, batch := range []int{1, 64, 1024} {
			for _, kind := range []LogKind{LogBolt, LogSegments} {
				b.Run(fmt.Sprintf("groups=%d/batch=%d/log=%v", groups, batch, kind), func(b *testing.B) {
					var o fsyncs
					s, err := Open(Config{Dir: b.TempDir(), Cluster: "c", Node: "n", Observer: &o, Log: kind})
					if err != nil {
						b.Fatal(err)
					}
					b.ReportAllocs()
					fill(b, s, groups, batch)
					if err := s.Close(); err != nil {
						b.Fatal(err)
					}
					b.ReportMetric(float64(o.commits.Load())/b.Elapsed().Seconds(), "commits/s")
				})
			}
		}
	}
}

func fill(b *testing.B, s *Store, groups, batch int) {
	before := cpu()
	b.ResetTimer()
	var wg sync.WaitGroup
	for id := range groups {
		share := b.N / groups
		if id < b.N%groups {
			share++
		}
		g := s.Group(uint32(id + 1))
		wg.Go(func() { appendLogs(b, g, share, batch) })
	}
	wg.Wait()
	b.StopTimer()
	b.ReportMetric(float64((cpu()-before).Nanoseconds())/float64(b.N)/1000, "cpu-µs/entry")
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "entries/s")
}

func appendLogs(b *testing.B, g GroupLog, n, batch int) {
	const keep, inFlight = 16384, 4
	var tickets []uint64
	data := make([]byte, 256)
	next, first := uint64(1), uint64(1)
	for n > 0 {
		logs := make([]*raft.Log, min(batch, n))
		for i := range logs {
			logs[i] = &raft.Log{Index: next, Term: 1, Data: data}
			next++
		}
		n -= len(logs)
		if err := g.StoreLogs(logs); err != nil {
			b.Error(err)
			return
		}
		if tickets = append(tickets, g.Ticket()); len(tickets) == inFlight {
			if err := g.Await(tickets[0]); err != nil {
				b.Error(err)
				return
			}
			tickets = tickets[:copy(tickets, tickets[1:])]
		}
		if next-first >= 2*keep {
			if err := g.DeleteRange(first, next-keep-1); err != nil {
				b.Error(err)
				return
			}
			first = next - keep
		}
	}
	if err := g.Await(g.Ticket()); err != nil {
		b.Error(err)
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
