package seglog

import (
	"bytes"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/memfs"
)

// weighedFS notes the most zeros that one Sync had to bring to the disk.
type weighedFS struct {
	disk.FS
	mostBytes atomic.Int64
}

func (w *weighedFS) Open(name string, create bool) (disk.File, error) {
	f, err := w.FS.Open(name, create)
	if err != nil {
		return nil, err
	}
	return &weighedFile{File: f, fs: w}, nil
}

type weighedFile struct {
	disk.File
	fs            *weighedFS
	unsyncedBytes int64
}

func (f *weighedFile) WriteAt(p []byte, at int64) (int, error) {
	if allZero(p) {
		f.unsyncedBytes += int64(len(p))
	}
	return f.File.WriteAt(p, at)
}

func (f *weighedFile) Sync() error {
	if f.unsyncedBytes > f.fs.mostBytes.Load() {
		f.fs.mostBytes.Store(f.unsyncedBytes)
	}
	f.unsyncedBytes = 0
	return f.File.Sync()
}

// Commits wait behind a sync of zeros, so those of a new segment go in portions.
func TestMakeSegment_SyncsInPortions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := memfs.New()
		weighed := &weighedFS{FS: files}
		cfg := memConfig(files)
		cfg.FS, cfg.SegmentBytes = weighed, zeroBytes+zeroBytes/2
		store(t, openTest(t, cfg).Group(1), 1, 1, 1)
		synctest.Wait() // the next segment is ready
		if got := files.Total(); int64(got) != firstSegmentBytes+cfg.SegmentBytes {
			t.Errorf("the two segments have %d bytes, want %d", got, firstSegmentBytes+cfg.SegmentBytes)
		}
		if got := weighed.mostBytes.Load(); got != zeroBytes {
			t.Errorf("one sync brought %d bytes of zeros, want %d", got, zeroBytes)
		}
	})
}

// BenchmarkCommit_BesideNewSegments commits 16 KiB at a time on the real disk, so a segment
// is made beside each thousand commits.
func BenchmarkCommit_BesideNewSegments(b *testing.B) {
	cfg := testConfig(b.TempDir())
	cfg.SegmentBytes = defaultSegmentBytes
	l, err := Open(cfg)
	if err != nil {
		b.Fatal(err)
	}
	g, data := l.Group(1), bytes.Repeat([]byte{1}, 16<<10)
	var took []time.Duration
	for b.Loop() {
		began := time.Now()
		if err := errors.Join(g.StoreLog(&raft.Log{Index: uint64(len(took) + 1), Term: 1, Data: data}), flushed(g)); err != nil {
			b.Fatal(err)
		}
		took = append(took, time.Since(began))
	}
	if err := l.Close(); err != nil {
		b.Fatal(err)
	}
	slices.Sort(took)
	b.ReportMetric(took[len(took)*99/100].Seconds()*1e3, "p99-ms")
	b.ReportMetric(took[len(took)*9995/10000].Seconds()*1e3, "p99.95-ms")
}
