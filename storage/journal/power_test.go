package journal

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/memfs"
)

// TestJournal_PowerLoss appends to a journal, syncs it and resets it to snapshots on a disk
// that fails at any step, is full for a while, and loses what was not synced. The journal
// always opens, not shorter than it promised, and holds the records of one chain.
func TestJournal_PowerLoss(t *testing.T) {
	const most = 30 * testSegment
	chain := records(1, most)
	first, seeds := uint64(1), uint64(60)
	if text := os.Getenv("EDGEREEL_JOURNAL_SEEDS"); text != "" {
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		first, seeds = 1000, n
	}
	for seed := first; seed < first+seeds; seed++ {
		synctest.Test(t, func(t *testing.T) {
			source := openOn(t, memfs.New())
			if err := source.Append(chain); err != nil {
				t.Fatal(err)
			}
			p := powerRun{t: t, r: rand.New(rand.NewPCG(seed, 1)), fs: memfs.New(), chain: chain, source: source}
			for life := range 8 {
				if err := p.live(rand.New(rand.NewPCG(seed, uint64(2+life)))); err != nil {
					t.Errorf("seed %d, life %d: %v", seed, life, err)
					break
				}
			}
			if err := source.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

func openOn(t testing.TB, fs *memfs.FS) *Journal {
	t.Helper()
	j, err := Open(Config{Dir: "memory", FS: fs, Shard: 3, SegmentRecords: testSegment})
	if err != nil {
		t.Fatal(err)
	}
	return j
}

// powerRun is a journal through several lives of its process.
type powerRun struct {
	t      *testing.T
	r      *rand.Rand
	fs     *memfs.FS
	chain  []Record
	source *Journal
	sure   uint64 // records that may not be lost
	last   uint64
}

// live is one life of the process. faults draws what only the disk asks for.
func (p *powerRun) live(faults *rand.Rand) error {
	var left atomic.Int64 // steps until the disk fails
	left.Store(int64(p.r.IntN(150)))
	dead := func() bool { return left.Load() < 0 }
	p.fs.SetFault(func(string, string) (fail, persisted bool) {
		n := left.Add(-1)
		return n < 0, n == -1 && faults.IntN(2) == 0
	})
	j, err := Open(Config{Dir: "memory", FS: p.fs, Shard: 3, SegmentRecords: testSegment, VerifySegments: 2})
	if err != nil && !dead() {
		return fmt.Errorf("open: %w", err)
	}
	if err == nil {
		if err = p.check(j); err == nil {
			if !dead() {
				p.sure = p.last // what Open has seen is durable
			}
			err = p.work(j, dead)
		}
		defer j.Abandon(-1)
		if err != nil {
			return err
		}
	}
	if p.r.IntN(4) == 0 {
		p.fs = p.fs.Exit() // the machine goes on
	} else {
		p.fs = p.fs.Crash(p.r)
	}
	return nil
}

func (p *powerRun) check(j *Journal) error {
	if p.last, _ = j.Last(); p.last < p.sure {
		return fmt.Errorf("ends at %d, durable was %d", p.last, p.sure)
	}
	for seq := uint64(1); seq <= p.last; seq++ {
		if rec, err := j.Get(seq); err != nil || !sameRecord(rec, p.chain[seq-1]) {
			return fmt.Errorf("record %d of %d is another: %w", seq, p.last, err)
		}
	}
	return nil
}

func (p *powerRun) work(j *Journal, dead func() bool) error {
	for range p.r.IntN(10) {
		if dead() {
			return nil
		}
		var err error
		switch p.r.IntN(8) {
		case 0:
			if err = j.Sync(); err == nil && !dead() {
				p.sure = p.last
			}
		case 1, 2:
			to := 1 + uint64(p.r.IntN(len(p.chain)-1))
			p.sure = min(p.sure, to) // until it is done either journal may be there
			if err = p.install(j, to); err == nil && !dead() {
				p.sure, p.last = to, to
			}
		case 3:
			fs := p.fs // the next life has another, without a limit
			fs.SetLimit(fs.Total() + p.r.IntN(2000))
			time.AfterFunc(10*time.Second, func() { fs.SetLimit(0) })
		default:
			to := min(p.last+uint64(p.r.IntN(4*testSegment)), uint64(len(p.chain)))
			if err = j.Append(p.chain[p.last:to]); err == nil {
				p.last = to
			}
		}
		if err != nil && !dead() {
			return err
		}
	}
	return nil
}

func (p *powerRun) install(j *Journal, to uint64) error {
	refs, tail, err := p.source.At(to)
	if err != nil {
		return err
	}
	missing, err := j.Missing(refs)
	for _, ref := range missing {
		r, oerr := p.source.OpenSegment(ref)
		if oerr != nil {
			return oerr
		}
		if err = errors.Join(err, j.InstallSegment(ref, r), r.Close()); disk.IsFull(err) {
			<-time.After(10 * time.Second) // virtual time; replicas fetch it again, too
			return p.install(j, to)
		}
	}
	if err != nil {
		return err
	}
	return j.ResetTo(refs, tail)
}
