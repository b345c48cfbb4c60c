package journal

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/internal/logtest"
)

// TestJournal_PowerLossTakesAnything: several segments were sealed and never
// synced. Whatever subset of their pages and names is lost, the journal opens to
// a beginning of what was written, not shorter than what was synced, and goes on
// to the same bytes.
func TestJournal_PowerLossTakesAnything(t *testing.T) {
	const synced, written = testSegment + 3, 5*testSegment + 2
	dir := t.TempDir()
	j := openJournalTest(t, dir)
	appendAll(t, j, 1, synced)
	if err := j.Sync(); err != nil {
		t.Fatal(err)
	}
	kept := fileSize(t, dir, testSegment+1)
	appendAll(t, j, synced+1, written)
	want := j.Sealed()
	j.Abandon(-1)
	r := rand.New(rand.NewPCG(7, 7))
	for round := range 120 {
		d := logtest.CopyDir(t, dir)
		lose(t, r, d, kept)
		j, err := Open(journalConfig(d))
		if err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		last, _ := j.Last()
		if last < synced || last > written {
			t.Fatalf("round %d: ends at %d", round, last)
		}
		checkJournal(t, j, last)
		appendAll(t, j, last+1, written)
		checkJournal(t, j, written)
		if got := j.Sealed(); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("round %d: sealed as\n%v\nwas\n%v", round, got, want)
		}
		if err := j.Close(); err != nil {
			t.Fatal(err)
		}
		k := openJournalTest(t, d)
		checkJournal(t, k, written)
		if k.Report().Torn != 0 {
			t.Fatalf("round %d: a clean close is reported as %+v", round, k.Report())
		}
		_ = k.Close()
	}
}

// lose takes away some of what lies behind the first kept bytes of the second
// segment: whole files, their ends, and stretches that turn to zeros.
func lose(t *testing.T, r *rand.Rand, dir string, kept int64) {
	t.Helper()
	for k := 1; k <= 5; k++ {
		first, from := uint64(k*testSegment+1), int64(0)
		if k == 1 {
			from = kept
		}
		path := filepath.Join(dir, segmentName(first))
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		size := int64(len(b))
		switch at := from + r.Int64N(size-from+1); r.IntN(5) {
		case 0:
			b = b[:at]
		case 1:
			clear(b[at:])
		case 2:
			clear(b[at:min(at+64, size)])
		case 3:
			if k > 1 {
				if err := os.Remove(path); err != nil {
					t.Fatal(err)
				}
				continue
			}
		}
		logtest.Replace(t, path, b)
	}
}

// TestJournal_AppendDoesNotWait: with a disk that hangs in every fsync records
// are appended and read, until too much is unsynced.
func TestJournal_AppendDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hang := make(chan struct{})
		cfg := journalConfig(t.TempDir())
		cfg.Fsync = func(abandoned <-chan struct{}, sync func() error) error {
			select {
			case <-hang:
				return nil
			case <-abandoned:
				return disk.ErrClosed
			}
		}
		j, err := Open(cfg)
		if err != nil {
			t.Fatal(err)
		}
		const free = maxBehind * testSegment
		appendAll(t, j, 1, free)
		checkJournal(t, j, free)
		done := make(chan struct{})
		go func() {
			defer close(done)
			appendAll(t, j, free+1, free+1)
		}()
		synctest.Wait()
		if last, _ := j.Last(); last != free {
			t.Fatalf("the appender has run ahead of the disk to %d", last)
		}
		close(hang)
		<-done
		checkJournal(t, j, free+1)
		if err := j.Close(); err != nil {
			t.Fatal(err)
		}
	})
}

// TestJournal_BackgroundSync: a long run of appends is synced by itself, and a
// failure of that is fatal though nobody called Sync.
func TestJournal_BackgroundSync(t *testing.T) {
	broken := errors.New("disk is broken")
	for _, fails := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			fatal := 0
			cfg := journalConfig(t.TempDir())
			cfg.OnFatal = func(error) { fatal++ }
			skip := cfg.Fsync
			failing := false
			cfg.Fsync = func(abandoned <-chan struct{}, sync func() error) error {
				if failing {
					return broken
				}
				return skip(abandoned, sync)
			}
			j, err := Open(cfg)
			if err != nil {
				t.Fatal(err)
			}
			failing = fails
			appendAll(t, j, 1, kickBehind*testSegment+1)
			synctest.Wait()
			err = j.Append(records(kickBehind*testSegment+2, kickBehind*testSegment+2))
			if fails && (fatal != 1 || !errors.Is(err, disk.ErrFailed)) || !fails && (fatal != 0 || err != nil) {
				t.Fatalf("fails=%v: OnFatal called %d times, then %v", fails, fatal, err)
			}
			j.Abandon(0)
			j = openJournalTest(t, cfg.Dir)
			last, _ := j.Last()
			if want := uint64(kickBehind * testSegment); !fails && last < want || fails && last != 0 {
				t.Fatalf("fails=%v: %d records survive a power loss", fails, last)
			}
			_ = j.Close()
		})
	}
}

func TestJournal_Verify(t *testing.T) {
	dir := t.TempDir()
	j := openJournalTest(t, dir)
	appendAll(t, j, 1, 4*testSegment+1)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, segmentName(testSegment+1))
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	b[100] ^= 1
	logtest.Replace(t, path, b)
	cfg := journalConfig(dir)
	cfg.VerifySegments = 1
	if j, err = Open(cfg); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = j.Close() }()
	n := 0
	next := func(context.Context) error { n++; return nil }
	var de *disk.DamageError
	if err := j.Verify(t.Context(), next); !errors.As(err, &de) || de.File != segmentName(testSegment+1) || n != 4 {
		t.Fatalf("Verify = %v after %d segments", err, n)
	}
	if _, err := j.Get(testSegment + 1); err == nil {
		t.Error("the damaged record is read")
	}
	stop := errors.New("stop")
	if err := j.Verify(t.Context(), func(context.Context) error { return stop }); !errors.Is(err, stop) {
		t.Fatalf("Verify = %v", err)
	}
}
