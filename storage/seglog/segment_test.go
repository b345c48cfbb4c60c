package seglog

import (
	"bytes"
	"errors"
	"math/rand/v2"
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

// beginSegment opens a log whose preparer is about to make a segment of eight portions.
// Each sync of that segment waits for step.
func beginSegment(t *testing.T, files *memfs.FS, step func()) *Log {
	t.Helper()
	unfinished := func() bool { // an open file keeps its first name
		names, _ := files.List()
		return slices.Contains(names, segmentName(4)+newSuffix)
	}
	files.SetBefore(func(what, name string) {
		if what == "sync" && name == segmentName(4)+newSuffix && unfinished() {
			step()
		}
	})
	cfg := memConfig(files)
	cfg.SegmentBytes = 8 * zeroBytes
	l := openTest(t, cfg)
	for range 4 { // they fill the segments of 1 and 2 MiB, and begin that of 4
		if err := storeLarge(l.Group(1)); err != nil {
			t.Fatal(err)
		}
	}
	synctest.Wait()
	return l
}

// storeLarge commits an entry of which a MiB holds one, and two hold two.
func storeLarge(g *Group) error {
	last, err := g.LastIndex()
	return errors.Join(err, g.StoreLog(&raft.Log{Index: last + 1, Term: 1, Data: bytes.Repeat([]byte{1}, 900<<10)}), flushed(g))
}

// On a slow disk each sync costs its time. Who waits for the segment does not wait for portions.
func TestMakeSegment_HurriesForWhoWaits(t *testing.T) {
	for name, wait := range map[string]func(*Log) error{
		"Close": (*Log).Close,
		"a commit": func(l *Log) error {
			g := l.Group(1)
			return errors.Join(storeLarge(g), storeLarge(g), storeLarge(g), storeLarge(g))
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var syncs atomic.Int64
				l := beginSegment(t, memfs.New(), func() {
					syncs.Add(1)
					<-time.After(disk.FullWait / 6) // virtual time
				})
				if err := wait(l); err != nil || syncs.Load() != 2 {
					t.Errorf("it waited for %d syncs, want the one under way and the last: %v", syncs.Load(), err)
				}
			})
		})
	}
}

// A crash between two portions leaves a part of a segment on the disk, which is no damage.
func TestMakeSegment_CrashBetweenPortions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files, goOn := memfs.New(), make(chan struct{})
		l := beginSegment(t, files, func() { <-goOn })
		goOn <- struct{}{}
		synctest.Wait()
		after := files.Crash(rand.New(rand.NewPCG(1, 1)))
		close(goOn)
		l.Abandon()
		if last, err := openTest(t, memConfig(after)).Group(1).LastIndex(); err != nil || last != 4 {
			t.Errorf("%d entries are left of 4, %v", last, err)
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
